# SPDX-License-Identifier: Apache-2.0
"""--skip-tags omits one step of each role and keeps the others."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.roles.simulated_hosts import Call, run_play

PLAY = """
- name: Run roles that have all three steps
  hosts: frontends
  gather_facts: false
  pre_tasks:
    - name: Record what preflight would find
      ansible.builtin.set_fact:
        packages_outdated: [opennebula-fireedge]
        one_release: 7.4.0
        cacheable: true
      tags: [always]
  roles:
    - nebula.ha.reset_guard
    - nebula.ha.database
    - nebula.ha.web
"""
INSTALLING = ("service_policy", "apt")
DATABASE = {"bind_address": "", "isolation": "", "max_connections": "1", "max_packet": 2**30}
GRANTS = {"has_database": 1, "has_user": 1, "has_rights": 1, "has_anonymous": 0}
# MariaDB runs with outdated settings, and FireEdge needs a restart.
RESULTS = {
    "service": {"missing": [], "written": [], "diff": [], "started": [], "restart": ["unit"], "reload": []},
    "mariadb_query": {"query_result": [[DATABASE | GRANTS]]},
    "service_facts": {"ansible_facts": {"services": {}}},
    "unit_info": {"state": "active"},
}


def run(directory: Path, option: str) -> list[Call]:
    results = {module: [result] for module, result in RESULTS.items()}
    return run_play(directory, PLAY, {"fe1": {"one_address": "192.0.2.1"}}, {"all": results}, option, one_version="7.4")


def select_calls(calls: list[Call], module: str) -> list[dict[str, Any]]:
    return [given for _host, name, given in calls if name == module]


def steps(calls: list[Call]) -> list[list[str]]:
    """Return the options that are not empty, for each call of the service module."""
    return [
        [name for name in ("packages", "files", "units") if given[name]] for given in select_calls(calls, "service")
    ]


def test_skipping_the_tag_install_still_configures_and_restarts_services(tmp_path: Path) -> None:
    calls = run(tmp_path, "--skip-tags=install")
    assert steps(calls) == [["files", "units"]] * 2
    assert select_calls(calls, "apt") == []
    assert [given["load"] for given in select_calls(calls, "nft_table")] == [True]
    assert [given["name"] for given in select_calls(calls, "unit_started")] == ["mariadb", "unit"]


def test_skipping_the_tag_configure_still_upgrades_packages_and_restarts_outdated_services(tmp_path: Path) -> None:
    calls = run(tmp_path, "--skip-tags=configure")
    assert steps(calls) == [["packages", "units"]] * 2
    assert [given["name"] for given in select_calls(calls, "apt")] == [["nftables"], ["opennebula-fireedge"]]
    assert select_calls(calls, "nft_table") == []
    assert [given["name"] for given in select_calls(calls, "unit_started")] == ["unit"]


def test_skipping_the_tag_service_still_installs_and_configures(tmp_path: Path) -> None:
    calls = run(tmp_path, "--skip-tags=service")
    assert steps(calls) == [["packages", "files"]] * 2
    installation = [given.get("name") or given["state"] for _host, name, given in calls if name in INSTALLING]
    assert installation == ["present", ["nftables"], "absent"]
    assert [given["load"] for given in select_calls(calls, "nft_table")] == [False]
    assert select_calls(calls, "unit_started") == []


def test_unrelated_tag_selects_no_install_configure_or_service_task(tmp_path: Path) -> None:
    assert run(tmp_path, "--tags=health") == []
