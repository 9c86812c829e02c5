# SPDX-License-Identifier: Apache-2.0
"""An update of OpenNebula on simulated hosts: its check, its rollback, and the nodes' drivers."""

import subprocess

import pytest
import yaml

from tests.unit.plugins.plugin_utils._raft.test_planner import endpoint, healthy, stopped
from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

HOSTS = {f"fe{number}": {"one_address": f"10.0.0.{number}"} for number in (1, 2, 3)}
FACTS = """
- hosts: frontends
  gather_facts: false
  tags: [always]
  tasks:
    - ansible.builtin.set_fact:
        cacheable: true
        distribution: Debian
        distribution_major_version: "13"
        one_release: "{{ release | default('7.4.1') }}"
        packages: "{{ installed | default({'opennebula': []}) }}"
        packages_outdated: "{{ outdated | default(['opennebula']) }}"
        update_unfinished: "{{ unfinished | default(false) }}"
        drivers_version: "{{ drivers | default('') }}"
    - ansible.builtin.group_by: {key: nodes}
    - {ansible.builtin.group_by: {key: one_web_hosts}, when: installed is defined}
"""
LATER = "- {hosts: frontends, gather_facts: false, tags: [always], tasks: [ansible.builtin.ping: {}]}\n"
HEALTHY, FAILED = {"leader": {"name": "fe1"}}, {"failed": True, "msg": "It is broken."}
PACKAGES = ["opennebula", "opennebula-common", "opennebula-libs", "opennebula-tools"]
RESULTS = {
    "zone_health": [HEALTHY],
    "stat": [{"stat": {"exists": False}}],
    "command": [{"rc": 0, "stdout": "", "stderr": ""}],
    "release_rollback": [{"packages": {"opennebula": "7.4.0-1"}}],
}


def run_frontends(directory, hosts, own_results, *, outdated, status):
    results = {"all": RESULTS}
    for rank, name in enumerate(hosts):
        member = {**healthy(rank, 3), "stale": outdated, "outdated": outdated}
        results[name] = {"zone_member": [{"member": member}], **own_results.get(name, {})}
    play = FACTS + role_play("frontend") + "  any_errors_fatal: true\n" + LATER
    return run_play(directory, play, hosts, results, "--tags=service", status=status, frontend_zone_name="")


def list_steps(calls, name):
    modules = ("release_rollback", "systemd_service", "apt", "unit_started", "ping")
    return [given.get("state", module) for host, module, given in calls if host == name and module in modules]


def run_check(directory, hosts, result, **options):
    plays = yaml.safe_load((ROOT / "playbooks/site_steps/checks.yml").read_text())
    play = yaml.safe_dump([{**one, "become": False} for one in plays if "update" in one["name"]])
    return run_play(directory, FACTS + play + LATER, hosts, {"all": {"release_check": [result]}}, "--check", **options)


def test_tested_release_is_not_checked_without_an_update(tmp_path):
    assert {module for _, module, _ in run_check(tmp_path, HOSTS, FAILED, outdated=[])} == {"ping"}


@pytest.mark.parametrize("installed", [{}, {"opennebula": []}], ids=["new cloud", "running cloud"])
def test_untested_series_is_checked_in_every_run(tmp_path, installed):
    result = {"notes": ["A setting is new."], "revised": []}
    variables = {"release": "9.2.0", "one_untested_series": "9.2", "outdated": [], "installed": installed}
    calls = run_check(tmp_path, HOSTS, result, **variables)
    (given,) = (given for _, module, given in calls if module == "release_check")
    assert (given["release"], given["installed"], given["enforces_allow_list"]) == ("9.2.0", bool(installed), False)
    assert given["packages"] == (list(installed) or [*PACKAGES, "opennebula-fireedge"])
    assert "A setting is new." in (tmp_path / "output").read_text()


def test_refused_release_ends_a_check_run_for_all_hosts(tmp_path):
    calls = run_check(tmp_path, {**HOSTS, "fe1": {"outdated": []}}, FAILED, status=2)
    ((host, _module, given),) = calls
    assert (host, given["release"], given["packages"]) == ("fe2", "7.4.1", PACKAGES)
    assert not given["installed"]
    assert given["address"].endswith("/repo/7.4/Debian/13")
    assert given["table"][0]["enabled"] is True


@pytest.mark.parametrize("failure", [{"unit_started": [FAILED, {}]}, {"zone_health": [HEALTHY, FAILED]}])
def test_failed_front_end_is_rolled_back_and_the_others_are_untouched(tmp_path, failure):
    calls = run_frontends(tmp_path, HOSTS, {"fe2": failure}, outdated=True, status=2)
    steps = ["saved", "stopped", "latest", "unit_started", "stopped", "restored", "unit_started"]
    assert [list_steps(calls, name) for name in HOSTS] == [[], steps, []]
    assert [given.get("fail_on_crash_loop") for _, module, given in calls if module == "unit_started"] == [True, None]
    assert "7.4.0-1 again. The cause: It is broken. The rolling restart was" in (tmp_path / "output").read_text()


@pytest.mark.parametrize("failure", [{"release_rollback": [{}, FAILED]}, {"unit_started": [FAILED]}])
def test_failed_rollback_ends_the_run_for_all_hosts(tmp_path, failure):
    own = {"unit_started": [FAILED, {}], **failure}
    calls = run_frontends(tmp_path, HOSTS, {"fe2": own}, outdated=True, status=2)
    assert list_steps(calls, "fe1") == list_steps(calls, "fe3") == []


def test_each_front_end_is_confirmed_before_the_next_is_updated(tmp_path):
    calls = run_frontends(tmp_path, HOSTS, {}, outdated=True, status=0)
    copies = [(host, given["state"]) for host, module, given in calls if module == "release_rollback"]
    assert copies == [(name, state) for name in ("fe2", "fe3", "fe1") for state in ("saved", "absent")]
    assert next(given["missing"] for _, _, given in calls if "missing" in given) == [endpoint(0), endpoint(2)]
    assert [host for host, _, given in calls if "multi-user.target.wants" in str(given)] == ["fe2", "fe3", "fe1"]


WEB_HOSTS = {name: {**own, "installed": {"opennebula": [], "opennebula-fireedge": []}} for name, own in HOSTS.items()}
WORKS, BROKEN = {"works": True}, {**FAILED, "works": False}


def test_update_is_rolled_back_if_it_breaks_the_web_interface_but_not_if_that_was_broken(tmp_path):
    own = {"fe2": {"web_login": [BROKEN]}, "fe3": {"web_login": [WORKS, BROKEN]}}
    calls = run_frontends(tmp_path, WEB_HOSTS, own, outdated=True, status=2)
    update = ["saved", "stopped", "latest", "unit_started"]
    rollback = ["restarted", "stopped", "restored", "unit_started", "stopped"]
    assert [list_steps(calls, name) for name in HOSTS] == [[], [*update, "absent"], [*update, *rollback]]
    assert [given["state"] for _, _, given in calls if given.get("name") == "opennebula-fireedge"] == rollback[:2]
    logins = [(given["address"], given["port"]) for _, module, given in calls if module == "web_login"]
    assert logins == [("10.0.0.2", 9869), ("10.0.0.3", 9869), ("10.0.0.3", 9869)]


def test_unfinished_update_is_kept_only_if_the_web_interface_works(tmp_path):
    hosts = {name: {**own, "outdated": [], "unfinished": name != "fe1"} for name, own in WEB_HOSTS.items()}
    calls = run_frontends(tmp_path, hosts, {"fe3": {"web_login": [BROKEN]}}, outdated=False, status=0)
    assert list_steps(calls, "fe2") == ["restarted", "absent", "ping"]
    assert list_steps(calls, "fe3")[:3] == ["restarted", "stopped", "restored"]


def test_unfinished_update_is_kept_only_if_the_front_end_works(tmp_path):
    hosts = {name: {**own, "outdated": [], "unfinished": name != "fe1"} for name, own in HOSTS.items()}
    calls = run_frontends(tmp_path, hosts, {"fe3": {"zone_health": [FAILED]}}, outdated=False, status=0)
    assert list_steps(calls, "fe2") == ["absent", "ping"]
    assert list_steps(calls, "fe3")[:3] == ["stopped", "restored", "unit_started"]
    assert [host for host, module, given in calls if module == "zone_member" and given["outdated"]] == ["fe3"]


def test_unfinished_update_is_not_rolled_back_for_the_others_absence(tmp_path):
    hosts = {name: {**own, "outdated": [], "unfinished": True} for name, own in HOSTS.items()}
    own = {name: {"zone_health": [{**FAILED, "answering": count, "quorum": 2}]} for count, name in enumerate(hosts)}
    calls = run_frontends(tmp_path, hosts, own, outdated=False, status=0)
    assert [name for name in hosts if "restored" in list_steps(calls, name)] == ["fe1", "fe3"]
    assert list_steps(calls, "fe2") == ["ping"]


def test_undecided_update_is_confirmed_once_the_plan_has_started_the_others(tmp_path):
    hosts = {name: {**own, "outdated": [], "unfinished": name == "fe1"} for name, own in HOSTS.items()}
    own = {f"fe{rank + 1}": {"zone_member": [{"member": stopped(rank)}]} for rank in (1, 2)}
    own["fe1"] = {"zone_health": [{**FAILED, "answering": 1, "quorum": 2}, HEALTHY]}
    calls = run_frontends(tmp_path, hosts, own, outdated=False, status=0)
    assert (list_steps(calls, "fe1"), list_steps(calls, "fe2")) == (["absent", "ping"], ["unit_started", "ping"])


def test_only_nodes_with_other_drivers_get_a_copy_and_its_version_last(tmp_path):
    hosts = {name: {**HOSTS[name], "drivers": one} for name, one in (("fe1", "7.4.1"), ("fe2", "7.4.0"), ("fe3", ""))}
    play = FACTS + role_play("kvm_node")
    calls = run_play(tmp_path, play, hosts, {"all": RESULTS}, kvm_node_stage="drivers", outdated=[])
    assert [(host, *given["argv"][-3::2]) for host, module, given in calls if module == "command"] == [
        ("fe1", f"--{rule}=/VERSION", "fe2:/var/tmp/one/") for rule in ("exclude", "include")
    ]
    for name in ("new/VERSION", "new/im/probe", "node/im/obsolete", "node/im/status_kvm_0.db"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    for command in (given["argv"][3:-2] for _host, module, given in calls if module == "command"):
        subprocess.run([*command, "new/", "node/"], cwd=tmp_path, check=True)
    assert {path.name for path in (tmp_path / "node").rglob("*")} == {"VERSION", "im", "probe", "status_kvm_0.db"}
