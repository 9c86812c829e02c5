# SPDX-License-Identifier: Apache-2.0
"""The tasks of the role upgrade_ceph, on simulated hosts."""

import json

import pytest

from tests.unit.roles.simulated_hosts import run_play

CEPH = ["one1", "one2"]
HOSTS = {f"one{number}": {"one_address": f"192.0.2.{number}"} for number in (1, 2, 3)}
REPOSITORY = {"one_ceph_repository": "https://ceph.example/debian-reef"}
OLD = {"installed": 16, "required": 16, "refusals": [], "packages": ["ceph-osd"]}
NEW = {**OLD, "installed": 18}
BLANK = {"installed": 0, "required": 0, "refusals": ["Ceph does not respond."], "packages": []}
STEPS = [(host, step) for step in ("mon", "mgr", "osd", "standby", "mds") for host in CEPH] + [("one1", "finish")]


def run(directory, entries, states, *options, role="upgrade_ceph", ceph=CEPH, **variables):
    groups = directory / "groups.yml"
    groups.write_text(json.dumps({"ceph_hosts": {"hosts": {name: {} for name in ceph}}}))
    tasks = [
        {"ansible.builtin.import_role": {"name": f"nebula.ha.{role}", "tasks_from": entry, "rolespec_validate": False}}
        for entry in entries
    ]
    play = json.dumps([{"hosts": "frontends", "gather_facts": False, "any_errors_fatal": True, "tasks": tasks}])
    results = {name: {"ceph_upgrade": own} for name, own in zip(CEPH, states, strict=False)}
    results["all"] = {
        "service": [{"missing": []}],
        "ceph_host_info": [{"release": 16}],
        "repository_offer": [{"offer": {"versions": ["18.2.7-1bookworm"], "problem": "", "key_problem": ""}}],
    }
    variables = {"one_ceph_secret": "k" * 24, "one_subnet": "192.0.2.0/24", "upgrade_confirm": True, **variables}
    return run_play(directory, play, HOSTS, results, f"--inventory={groups}", *options, **variables)


def list_steps(calls):
    return [(host, given["step"]) for host, _module, given in calls if given.get("step", "check") != "check"]


def test_cloud_without_ceph_is_left_alone(tmp_path):
    assert run(tmp_path, ["check", "prepare", "daemons"], [], ceph=[], upgrade_ceph_release=18) == []


def test_debian_12_gets_the_hold_and_the_new_managers_workaround_beside_a_blank_host(tmp_path):
    calls = run(tmp_path, ["prepare"], [[BLANK], [OLD]], upgrade_ceph_release=18, upgrade_debian=13)
    files = next(given["files"] for host, module, given in calls if (host, module) == ("one2", "service"))
    drop_in = "/etc/systemd/system/ceph-%s@.service.d/nebula-ha.conf"
    assert "PYTHONPATH" in files[drop_in % "mgr"] and "/hold mds %i" in files[drop_in % "mds"]
    assert files[drop_in % "osd"].index("/backoff %i") < files[drop_in % "osd"].index("/hold osd %i")
    assert list_steps(calls) == [("one2", "begin")]


def test_refusal_changes_nothing(tmp_path):
    states = [[OLD], [{**OLD, "refusals": ["Ceph cannot go back."]}]]
    calls = run(tmp_path, ["prepare"], states, upgrade_ceph_release=18, status=2)
    assert {given["step"] for _host, _module, given in calls} == {"check"}
    assert "Ceph cannot go back." in (tmp_path / "output").read_text()


@pytest.mark.parametrize(
    ("second", "steps"), [([OLD], []), ([NEW, {"failed": True, "msg": "no quorum"}], STEPS[:2])], ids=["old", "failed"]
)
def test_daemons_stop_at_the_first_obstacle(tmp_path, second, steps):
    assert list_steps(run(tmp_path, ["daemons"], [[NEW], second], status=2)) == steps


def test_interrupted_upgrade_from_the_repository_is_finished(tmp_path):
    calls = run(tmp_path, ["main"], [[NEW], [OLD] * 3 + [NEW]], **REPOSITORY)
    assert list_steps(calls) == [("one1", "begin"), *STEPS]
    assert {given["release"] for _host, _module, given in calls[4:] if "step" in given} == {18}
    installed = [(host, given["name"]) for host, module, given in calls if module == "apt" and "name" in given]
    assert installed == [(host, ["ceph-osd", "ceph-volume"]) for host in CEPH]


@pytest.mark.parametrize(("state", "options"), [({**NEW, "required": 18}, []), (NEW, ["--check"])])
def test_finished_upgrade_and_check_run_only_read(tmp_path, state, options):
    calls = run(tmp_path, ["main"], [[state]] * 2, *options, **REPOSITORY)
    assert ({module for _host, module, _given in calls}, list_steps(calls)) == (
        {"repository_offer", "ceph_upgrade"},
        [],
    )


def test_site_refuses_a_repository_with_a_newer_release(tmp_path):
    calls = run(tmp_path, ["main"], [], role="ceph_cluster", status=2, **REPOSITORY)
    assert {module for _host, module, _given in calls} == {"repository_offer", "ceph_host_info"}
    assert "has Ceph 18, and the cluster has 16" in (tmp_path / "output").read_text()


def test_new_upgrade_requires_a_healthy_cloud(tmp_path):
    calls = run(tmp_path, ["main"], [[OLD]] * 2, "--extra-vars=health_settle_s=0", status=2, **REPOSITORY)
    assert "machine_info" in {module for _host, module, _given in calls}
    assert list_steps(calls) == []
