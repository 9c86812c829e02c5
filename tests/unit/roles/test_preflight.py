# SPDX-License-Identifier: Apache-2.0
"""Preflight runs on each host only the inspections that apply to it, and keeps each host's facts apart."""

import pytest

from .simulated_hosts import run_play

PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
    - ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars: {preflight_stage: storage}
    - ansible.builtin.ping: {data: "{{ ansible_facts['packages_outdated'] | join }}"}
      tags: [configure]
"""


def facts(version):
    found = {
        "system": "debian",
        "release": "13",
        "init": "systemd",
        "opennebula": {"version": version, "ours": True, "packages": {"opennebula": version}},
    }
    shared = {"distribution": "Debian", "distribution_major_version": "13", "packages_outdated": []}
    return {"preflight_facts": [{"facts": found, "ansible_facts": shared}]}


def test_only_a_host_with_outdated_packages_queries_the_repository_and_is_marked_for_upgrade(tmp_path):
    bond = {"bond0": {"bond": ["eth0", "eth1"]}}
    hosts = {"fe1": {"one_address": "192.0.2.1", "one_interfaces": bond}, "fe2": {"one_address": "192.0.2.2"}}
    results = {
        "fe1": facts("7.4.1-1"),
        "fe2": facts("7.4.0-1"),
        "all": {"repository_offer": [{"offer": {"address": "https://192.0.2.9", "versions": ["7.4.1-1"]}}]},
    }
    calls = run_play(tmp_path, PLAY, hosts, results, "--tags=configure", one_version="7.4.1")
    assert {name: [module for host, module, _ in calls if host == name] for name in hosts} == {
        "fe1": ["preflight_facts", "host_network", "ping"],
        "fe2": ["preflight_facts", "repository_offer", "ping"],
    }
    assert {host: given["data"] for host, module, given in calls if module == "ping"} == {
        "fe1": "",
        "fe2": "opennebula",
    }


def test_preflight_rechecks_the_storage_only_on_hosts_where_it_did_not_respond(tmp_path):
    play = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: storage
        __preflight_facts: {facts: {share: {mounted: true, writable: "{{ writable }}"}}}
"""
    results = {"all": {"preflight_facts": [{"facts": {"share": {"mounted": True, "writable": True}}}]}}
    calls = run_play(tmp_path, play, {"fe1": {"writable": True}, "fe2": {"writable": None}}, results)
    assert [(host, module) for host, module, _ in calls] == [("fe2", "preflight_facts")]


@pytest.mark.parametrize(("later", "status"), [(0, 0), (250, 2)])
def test_clocks_that_differ_are_compared_again_after_chrony_has_its_servers(tmp_path, later, status):
    def read_clock(*epochs):
        (result,) = facts("7.4.0-1")["preflight_facts"]
        found = {**result["facts"], "clock": {"settable": True, "servers": []}}
        return {"preflight_facts": [{**result, "facts": {**found, "epoch": epoch}} for epoch in epochs]}

    hosts = {"fe1": {"one_address": "192.0.2.1"}, "fe2": {"one_address": "192.0.2.2"}}
    results = {"fe1": read_clock(250, later), "all": read_clock(0)}
    play = PLAY.replace("storage", "clocks")
    calls = run_play(tmp_path, play, hosts, results, status=status, one_ntp_servers=["ntp.invalid"])
    assert [module for host, module, _ in calls if host == "fe1"][1:3] == ["command", "preflight_facts"]
    assert ("makestep" in (tmp_path / "output").read_text()) == bool(status)


@pytest.mark.parametrize(
    ("given", "installed", "error", "mode"),
    [
        ("", "record", "", "enforce"),
        ("", "record", "oned does not respond", "record"),
        ("", "enforce", None, "enforce"),
        ("enforce", "record", None, "enforce"),
        ("record", "", None, "record"),
    ],
)
def test_default_allow_list_is_checked_until_a_gate_enforces_it(tmp_path, given, installed, error, mode):
    calls = run_with_gate(tmp_path, installed, {"unlisted": {}, "error": error}, one_allow_list=given)
    assert ("allow_list_info" in [module for _host, module, _arguments in calls]) == (error is not None)
    assert [arguments["data"] for _host, module, arguments in calls if module == "ping"] == [mode, mode]


def test_recorded_request_stops_the_run_before_any_change(tmp_path):
    calls = run_with_gate(tmp_path, "record", {"unlisted": {"No {{ 1 }}.": ["vm 7"]}, "error": ""}, status=2)
    assert {module for _host, module, _arguments in calls} == {"preflight_facts", "allow_list_info"}
    assert "No {{ 1 }}. (vm 7)" in (tmp_path / "output").read_text()


def run_with_gate(tmp_path, mode, report, **options):
    results = facts("7.4.0-1")
    results["preflight_facts"][0]["facts"]["opennebula"] |= {"allow_list": mode, "populated": True}
    play = PLAY.replace("ansible_facts['packages_outdated'] | join", "'one_allow_list' | nebula.ha.setting")
    hosts = {"fe1": {"one_address": "192.0.2.1"}, "fe2": {"one_address": "192.0.2.2"}}
    return run_play(tmp_path, play, hosts, {"all": {**results, "allow_list_info": [report]}}, **options)
