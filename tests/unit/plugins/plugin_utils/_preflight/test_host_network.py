# SPDX-License-Identifier: Apache-2.0
"""Preflight's checks of the declared host network and of the dedicated networks."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.packet_filter import foreign_filters
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight import host_network
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import Unrenderable
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import check_inventory
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.other_firewall import check_firewalls
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.resources import check_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from .inventories import VALID
from .test_other_firewall import NETWORK, PARTS, UFW

GROUPS = {"frontends": ["a", "b", "c"], "nodes": ["a", "b"]}
STORAGE = {"one_storage_subnet": "10.0.0.0/24"}


def check(shared: dict[str, Any], first: dict[str, Any]) -> list[str]:
    hosts = {name: {**VALID, **shared, "one_address": f"192.0.2.{n}"} for n, name in enumerate("abc", 11)}
    hosts["a"].update(first)
    return [finding.sentence for finding in check_inventory(GROUPS, hosts)]


def test_network_settings_may_differ_by_host() -> None:
    own = {"one_bridge": "br1", "one_interfaces": {"eno2": {"networks": "storage"}}, "one_storage_address": "10.0.0.5"}
    assert check({**STORAGE, "one_bridge": "br0"}, own) == []


@pytest.mark.parametrize(
    ("shared", "first", "message"),
    [
        ({"one_bridge": read("one_bridge", "bridge-for-all-vms")}, {}, "a, b, c: one_bridge is 'bridge-for-all-vms'"),
        ({"one_bridge": read("one_bridge", True)}, {}, "it is not a string"),
        ({"one_interfaces": {"eno1.5000": {}}}, {}, "a, b, c: one_interfaces: id of eno1.5000 is '5000'"),
        ({}, {"one_interfaces": Unrenderable("x is undefined")}, "a: one_interfaces: it cannot be rendered"),
        ({}, {"one_interfaces": {"eno2": {"networks": "storage"}}}, "set one_storage_subnet"),
        ({"one_interfaces": {"eno2": {"addresses": "10.0.0.1/24"}}}, {}, "would all get 10.0.0.1/24"),
        ({"one_storage_subnet": "10.0.0.1/24"}, {}, "it is not an IPv4 network"),
        ({"one_migration_subnet": "192.0.2.0/25"}, {}, "it overlaps one_subnet"),
        ({}, {"one_storage_address": "10.0.0.5"}, "it is not set, but one_storage_address is set for a"),
        (STORAGE, {"one_storage_address": "10.0.0.5/24"}, "without a prefix length"),
        (STORAGE, {"one_storage_address": "10.0.0.255"}, "not a host address of 10.0.0.0/24"),
        (STORAGE, {"one_storage_address": "10.0.0.12"}, "b: one_storage_address: it is not set"),
        (STORAGE, {"one_storage_address": Unrenderable("x")}, "a: one_storage_address: it cannot be rendered"),
    ],
)
def test_invalid_network_setting_is_reported_once(shared: dict[str, Any], first: dict[str, Any], message: str) -> None:
    (error,) = check(shared, first)
    assert message in error


def test_nic_is_accepted_as_phydev_if_its_address_is_planned_to_move_to_the_bridge() -> None:
    network = read("one_networks", {"lan": {"VN_MAD": "bridge", "PHYDEV": "eth0", "BRIDGE": "br0"}})
    found = {"a": {"interfaces": {"eth0": {"addresses": ["192.0.2.11"]}}}}
    planned = {"eth0": {"addresses": [], "master": "br0"}, "br0": {"addresses": ["192.0.2.11"]}}
    future = host_network.foresee(found, {"a": {"problems": [], "interfaces": planned}})
    counts = [len(check_networks(network, facts, {"a": "192.0.2.11"}, {"a": ["nodes"]})) for facts in (found, future)]
    assert counts == [1, 0]


def test_host_that_uses_a_dedicated_network_must_have_an_address_on_it() -> None:
    found: Any = {name: {"interfaces": {"eth0": {"addresses": []}}} for name in ("lacks", "gets", "cache")}
    plans: Any = {"gets": {"problems": [], "interfaces": {"eth1": {"addresses": ["10.0.0.2"]}}}, "lacks": {}}
    addresses = {"migration": {"lacks": "10.0.0.1", "gets": "10.0.0.2", "cache": "10.0.0.3"}}
    parts = {"lacks": ["nodes"], "gets": ["nodes"], "cache": ["caches"]}
    (finding,) = host_network.check_dedicated_addresses(host_network.foresee(found, plans), addresses, parts)
    assert finding.sentence.startswith("lacks: one_migration_address is '10.0.0.1': no interface has this address")


def test_network_plan_errors_name_their_host() -> None:
    plans: Any = {"a": {"problems": [{"variable": "one_bridge", "problem": "p", "fix": "f"}]}, "b": {"skipped": True}}
    assert [finding.sentence for finding in host_network.check_plans(plans)] == ["a: one_bridge: p; f."]


def test_the_advice_for_another_firewall_covers_the_dedicated_subnets() -> None:
    addresses = {name: f"10.0.1.{number}" for number, name in enumerate(PARTS, 11)}
    network = replace(NETWORK, subnets={"migration": "10.0.1.0/24"}, dedicated={"migration": addresses})
    node, frontend = (
        check_firewalls(name, foreign_filters([UFW, ""], ""), network)[0].fix for name in ("node1", "fe2")
    )
    assert "sudo ufw allow from 192.0.2.0/24 && sudo ufw allow from 10.0.1.0/24" in node
    assert "10.0.1.0/24" not in frontend


def test_only_a_leased_one_address_is_warned_about() -> None:
    found = {"a": {"leased": ["192.0.2.11"]}, "b": {"leased": ["10.0.0.2"]}, "c": {"unreachable": "timeout"}}
    (warning,) = host_network.warn_about_leases(found, {"a": "192.0.2.11", "b": "192.0.2.12", "c": "192.0.2.13"})
    assert "addresses of a (192.0.2.11). Reserve them" in warning
    assert host_network.warn_about_leases(found, {"b": "192.0.2.12"}) == []
