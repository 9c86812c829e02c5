# SPDX-License-Identifier: Apache-2.0
"""MariaDB never stops under a running oned: the role frontend restarts both if the settings differ."""

from __future__ import annotations

import configparser
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import NO_TLS

from tests.unit.plugins.plugin_utils._raft.test_planner import healthy
from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

PLAY = """
- name: Run both roles on simulated hosts
  hosts: frontends
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: nebula.ha.database
    - role: nebula.ha.frontend
"""
DUMP = "ansible.mariadb.mariadb_db"
STATE = {
    "bind_address": "127.0.0.1",
    "isolation": "READ-COMMITTED",
    "max_connections": "200",
    "max_packet": 2**30,
    "has_database": 1,
    "has_user": 1,
    "has_rights": 1,
    "has_anonymous": 0,
}


@pytest.mark.parametrize("connections", ["200", "151"])
def test_only_the_database_with_outdated_settings_restarts(tmp_path: Path, connections: str) -> None:
    members = [healthy(rank, 3) for rank in range(3)]
    members[1]["database_stale"] = connections != "200"
    services = {"services": {"opennebula.service": {"state": "running"}}}
    results: dict[str, Any] = {
        "all": {
            "service": [{"missing": []}],
            "mariadb_query": [{"query_result": [[STATE]]}],
            "service_facts": [{"ansible_facts": services}],
            "zone_health": [{"leader": {"name": "fe1"}}],
        },
        **{member["name"]: {"zone_member": [{"member": member}]} for member in members},
    }
    results["fe2"]["mariadb_query"] = [{"query_result": [[{**STATE, "max_connections": connections}]]}]
    hosts = {member["name"]: {"one_address": f"10.0.0.{rank + 1}"} for rank, member in enumerate(members)}
    # MariaDB accepts the isolation level in lower case, but reports it in upper case.
    given = {"frontend_zone_name": "", "database_isolation": "read-committed"}
    calls = run_play(tmp_path, PLAY, hosts, results, **given)
    stale = {host: given["database_stale"] for host, module, given in calls if module == "zone_member"}
    assert stale == {"fe1": False, "fe2": connections != "200", "fe3": False}
    restarts = [host for host, _module, given in calls if given.get("name") == "mariadb" and "state" in given]
    assert restarts == ([] if connections == "200" else ["fe2"])


def test_packet_limit_is_raised_without_a_restart(tmp_path: Path) -> None:
    results = {
        "all": {"service": [{"missing": []}], "mariadb_query": [{"query_result": [[STATE]]}]},
        "old": {"mariadb_query": [{"query_result": [[{**STATE, "max_packet": 2**24}]]}]},
    }
    calls = run_play(tmp_path, role_play("database"), {"old": {}, "new": {}}, results)
    assert [(host, module, given["value"]) for host, module, given in calls[4:]] == [
        ("old", "mariadb_variables", 2**30)
    ]
    options = configparser.ConfigParser()
    options.read_string(calls[0][2]["files"]["/etc/mysql/mariadb.conf.d/90-opennebula.cnf"])
    limits = [
        options.getint(program, "max_allowed_packet") for program in ("mariadbd", "mariadb-client", "mariadb-dump")
    ]
    assert limits == [2**30] * 3


def test_agent_grants_are_reapplied_when_mariadb_restarts() -> None:
    """If the unit that grants the agent's rights did not rerun, a reinstalled database would look unwritable."""
    unit = (ROOT / "roles/health_agent/templates/nebula-agent-database.service.j2").read_text(encoding="utf-8")
    assert {"PartOf=mariadb.service", "WantedBy=mariadb.service"} <= set(unit.splitlines())


def test_roles_run_the_mariadb_clients_without_tls() -> None:
    """MariaDB 11.8's clients reject the server's generated certificate after the clock was stepped back."""
    commands = [
        line
        for path in ROOT.glob("roles/*/templates/*.service.j2")
        for line in path.read_text(encoding="utf-8").splitlines()
        if "/usr/bin/mariadb" in line
    ]
    assert commands and all("--skip-ssl" in command.split() for command in commands)
    tasks = yaml.safe_load((ROOT / "roles/database/tasks/keep.yml").read_text(encoding="utf-8"))
    assert [task[DUMP].get("dump_extra_args") for task in tasks if DUMP in task] == [" ".join(NO_TLS)]
