# SPDX-License-Identifier: Apache-2.0
"""Debian's upgrade on simulated hosts. Site and the roles that have their own tests are replaced with markers."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT, run_play

NAMES = ("one1", "one2", "one3")
HOSTS = {name: {"one_address": f"10.0.0.{name[-1]}"} for name in NAMES}
SURVEY = {"versions": {"base-files": "12.4"}, "installs": {"base-files": "13.8"}}
RESULTS = {
    "debian_survey": [{"survey": SURVEY}],
    "zone_health": [{"leader": {"name": "one1"}}],
    "command": [{"rc": 0, "stdout": json.dumps({"problems": []})}],
    "stat": [{"stat": {"exists": False}}],
    "find": [{"files": [{"path": "/sbin/shutdown"}]}],
    "ping": [{"ping": "pong"}],
    "evacuation": [{"moved": {}, "stays": {}, "was_enabled": True}],
}
HEALTH = {"problems": [], "backups": {"age": 60}}
MARKED = {
    "health": {"main": {"__health_result": "{{ health }}"}},
    "patches": {"main": {}},
    "kvm_node": {
        "upgrade_check": {"__upgrade_vm_refusals": "{{ vm_refusals | default([]) }}"},
        **{name: {} for name in ("upgrade_prepare", "upgrade_adapt", "register")},
    },
    "upgrade_ceph": {"check": {"__upgrade_ceph_refusals": []}, "prepare": {}, "daemons": {}},
}


@pytest.fixture(scope="module", autouse=True)
def collection(tmp_path_factory):
    base = tmp_path_factory.mktemp("collections")
    own = base / "ansible_collections/nebula/ha"
    (own / "roles").mkdir(parents=True)
    for path in (ROOT / "plugins", ROOT / "meta", *(ROOT / "roles").iterdir()):
        if path.name not in MARKED:
            (own / path.relative_to(ROOT)).symlink_to(path)
    for role, files in MARKED.items():
        (own / "roles" / role / "tasks").mkdir(parents=True)
        for name, facts in files.items():
            tasks = [{"ping": {"data": f"{role} {name}"}}, *([{"set_fact": facts}] if facts else [])]
            (own / "roles" / role / f"tasks/{name}.yml").write_text(json.dumps(tasks))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ANSIBLE_COLLECTIONS_PATH", f"{base}:{ROOT}/.cache/collections")
        yield


def load_playbook():
    plays = []
    for play in yaml.safe_load((ROOT / "playbooks/upgrade_steps/debian.yml").read_text()):
        if target := play.get("import_playbook"):
            task = {"nebula.ha.preflight_facts": {}} if "preflight" in target else {"ping": {"data": target}}
            plays.append({"hosts": "all", "gather_facts": False, "tasks": [{**task, "when": play["when"]}]})
        else:
            plays.append({**play, "become": False})
    return json.dumps(plays)


def upgrade(directory, own=None, *options, status=0, ceph=True, **variables):
    groups = ("nodes", "ceph_hosts") if ceph else ("nodes",)
    (directory / "more.ini").write_text("".join(f"[{group}]\n" + "\n".join(NAMES) + "\n" for group in groups))
    given = {"upgrade_debian": "13", "upgrade_confirm": True, "health": HEALTH, "one_monitoring": False, **variables}
    given.update(ansible_connection="simulated_debian", one_ceph_secret="c" * 32)
    options = (*options, f"--inventory={directory / 'more.ini'}", f"--extra-vars={json.dumps(given)}")
    return run_play(directory, load_playbook(), HOSTS, {"all": RESULTS, **(own or {})}, *options, status=status)


def name_step(module, given):
    if module == "command":
        return next((word for word in ("status", "restart") if word in given.get("cmd", "").split()), None)
    if module == "systemd_service":
        return f"stop {given['name']}"
    if module == "evacuation":
        return given.get("state")
    named = module if module in ("script", "reboot") else None
    return named or given.get("phase") or (module == "ping" and given.get("data"))


def list_steps(calls, *wanted):
    steps = ((host, name_step(module, given)) for host, module, given in calls)
    return [f"{host} {step}" for host, step in steps if step in wanted]


def read_output(directory):
    return " ".join((directory / "output").read_text().split())


def in_phases(*phases):
    return {
        name: {"phase": phase, "release": "12" if phase in ("planned", "leaving") else "13"}
        for name, phase in zip(NAMES, phases, strict=False)
    }


@pytest.fixture(scope="module")
def complete(tmp_path_factory, collection):
    return upgrade(tmp_path_factory.mktemp("complete"))


def test_own_ceph_takes_three_passes_with_the_leader_last(complete):
    steps = list_steps(complete, "script", "upgrade_ceph daemons", "stop ceph.target", "reboot")
    assert steps[:3] == ["one2 script", "one3 script", "one1 script"]
    assert sorted(steps[3:6]) == [f"{name} upgrade_ceph daemons" for name in NAMES]
    assert steps[6:] == [f"{name} {step}" for name in (*NAMES[1:], "one1") for step in ("stop ceph.target", "reboot")]


def test_host_is_patched_and_adapted_before_it_serves(complete):
    wanted = ["planned", "upgrade_ceph prepare", "leaving", "stop opennebula", "installing", "script", "patches main"]
    wanted += ["kvm_node upgrade_adapt", "restart", "returning", "kvm_node register", "installed", "nebula.ha.site"]
    wanted += ["configured"]
    steps = [step for step in list_steps(complete, *wanted) if step.startswith("one2")]
    assert steps[: len(wanted)] == [f"one2 {step}" for step in wanted]
    assert len(list_steps(complete, "finished")) == 3
    assert len(list_steps(complete, "status")) == 7


def test_opennebula_comes_from_the_build_for_the_new_release(complete):
    assert {given["address"] for _host, module, given in complete if module == "debian_survey"} == {
        "https://downloads.opennebula.io/repo/7.4/Debian/13"
    }
    sources = [given["source"] for _host, module, given in complete if module == "repository_source"]
    assert ["/7.4/Debian/13\n" in source for source in sources] == [True] * 3


def test_other_storage_takes_one_pass(tmp_path):
    steps = list_steps(upgrade(tmp_path, ceph=False), "script", "restart", "reboot", "upgrade_ceph daemons")
    assert steps == [f"{name} {step}" for name in ("one2", "one3", "one1") for step in ("script", "reboot")]


def test_all_refusals_come_at_once_and_before_any_change(tmp_path):
    own = {"one2": {"debian_survey": [{"survey": {**SURVEY, "held": ["vim"]}}]}}
    health = {"backups": None, "problems": [{"severity": "warning", "code": "disk_slow", "sentence": "It is slow."}]}
    calls = upgrade(tmp_path, own, status=2, health=health, vm_refusals=["VM 7 stays."])
    for text in ("one2: packages are on hold", "There is no backup", "VM 7 stays.", "It is slow."):
        assert text in read_output(tmp_path)
    assert not list_steps(calls, "planned", "upgrade_ceph prepare")


@pytest.mark.parametrize(
    ("own", "options", "variables", "status", "text"),
    [
        ({}, ["--check"], {}, 0, "THERE IS NO WAY BACK"),
        ({}, [], {"upgrade_confirm": False}, 2, "'yes' was not entered"),
        ({}, [], {"upgrade_debian": "trixie"}, 2, "write 13"),
        ({}, [], {"ansible_python_interpreter": "/usr/bin/python3.11"}, 2, "set it to /usr/bin/python3."),
        ({}, ["--limit=one1"], {}, 2, "Leave out --limit"),
        ({"one1": {"down": True}}, [], {}, 2, "one1 is unreachable: bring it back."),
        (in_phases(None, None, None), [], {}, 0, "All hosts run Debian 13."),
    ],
)
def test_run_changes_nothing(tmp_path, own, options, variables, status, text):
    calls = upgrade(tmp_path, own, *options, status=status, **variables)
    assert text in read_output(tmp_path)
    assert not list_steps(calls, "planned", "current", "upgrade_ceph prepare", "script", "nebula.ha.site")


@pytest.mark.parametrize(("result", "text"), [(1, "dpkg's last words"), ("down", "the installation goes on")])
def test_failed_host_stays_out_of_service_and_stops_the_run(tmp_path, result, text):
    calls = upgrade(tmp_path, {"one2": {"install": result}}, status=2)
    assert list_steps(calls, "script", "kvm_node register", "installed", "nebula.ha.site") == ["one2 script"]
    assert text in read_output(tmp_path)
    assert "run: nebula.ha.upgrade -e upgrade_debian=13" in read_output(tmp_path)


def test_unhealthy_cloud_stops_the_run_before_the_next_host(tmp_path):
    problems = [{"severity": "warning", "code": code, "sentence": code} for code in ("upgrade_unfinished", "web_down")]
    own = in_phases("planned", "installed", "planned")
    own["one1"]["command"] = [{"rc": 1, "stdout": json.dumps({"problems": problems})}]
    calls = upgrade(tmp_path, own, status=2, upgrade_debian_settle_s=0)
    assert "is not healthy. web_down See" in read_output(tmp_path)
    assert not list_steps(calls, "leaving")


def test_interrupted_host_waits_for_a_lost_one_that_the_zone_needs(tmp_path):
    own = {**in_phases("installing", "installed"), "one3": {"down": True}}
    calls = upgrade(tmp_path, own, status=2, upgrade_confirm=False)
    assert "one3 is down" in read_output(tmp_path)
    assert not list_steps(calls, "script")


def test_interrupted_host_goes_first_without_a_confirmation(tmp_path):
    calls = upgrade(tmp_path, in_phases("installing", "installed", "planned"), upgrade_confirm=False)
    assert list_steps(calls, "script", "status")[:3] == ["one1 script", "one1 status", "one3 script"]
    assert len(list_steps(calls, "reboot")) == 3


def test_upgraded_host_that_may_have_vms_is_not_evacuated_again(tmp_path):
    calls = upgrade(tmp_path, in_phases("installed", "returning", "installed"))
    steps = list_steps(calls, "script", "stop opennebula", "kvm_node register", "installed")
    assert steps[:2] == ["one2 kvm_node register", "one2 installed"]


def test_replacement_returns_to_service_without_an_upgrade(tmp_path):
    calls = upgrade(tmp_path, in_phases("configured", None, "rebooted"))
    steps = list_steps(calls, "script", "kvm_node register", "current", "upgrade_ceph daemons", "reboot")
    assert steps == ["one2 kvm_node register", "one2 current", "one1 reboot", "one1 kvm_node register"]


@pytest.mark.parametrize(
    ("variables", "play"),
    [("upgrade_debian=13", "Read the state of Debian's upgrade"), ("upgrade_ceph=no", "Upgrade the zone")],
)
def test_playbook_selects_one_kind_of_upgrade(monkeypatch, variables, play):
    monkeypatch.delenv("ANSIBLE_COLLECTIONS_PATH")
    command = [Path(sys.executable).with_name("ansible-playbook"), "nebula.ha.upgrade", "--list-hosts", "-e", variables]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert play in output
    assert ("Debian" in output) != ("Upgrade the zone" in output)
