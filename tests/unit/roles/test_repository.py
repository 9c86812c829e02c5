# SPDX-License-Identifier: Apache-2.0
"""The role repository. Apt fails if two of its files list one source with different keys."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.nebula.ha.plugins.modules.preflight_facts import ONECFG_MARKER

from tests.unit.roles.simulated_hosts import Call, run_play

PLAY = """
- name: Run the role on a simulated host
  hosts: frontends
  gather_facts: false
  pre_tasks:
    - ansible.builtin.set_fact:
        cacheable: true
        distribution: Debian
        distribution_major_version: "12"
        one_release: 6.10.0.1
        packages: "{{ installed }}"
  roles:
    - nebula.ha.repository
"""
OLD = "/etc/apt/sources.list.d/opennebula.list"
POLICY = {"stdout": "  Candidate: 6.10.0.1-1", "stderr": "", "rc": 0}


def test_apt_source_from_opennebulas_install_guide_is_replaced_on_a_new_host(tmp_path: Path) -> None:
    found = [{"files": [{"path": OLD}]}]
    results = {"all": {"find": found, "command": [POLICY], "repository_source": [{"written": []}]}}
    hosts = {"fe1": {"installed": {}}, "fe2": {"installed": {"opennebula": []}}}
    calls = run_play(tmp_path, PLAY, hosts, results)
    # Only a line is removed from the old apt source file, because the file may list other repositories.
    assert [(host, module) for host, module, given in calls if given.get("path") == OLD] == [("fe1", "lineinfile")]


UPDATE = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.set_fact:
        cacheable: true
        distribution: Debian
        distribution_major_version: "12"
        one_release: 7.4.1
        packages: {opennebula-common: []}
        packages_outdated: "{{ outdated | default([]) }}"
        onecfg_due: "{{ due | default(false) }}"
    - ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: "{{ entry }}"}
"""
ONECFG = ["/usr/bin/onecfg", "upgrade"]
MARKER = f"/{ONECFG_MARKER}"


def list_onecfg_steps(calls: list[Call], host: str) -> list[str]:
    """Reduce a host's calls to those that concern the update."""
    steps = []
    for _host, module, given in (call for call in calls if call[0] == host):
        if given.get("argv") == ONECFG:
            steps.append("onecfg")
        elif given.get("only_upgrade"):
            steps.append("packages")
        elif MARKER in (given.get("path"), given.get("dest")) and module != "stat":
            steps.append("unmark" if given.get("state") == "absent" else "mark")
    return steps


def test_update_runs_onecfg_and_reports_its_failure(tmp_path: Path) -> None:
    hosts = {name: {"outdated": ["opennebula"]} for name in ("fe1", "fe2")}
    hosts["node"] = {"outdated": ["opennebula-node-kvm"]}
    results = {
        "all": {"stat": [{"stat": {"exists": False}}], "command": [{"rc": 0, "stdout": "", "stderr": ""}]},
        "fe2": {"command": [{"failed": True, "rc": 255, "stdout": "", "stderr": "FATAL : it looks outdated!"}]},
    }
    calls = run_play(tmp_path, UPDATE, hosts, results, entry="upgrade.yml")
    for name in ("fe1", "fe2"):
        assert list_onecfg_steps(calls, name) == ["mark", "packages", "onecfg", "unmark"]
    assert list_onecfg_steps(calls, "node") == ["packages"]
    output = (tmp_path / "output").read_text()
    assert "fe2: OpenNebula was updated" in output and "it looks outdated!" in output
    assert "fe1: OpenNebula was updated" not in output


def test_onecfg_that_exits_with_status_0_but_has_no_effect_is_reported(tmp_path: Path) -> None:
    outputs = {
        "fe1": {"stdout": "ANY : Configuration updated", "stderr": "WARN : a file was not found"},
        "fe2": {"stdout": "## SYNOPSIS", "stderr": "Command 'upgrade' not found"},
        "fe3": {"stdout": "skipped, since /usr/bin/onecfg does not exist"},
    }
    results = {name: {"command": [{"rc": 0, **output}]} for name, output in outputs.items()}
    results["all"] = {"stat": [{"stat": {"exists": False}}]}
    run_play(tmp_path, UPDATE, {key: {"outdated": ["opennebula"]} for key in outputs}, results, entry="upgrade.yml")
    output = (tmp_path / "output").read_text()
    assert [name for name in outputs if f"{name}: OpenNebula was updated" in output] == ["fe2", "fe3"]
    assert "These packages have no `onecfg upgrade`" in output


def test_host_in_several_groups_runs_onecfg_once(tmp_path: Path) -> None:
    results = {"all": {"stat": [{"stat": {"exists": False}}], "command": [{"rc": 0, "stdout": "", "stderr": ""}]}}
    calls = run_play(tmp_path, UPDATE * 2, {"fe1": {"outdated": ["opennebula"]}}, results, entry="upgrade.yml")
    assert list_onecfg_steps(calls, "fe1") == ["mark", "packages", "onecfg", "unmark", "packages"]


def test_next_run_finishes_onecfg_after_an_interrupted_update(tmp_path: Path) -> None:
    results = {"all": {"command": [POLICY], "repository_source": [{"written": []}]}}
    calls = run_play(tmp_path, UPDATE, {"fe1": {"due": True}, "fe2": {}}, results, entry="main.yml")
    assert [list_onecfg_steps(calls, name) for name in ("fe1", "fe2")] == [["onecfg", "unmark"], []]
