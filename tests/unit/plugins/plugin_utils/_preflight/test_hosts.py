# SPDX-License-Identifier: Apache-2.0
"""Preflight's errors and warnings for hosts that cannot run their roles."""

from __future__ import annotations

import copy
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import Finding
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import (
    Limits,
    check_clocks,
    check_hosts,
    collect_host_warnings,
)

SETTINGS = Settings(
    version="6.10.5",
    source="upstream",
    addresses={"fe1": "192.0.2.11", "fe2": "192.0.2.12"},
    parts={"fe1": ["frontends"], "fe2": ["frontends"]},
)


def host_facts(number: int, **changes: Any) -> dict[str, Any]:
    facts: dict[str, Any] = {
        "system": "debian",
        "release": "12",
        "init": "systemd",
        "python": [3, 11],
        "memory_mb": 4000,
        "free_mb": {"/var/lib": 20000, "/var/log": 20000},
        "addresses": ["127.0.0.1", f"192.0.2.{number + 10}"],
        "epoch": 1000.5,
        "controller": {"before": 1000.0, "after": 1001.0},
        "database": {"names": [], "ours": False, "populated": False},
        "opennebula": {
            "version": None,
            "ours": False,
            "sqlite": False,
            "oneadmin_password_fits": None,
            "db_password_fits": None,
        },
        "source_is_standin": False,
        "hardware": [f"02:00:00:00:00:{number:02x}"],
        "floating_answers": None,
        "share": None,
    }
    for path, value in changes.items():
        *parents, last = path.split("__")
        parent = facts
        for key in parents:
            parent = parent[key]
        parent[last] = value
    return facts


def check_front_end(settings: Settings = SETTINGS, **changes: Any) -> list[Finding]:
    found = {"fe1": host_facts(1, **changes), "fe2": host_facts(2)}
    findings: list[Finding] = check_hosts(found, settings)
    return findings


def test_fresh_hosts_pass_preflight() -> None:
    assert check_front_end() == []


def test_deployed_zone_passes_preflight() -> None:
    ours: dict[str, Any] = {
        "database__names": ["opennebula"],
        "database__ours": True,
        "database__populated": True,
        "opennebula__version": "6.10.5-1",
        "opennebula__ours": True,
        "opennebula__oneadmin_password_fits": True,
        "opennebula__db_password_fits": True,
    }
    assert check_front_end(**ours) == []


@pytest.mark.parametrize("key", ["oneadmin_password_fits", "db_password_fits"])
def test_password_mismatch_is_an_error_only_if_it_affects_all_front_ends(key: str) -> None:
    def named(*fit: bool) -> list[str]:
        ours = {"database__ours": True, "database__populated": True, "opennebula__ours": True}
        found = {
            f"fe{number}": host_facts(number, **ours, **{f"opennebula__{key}": accepted})
            for number, accepted in enumerate(fit, start=1)
        }
        settings = replace(SETTINGS, parts={name: ["frontends"] for name in found})
        return [finding.host or "" for finding in check_hosts(found, settings) if finding.variable.endswith("password")]

    assert named(True, False, True) == []
    assert named(False, False) == ["fe1", "fe2"]


MANUAL_INSTALL: dict[str, Any] = {
    "database__names": ["opennebula"],
    "database__populated": True,
    "opennebula__version": "6.10.5-1",
    "opennebula__oneadmin_password_fits": True,
    "opennebula__db_password_fits": True,
    "opennebula__database": {"BACKEND": "mysql", "SERVER": "localhost", "USER": "oneadmin", "DB_NAME": "opennebula"},
    "opennebula__servers": [
        {"name": "fe1", "endpoint": "http://192.0.2.11:2633/RPC2"},
        {"name": "frontend2", "endpoint": "http://192.0.2.12:2633/RPC2"},
    ],
}
ADOPT = replace(SETTINGS, adopt=True)


def test_manually_installed_zone_is_rejected_unless_the_variable_one_adopt_is_set() -> None:
    assert check_front_end(ADOPT, **MANUAL_INSTALL) == []
    (finding,) = check_front_end(**MANUAL_INSTALL)
    assert "set one_adopt: true to adopt the existing zone" in finding.sentence


@pytest.mark.parametrize(
    ("changes", "variable", "phrase"),
    [
        (
            {"oneadmin_password_fits": False},
            "one_oneadmin_password",
            "uses a different password, stored in /var/lib/one/.one/one_auth",
        ),
        ({"db_password_fits": False}, "one_db_password", "store that password in the vault"),
        ({"database": {"DB_NAME": "opennebula", "USER": "one"}}, "one_db_user", "set it to one"),
        (
            {"database": {"DB_NAME": "opennebula", "SERVER": "10.0.0.9"}},
            "MariaDB",
            "requires a local MariaDB on each front-end",
        ),
        ({"servers": [{"name": "first", "endpoint": "http://FE1:2633/RPC2"}]}, "inventory", "rename it to first"),
        (
            {"servers": [{"name": "frontend1", "endpoint": "http://192.0.2.11:2633/RPC2"}]},
            "inventory",
            "rename it to frontend1 in the inventory",
        ),
    ],
)
def test_inventory_must_match_the_adopted_zone(changes: dict[str, Any], variable: str, phrase: str) -> None:
    (finding,) = check_front_end(
        ADOPT, **{**MANUAL_INSTALL, **{f"opennebula__{name}": value for name, value in changes.items()}}
    )
    assert finding.variable == variable
    assert phrase in finding.sentence


def test_database_name_of_an_adopted_zone_must_be_declared() -> None:
    named = {"database__names": ["one"], "database__populated": False, "opennebula__database": {"DB_NAME": "one"}}
    (finding,) = check_front_end(ADOPT, **{**MANUAL_INSTALL, **named}, opennebula__populated=True)
    assert (finding.variable, finding.fix) == ("one_db_name", "set it to one")


def test_new_host_beside_an_adopted_zone_passes() -> None:
    assert check_front_end(ADOPT) == []


def test_host_left_by_an_interrupted_first_run_passes() -> None:
    """The packages are installed, with their generated password, but there is no zone yet."""
    interrupted: dict[str, Any] = {
        "database__names": ["opennebula"],
        "database__ours": True,
        "opennebula__version": "6.10.5-1",
        "opennebula__oneadmin_password_fits": False,
        "opennebula__db_password_fits": None,
    }
    assert check_front_end(**interrupted) == []


@pytest.mark.parametrize(
    ("changes", "variable", "phrase"),
    [
        ({"system": "centos", "release": "9"}, "system", "not packaged"),
        ({"release": "10"}, "system", "not packaged"),
        ({"release": "13"}, "system", "install debian 12"),
        ({"release": "11"}, "system", "has not been tested"),
        ({"system": "ubuntu", "release": "24.04"}, "system", "has not been tested"),
        ({"system": "ubuntu", "release": "20.04"}, "system", "not packaged"),
        ({"python": [3, 10], "deployed": True}, "python", "require Python 3.11"),
        ({"init": ""}, "init", "services require systemd"),
        ({"memory_mb": 500}, "memory", "require at least 900 MiB"),
        ({"free_mb": {"/var/lib": 10, "/var/log": 9000}}, "free space in /var/lib", "520 MiB"),
        ({"free_mb": {"/var/lib": 10, "/var/log": 10}}, "free space in /var/lib, /var/log", "770 MiB"),
        ({"addresses": ["127.0.0.1", "10.0.0.1"]}, "one_address", "no interface"),
        ({"database__names": ["shop", "opennebula"]}, "MariaDB", "another application"),
        ({"opennebula__sqlite": True}, "OpenNebula", "did not create it"),
        ({"database__names": ["opennebula"], "database__populated": True}, "OpenNebula", "did not create it"),
        ({"opennebula__version": "6.10.10-1"}, "OpenNebula", "is set to 6.10.5"),
        ({"opennebula__version": "6.8.3-1"}, "OpenNebula", "is set to 6.10.5"),
        ({"opennebula__version": "6.10.5-1+standin1"}, "OpenNebula", "test double"),
        ({"source_is_standin": True}, "one_source", "test double"),
        (
            {
                "database__populated": True,
                "database__ours": True,
                "opennebula__ours": True,
                "opennebula__oneadmin_password_fits": False,
            },
            "one_oneadmin_password",
            "this run does not change",
        ),
        (
            {
                "database__populated": True,
                "database__ours": True,
                "opennebula__ours": True,
                "opennebula__db_password_fits": False,
            },
            "one_db_password",
            "this run does not change",
        ),
    ],
)
def test_preflight_rejects_an_unsuitable_front_end(changes: dict[str, Any], variable: str, phrase: str) -> None:
    found = check_front_end(**changes)
    assert [(finding.host, finding.variable) for finding in found] == [("fe1", variable)], [f.sentence for f in found]
    assert phrase in found[0].sentence


def test_untested_operating_system_is_only_a_warning_on_a_deployed_host() -> None:
    found = {
        name: host_facts(1, system="ubuntu", release="24.04", deployed=True) if name != "fe2" else host_facts(2)
        for name in ("fe1", "fe2", "lb1")
    }
    settings = replace(SETTINGS, addresses={})
    assert check_hosts(found, settings) == []
    advice, _mixed = collect_host_warnings(found, settings)
    assert advice.startswith("fe1, lb1: the system is ubuntu 24.04, and this collection has not been tested on it")


def test_opennebula_test_double_is_accepted_if_explicitly_allowed() -> None:
    lab = replace(SETTINGS, allow_standin=True, source="/srv/one-repo")
    assert check_front_end(lab, opennebula__version="6.10.5-1+standin1", source_is_standin=True) == []


def test_version_declared_as_a_series_accepts_any_of_its_releases() -> None:
    assert check_front_end(replace(SETTINGS, version="6.10"), opennebula__version="6.10.4-1") == []
    assert (
        check_front_end(replace(SETTINGS, version="6.1"), opennebula__version="6.10.4-1")[-1].variable == "OpenNebula"
    )


def test_upgrade_within_a_release_series_passes_preflight() -> None:
    assert check_front_end(opennebula__version="6.10.4-1") == []
    assert check_front_end(replace(SETTINGS, version="6.10.10"), opennebula__version="6.10.9-1") == []


def test_other_database_on_a_deployed_host_is_ignored() -> None:
    assert check_front_end(database__names=["opennebula", "notes"], database__ours=True) == []


def test_facts_that_could_not_be_gathered_are_not_errors() -> None:
    assert check_front_end(memory_mb=None, addresses=None, free_mb={}) == []


def test_deployed_host_needs_less_free_space() -> None:
    free_space = {"free_mb": {"/var/lib": 400}}
    assert [finding.variable for finding in check_front_end(**free_space)] == ["free space in /var/lib"]
    assert check_front_end(deployed=True, **free_space) == []


def test_memory_and_disk_limits_are_configurable() -> None:
    found = {"fe1": host_facts(1)}
    assert [finding.variable for finding in check_hosts(found, SETTINGS, Limits(memory_mb={"system": 5000}))] == [
        "memory"
    ]
    assert check_hosts(found, SETTINGS, Limits(disk_mb={"frontends": 90000}))[0].value == "20000 MiB"


def check_offsets(**offsets: float) -> list[Finding]:
    found = {}
    for name, offset in offsets.items():
        facts = copy.deepcopy(host_facts(1))
        facts["epoch"] += offset
        found[name] = facts
    findings: list[Finding] = check_clocks(found, 2.0)
    return findings


def test_clock_skew_within_tolerance_passes() -> None:
    assert check_offsets(fe1=0, fe2=0.9, fe3=-0.9) == []


def test_host_with_the_skewed_clock_is_named() -> None:
    (ahead,) = check_offsets(fe1=60, fe2=0, fe3=0.1)
    assert ahead.host == "fe1"
    assert "58.9 s or more ahead of fe3" in ahead.problem
    (behind,) = check_offsets(fe1=0, fe2=-60, fe3=0)
    assert behind.host == "fe2" and "behind" in behind.problem


@pytest.mark.parametrize(
    ("settable", "servers", "errors"),
    [(True, None, []), (True, ["old"], []), (True, ["ntp"], ["clock"]), (False, None, ["clock"])],
)
def test_clock_skew_passes_only_if_site_is_about_to_configure_chrony(settable, servers, errors) -> None:
    found = {f"fe{n}": {**host_facts(n), "clock": {"settable": settable, "servers": servers}} for n in (1, 2, 3)}
    found["fe1"]["epoch"] += 60
    assert [one.variable for one in check_hosts(found, Settings("6.10.5", ntp_servers=["ntp"]))] == errors


@pytest.mark.parametrize("behind", [["fe1"], ["fe1", "fe2"]])
def test_clock_that_is_hours_behind_must_be_set_before_apt_runs(behind) -> None:
    found = {f"fe{n}": {**host_facts(n), "clock": {"settable": True, "servers": None}} for n in (1, 2, 3)}
    for name in behind:
        found[name]["epoch"] -= 7200
    (finding,) = check_hosts(found, Settings("6.10.5", ntp_servers=["ntp"]))
    assert finding.fix.startswith("run `date -u -s")


def test_slow_response_is_not_clock_skew() -> None:
    slow = host_facts(1)
    slow["controller"] = {"before": 900.0, "after": 1100.0}
    slow["epoch"] = 1050.0
    assert check_clocks({"fe1": slow, "fe2": host_facts(2)}, 2.0) == []


def test_wrong_controller_clock_is_not_clock_skew() -> None:
    assert check_offsets(fe1=5000, fe2=5000.3, fe3=5000.1) == []


# -- hosts of all roles ------------------------------------------------------------------------------------------------

CLOUD = Settings(
    version="6.10.5",
    floating="192.0.2.100",
    share="storage:/one",
    parts={"fe1": ["frontends"], "lb1": ["balancers"], "lb2": ["balancers"], "cache1": ["caches"], "node1": ["nodes"]},
)


def check_cloud_hosts(settings: Settings = CLOUD, **changed: dict[str, Any]) -> list[Finding]:
    found = {name: host_facts(n, **changed.get(name, {})) for n, name in enumerate(settings.parts)}
    findings: list[Finding] = check_hosts(found, settings)
    return findings


def test_fresh_hosts_of_all_roles_pass() -> None:
    assert check_cloud_hosts() == []


def test_unreachable_hosts_are_reported_with_all_other_errors() -> None:
    unreachable = {"unreachable": "No route to host"}
    found = {"fe1": unreachable, "lb1": host_facts(1), "node1": unreachable, "lb2": host_facts(2, init="")}
    findings = check_hosts(found, CLOUD)
    assert [(finding.host, finding.variable) for finding in findings] == [
        ("fe1", "ssh"),
        ("node1", "ssh"),
        ("lb2", "init"),
    ]
    assert "No route to host" in findings[0].problem and "--limit" not in findings[0].fix
    assert "--limit '!node1'" in findings[1].fix
    (failed,) = check_hosts({"node1": {"failed": "Missing sudo password"}, "lb1": host_facts(1)}, CLOUD)
    assert failed.host == "node1" and "Missing sudo password" in failed.problem and "--limit '!node1'" in failed.fix


@pytest.mark.parametrize(
    ("parts", "memory", "accepted"),
    [
        (["caches"], 250, True),
        (["balancers"], 200, True),
        (["frontends"], 250, False),
        (["frontends", "one_web_hosts", "balancers", "caches"], 1349, False),
        (["frontends", "one_web_hosts", "balancers", "caches"], 1350, True),
    ],
)
def test_memory_requirement_is_the_sum_over_roles(parts: list[str], memory: int, accepted: bool) -> None:
    settings = replace(SETTINGS, parts={"fe1": parts})
    found = check_hosts({"fe1": host_facts(1, memory_mb=memory)}, settings)
    assert [finding.variable for finding in found] == ([] if accepted else ["memory"])


def test_unsupported_system_message_depends_on_the_role() -> None:
    assert [finding.problem for finding in check_cloud_hosts(cache1={"release": "13"})] == [
        "this collection has not been tested on it"
    ]
    assert [finding.problem for finding in check_cloud_hosts(node1={"release": "13"})] == [
        "OpenNebula 6.10 is not packaged for it"
    ]


def test_another_applications_database_is_an_error_only_on_front_ends() -> None:
    shop = {"database__names": ["shop"]}
    assert check_cloud_hosts(cache1=shop) == []
    assert [finding.host for finding in check_cloud_hosts(fe1=shop)] == ["fe1"]


def test_node_with_another_opennebula_release_series_is_rejected() -> None:
    (finding,) = check_cloud_hosts(node1={"opennebula__version": "6.8.0-1"})
    assert (finding.host, finding.variable) == ("node1", "OpenNebula")


MAC = "52:54:00:aa:bb:cc"


def test_vip_held_by_an_outside_host_is_rejected() -> None:
    (finding,) = check_cloud_hosts(lb1={"floating_answers": [MAC]}, lb2={"floating_answers": [MAC]})
    assert finding.variable == "one_virtual_ip" and finding.host is None
    assert MAC in finding.problem and "192.0.2.100" in finding.value


def test_vip_held_by_a_balancer_or_unused_passes() -> None:
    held = {"addresses": ["192.0.2.100"], "hardware": [MAC]}
    assert check_cloud_hosts(lb1=held, lb2={"floating_answers": [MAC]}) == []
    assert check_cloud_hosts(lb1={"floating_answers": []}, lb2={"floating_answers": None}) == []


def test_vip_on_a_non_balancer_is_rejected() -> None:
    (finding,) = check_cloud_hosts(
        cache1={"addresses": ["192.0.2.100"], "hardware": [MAC]}, lb1={"floating_answers": [MAC]}
    )
    assert finding.host == "cache1" and "not a load balancer" in finding.problem


def test_vip_in_use_passes_if_a_balancer_was_not_probed() -> None:
    probed = {"lb1": host_facts(1, floating_answers=[MAC])}
    assert check_hosts(probed, CLOUD) == []
    assert [f.variable for f in check_hosts({**probed, "lb2": {"unreachable": "x"}}, CLOUD)] == ["ssh"]


@pytest.mark.parametrize(
    ("storage", "phrase"),
    [
        ({"mounted": True, "writable": False}, "9869"),
        ({"mounted": True, "writable": None}, "unresponsive"),
        ({"mounted": True, "writable": True}, ""),
        ({"mounted": False, "writable": None}, ""),
        (None, ""),
    ],
)
def test_mounted_shared_storage_must_be_writable(storage: Any, phrase: str) -> None:
    found = check_cloud_hosts(node1={"share": storage})
    assert [(finding.host, finding.variable) for finding in found] == (
        [("node1", "one_datastore_source")] if phrase else []
    )
    assert not phrase or phrase in found[0].problem
    assert check_cloud_hosts(replace(CLOUD, share="", images_without_share=True), node1={"share": storage}) == []


@pytest.mark.parametrize(("writable", "errors", "warnings"), [(None, 0, 1), (False, 1, 0), (True, 0, 0)])
def test_unresponsive_cephfs_does_not_block_the_repair_of_ceph(writable, errors, warnings):
    settings, facts = replace(CLOUD, share="CephFS"), {"share": {"mounted": True, "writable": writable}}
    assert len(check_cloud_hosts(settings, node1=facts)) == errors
    found = collect_host_warnings({"node1": host_facts(4, **facts)}, settings)
    assert sum(text.startswith("node1: CephFS is unresponsive") for text in found) == warnings


@pytest.mark.parametrize(
    ("options", "refused"), [("vers=3", True), ("rw,nfsvers=3,hard", True), ("vers=4.2", False), ("vers=3.0x", False)]
)
def test_new_cloud_rejects_nfs_3(options: str, refused: bool) -> None:
    assert ["one_datastore_options"] * refused == [
        finding.variable for finding in check_cloud_hosts(replace(CLOUD, share="s:/one", share_options=options))
    ]


def test_new_cloud_without_shared_storage_requires_opt_in() -> None:
    no_storage = replace(CLOUD, share="")
    (finding,) = check_cloud_hosts(no_storage)
    assert finding.variable == "one_datastore_source"
    assert "set it to storage" in finding.fix and "one_allow_local_images: true" in finding.fix
    assert check_cloud_hosts(replace(no_storage, images_without_share=True)) == []
    without_nodes = {name: [part for part in parts if part != "nodes"] for name, parts in CLOUD.parts.items()}
    assert check_cloud_hosts(replace(no_storage, parts=without_nodes)) == [], "a cloud without nodes uses no images"


def test_deployed_cloud_without_shared_storage_passes() -> None:
    deployed = {"database": {"populated": True, "ours": True}, "opennebula": {"ours": True}}
    assert check_cloud_hosts(replace(CLOUD, share=""), fe1=deployed) == []


def test_other_firewall_is_an_error_on_new_hosts_and_a_warning_on_deployed_ones() -> None:
    closed = [
        {"name": "ufw", "family": "ip", "table": "filter", "entry": "INPUT", "policy": "drop", "chains": {"INPUT": []}}
    ]
    (finding,) = check_front_end(firewalls=closed)
    assert (finding.host, finding.variable, finding.value) == ("fe1", "firewall", "ufw")
    assert check_front_end(firewalls=closed, deployed=True) == []
    found = {"fe1": host_facts(1, firewalls=closed, deployed=True), "fe2": host_facts(2)}
    assert collect_host_warnings(found, SETTINGS) == [finding.sentence]


def test_front_ends_with_different_operating_systems_are_reported_by_name() -> None:
    found = {"fe1": host_facts(1), "fe2": host_facts(2, release="13"), "lb1": host_facts(3, release="13")}
    (message,) = collect_host_warnings(found, SETTINGS)
    assert "fe1: debian 12; fe2: debian 13" in message
    assert collect_host_warnings({**found, "fe2": host_facts(2)}, SETTINGS) == []


def test_changed_front_end_addresses_get_a_warning_to_run_the_site_playbook() -> None:
    def advice(*old: str) -> list[str]:
        servers = [
            {"name": f"fe{number}", "endpoint": f"http://{address}:2633/RPC2"} for number, address in enumerate(old, 1)
        ]
        found = {f"fe{number}": host_facts(number, opennebula__servers=servers, deployed=True) for number in (1, 2)}
        findings: list[str] = collect_host_warnings(found, SETTINGS)
        return findings

    (message,) = advice("198.51.100.11", "198.51.100.12")
    assert "fe1 at http://198.51.100.11:2633/RPC2 (now http://192.0.2.11:2633/RPC2), fe2 at" in message
    assert "Run nebula.ha.site" in message
    assert advice("192.0.2.11", "192.0.2.12") == []


@pytest.mark.parametrize("deployed", [False, True])
def test_ubuntu_24_04_is_accepted_with_one_warning(deployed):
    found = {
        f"fe{number}": host_facts(number, system="ubuntu", release="24.04", deployed=deployed) for number in (1, 2)
    }
    settings = replace(SETTINGS, version="7.4.0")
    assert check_hosts(found, settings) == []
    (warning,) = collect_host_warnings(found, settings)
    assert "ubuntu 24.04 on fe1, fe2 is untested" in warning


@pytest.mark.parametrize("release", ["22.04", "26.04"])
def test_other_ubuntu_releases_are_refused_with_the_alternatives(release):
    (finding,) = check_front_end(replace(SETTINGS, version="7.4.0"), system="ubuntu", release=release)
    assert finding.fix == "install debian 12/13, or ubuntu 24.04 (untested)"


def test_nodes_with_different_operating_systems_get_a_warning():
    settings = Settings(version="7.4.0", parts={"node1": ["nodes"], "node2": ["nodes"]})
    assert collect_host_warnings({"node1": host_facts(1), "node2": host_facts(2)}, settings) == []
    (warning,) = collect_host_warnings({"node1": host_facts(1), "node2": host_facts(2, release="13")}, settings)
    assert "node1: debian 12; node2: debian 13" in warning


@pytest.mark.parametrize(
    ("version", "address", "warned"),
    [
        ("6.10.5", "192.0.2.21", True),
        ("6.10.5", "172.32.0.21", True),
        ("6.10.5", "172.31.9.21", False),
        ("6.10.5", "192.168.7.21", False),
        ("7.4.0", "192.0.2.21", False),
        ("", "192.0.2.21", False),
    ],
)
def test_public_balancer_address_is_a_warning_only_with_ruby_sunstone(version: str, address: str, warned: bool) -> None:
    settings = Settings(version=version, addresses={"lb1": address}, parts={"lb1": ["balancers", "one_web_hosts"]})
    assert ["not from lb1" in text for text in collect_host_warnings({}, settings)] == [True] * warned


@pytest.mark.parametrize(
    ("version", "debian", "refused"),
    [("7.4.0", "12", []), ("7.4.0", "13", []), ("6.10.5", "13", ["system"]), ("7.4.0", "11", ["system"])],
)
def test_new_front_end_needs_a_debian_release_tested_with_its_opennebula_series(
    version: str, debian: str, refused: list[str]
) -> None:
    settings = replace(SETTINGS, version=version)
    assert [finding.variable for finding in check_front_end(settings, release=debian)] == refused
