# SPDX-License-Identifier: Apache-2.0
"""Preflight's checks of networks that ask for a gateway."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.gateways import check_gateways, check_vrrp_ids
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import build_cloud
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.resources import check_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import options

LAN = {"VN_MAD": "fw", "BRIDGE": "br0", "AR": {"TYPE": "IP4", "IP": "192.0.2.100", "SIZE": 1}}
RANGE = {"TYPE": "IP4", "IP": "10.0.0.10", "SIZE": 100}
TEAM = {"VN_MAD": "vxlan", "PHYDEV": "br0", "VLAN_ID": 5, "UPLINK": "lan", "AR": RANGE}


def list_errors(**networks):
    typed = {"one_networks": {"lan": LAN, **networks}, "one_gateway_uplinks": "lan"}
    values = {name: read(name, value) for name, value in typed.items()}
    return [one.sentence for one in check_gateways(build_cloud({"frontends": ["a"]}, {"a": values})[0])]


@pytest.mark.parametrize("network", [TEAM, {"uplink": "lan"}, {**TEAM, "GATEWAY": "10.0.0.110"}])
def test_valid_or_partial_declaration_passes(network):
    assert not list_errors(team=network)


@pytest.mark.parametrize(
    ("change", "phrase"),
    [
        ({"GATEWAY": "10.0.1.1"}, "GATEWAY 10.0.1.1 is outside its subnet 10.0.0.0/24"),
        ({"GATEWAY": "10.0.0.109"}, "10.0.0.10 includes GATEWAY 10.0.0.109"),
        ({"AR": {**RANGE, "SIZE": 300}}, "exceeds its subnet"),
        ({"AR": {**RANGE, "IP": "192.0.2.10"}}, "overlaps"),
        ({"VN_MAD": "fw"}, "use VN_MAD vxlan"),
        ({"UPLINK": "wan"}, "one_gateway_uplinks lacks"),
    ],
)
def test_mistake_is_named(change, phrase):
    (error,) = list_errors(team={**TEAM, **change})
    assert phrase in error


def test_uplink_needs_an_address_for_each_gateway():
    (error,) = list_errors(team=TEAM, other={**TEAM, "VLAN_ID": 6})
    assert "lan has no free address" in error


@pytest.mark.parametrize(
    ("uplinks", "first", "second", "errors"),
    [
        (["lan"], {}, {}, []),
        (["lan"], {"gateway_vrrp_id": 51}, {"gateway_vrrp_id": 51}, ["equals balancer_vrrp_id"]),
        (["lan"], {"balancer_vrrp_id": 251}, {}, ["equals balancer_vrrp_id"]),
        (["lan"], {}, {"gateway_vrrp_id": 7}, ["a has 251"]),
        ([], {"balancer_vrrp_id": 251}, {}, []),
    ],
)
def test_gateways_need_one_vrrp_id_of_their_own(uplinks, first, second, errors):
    hosts = {name: {"one_gateway_uplinks": uplinks} for name in "ab"}
    cloud = build_cloud({"frontends": ["a", "b"], "balancers": ["a"]}, hosts)[0]
    found = check_vrrp_ids(cloud, {"a": first, "b": second}, options())
    assert all(phrase in one.sentence for phrase, one in zip(errors, found, strict=True))


@pytest.mark.parametrize(("present", "missing"), [("br0 eth1", []), ("br0", ["eth1"]), ("eth1", ["br0"])])
def test_front_end_needs_the_interfaces_of_both_sides(present, missing):
    networks = read("one_networks", {"lan": LAN, "team": {**TEAM, "PHYDEV": "eth1"}, "other": {**LAN, "BRIDGE": "br9"}})
    facts = {"interfaces": {name: {"addresses": []} for name in present.split()}}
    found = check_networks(networks, {"a": facts, "b": facts}, {}, {"a": ["frontends"], "b": ["caches"]})
    assert all(f"needs the interface {name}" in one.sentence for name, one in zip(missing, found, strict=True))


@pytest.mark.parametrize(
    ("typed", "names"), [(["VM Network", 7], ["VM Network", "7"]), ("lan, a b", ["lan", "a", "b"])]
)
def test_listed_uplink_may_contain_spaces(typed, names):
    assert read("one_gateway_uplinks", typed) == names
