# SPDX-License-Identifier: Apache-2.0
"""Playbooks on a cloud whose first host is down."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import read_plays

from tests.unit.plugins.plugin_utils._raft.test_planner import healthy

from .simulated_hosts import ROOT, run_play

MEMBERS = {f"fe{n}": f"10.0.0.{n}" for n in (1, 2, 3)}
HOSTS = {name: {"one_address": address} for name, address in MEMBERS.items()}
DOWN = {"fe1": {"down": True}}
FACTS = {
    "system": "debian",
    "release": "13",
    "init": "systemd",
    "deployed": True,
    "members": MEMBERS,
    "database": {"populated": True},
    "opennebula": {"version": "7.4.0-1", "ours": True, "packages": {"opennebula": "7.4.0-1"}},
}
PLAY = """
- hosts: frontends
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - import_role: {name: nebula.ha.%s, rolespec_validate: false}
      vars: {%s}
"""
PREFLIGHT, BEGIN = PLAY % ("preflight", ""), PLAY % ("absence", "")
FINISH = PLAY % ("absence", "absence_stage: finish")
NO_RESPONSE = {"preflight_facts": [{"facts": FACTS}], "wait_for": [{"failed": True, "msg": "Timeout"}]}


def list_records(calls, name):
    return [text for host, _module, given in calls if host == name for text in given.get("files", {}).values()]


@pytest.mark.parametrize("options", [(), ("--limit=!fe1",)])
def test_run_leaves_out_the_dead_host_and_postpones_restarts_and_network_changes(tmp_path, options):
    play = PREFLIGHT + BEGIN + PLAY % ("host_network", "") + PLAY % ("frontend, tasks_from: zone.yml", "") + FINISH
    results = {f"fe{n + 1}": {"zone_member": [{"member": {**healthy(n, leader=1), "stale": True}}]} for n in (1, 2)}
    results |= {**DOWN, "all": NO_RESPONSE}
    variables = {
        "one_subnet": "10.0.0.0/24",
        "one_interfaces": {"bond0": {"type": "bond", "ports": ["eth0", "eth1"]}},
        "one_oneadmin_password": "kX3vR8mQ2pLw9sTn",
        "one_db_password": "nTs9wLp2Qm8Rv3Xk",
    }
    calls = run_play(tmp_path, play, HOSTS, results, *options, **variables)
    assert list_records(calls, "fe2") == ["fe1\n", "fe1\n"]
    assert {given.get("state") for _host, _module, given in calls} == {None, "inspected", "planned"}
    output = (tmp_path / "output").read_text()
    assert "- fe3: the restart that applies" in output and "- fe2: the change of its network" in output


def test_host_that_only_the_controller_cannot_reach_stops_the_run(tmp_path):
    results = {**DOWN, "fe3": {"wait_for": [{"state": "started"}]}, "all": NO_RESPONSE}
    calls = run_play(tmp_path, PREFLIGHT + BEGIN, HOSTS, results, status=2)
    assert list_records(calls, "fe2") == []
    assert "the other hosts reach its SSH port" in " ".join((tmp_path / "output").read_text().split())


def test_health_report_of_a_run_covers_the_absent_host(tmp_path):
    play = PREFLIGHT + "- import_playbook: nebula.ha.health"
    run_play(tmp_path, play, HOSTS, {**DOWN, "all": NO_RESPONSE}, status=2, ansible_become=False)
    output = " ".join((tmp_path / "output").read_text().split())
    assert "fe1 (10.0.0.1) is unreachable" in output and '"Check that the cloud is healthy" failed: Cloud' in output


def test_fatal_error_still_ends_the_playbook(tmp_path):
    play = PREFLIGHT + BEGIN + "- {hosts: localhost, gather_facts: false, tasks: [debug: {msg: went on}]}"
    run_play(tmp_path, play, HOSTS, {**DOWN, "fe3": {"text_files": [{"failed": True}]}, "all": NO_RESPONSE}, status=2)
    assert "went on" not in (tmp_path / "output").read_text()


@pytest.mark.parametrize(
    ("options", "records"), [((), [""]), (("--skip-tags=service",), []), (("--skip-tags=nodes",), [])]
)
def test_only_a_full_run_clears_the_record_of_a_returned_host(tmp_path, options, records):
    results = {"all": {}}
    play = PLAY % ("absence", "absence_stage: finish, __preflight_facts: {facts: {missed: [fe1]}}")
    assert list_records(run_play(tmp_path, play, HOSTS, results, *options), "fe2") == records


@pytest.mark.parametrize("playbook", ["site", "remove"])
def test_every_play_begins_with_a_role_that_leaves_out_absent_hosts(playbook):
    for play in read_plays(f"{playbook}.yml"):
        for task in play.get("tasks", [])[:1]:
            role = task["ansible.builtin.import_role"]["name"].removeprefix("nebula.ha.")
            assert "role: nebula.ha.one\n" in (ROOT / f"roles/{role}/meta/main.yml").read_text()


@pytest.mark.parametrize(
    ("playbook", "options", "module"),
    [
        ("restore", ["-e", "restore_vm=7"], "restore_job"),
        ("test_alert", ["-e", "one_alert_webhook=https://hooks.invalid/a"], "alert_test"),
        ("maintain", ["-e", "maintain_host=node1", "--check"], "evacuation"),
        ("maintain", ["-e", "maintain_host=node1", "--check", "--limit=!fe1"], "evacuation"),
    ],
)
def test_safe_playbook_uses_a_surviving_front_end(tmp_path, playbook, options, module):
    (tmp_path / "more.ini").write_text("[nodes]\nnode1 ansible_connection=simulated\n")
    done = [{"rc": 0, "stdout": "", "finished": True, "moved": {}, "stays": {}}]
    results = {**DOWN, "all": {"command": done, module: done}}
    backups = {"one_backup_repository": "sftp:backup@nas.invalid:/srv", "one_backup_password": "c" * 32}
    play = f"- import_playbook: nebula.ha.{playbook}"
    calls = run_play(tmp_path, play, HOSTS, results, *options, f"--inventory={tmp_path}/more.ini", **backups)
    assert ("fe2", module) in [call[:2] for call in calls]


@pytest.mark.parametrize(("playbook", "options"), [("passwords", []), ("maintain", ["-e", "maintain_host=fe2"])])
def test_unsafe_playbook_is_refused_before_any_change(tmp_path, playbook, options):
    play = f"- import_playbook: nebula.ha.{playbook}"
    calls = run_play(tmp_path, play, HOSTS, {**DOWN, "all": {}}, *options, status=2)
    # Without arguments, upgrade_state only reads.
    assert {module for _host, module, given in calls if (module, given) != ("upgrade_state", {})} == {"ping"}
    assert "fe1 is down" in " ".join((tmp_path / "output").read_text().split())
