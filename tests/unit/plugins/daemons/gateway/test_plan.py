# SPDX-License-Identifier: Apache-2.0
"""From oned's pools to gateways and the leader's calls."""

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.gateway import zone
from ansible_collections.nebula.ha.plugins.daemons.gateway.plan import build_plan
from ansible_collections.nebula.ha.plugins.daemons.gateway.pools import parse_leases
from ansible_collections.nebula.ha.plugins.daemons.gateway.render import render_dns
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import Hosts, parse_networks
from ansible_collections.nebula.ha.plugins.module_utils._resources.template_syntax import parse_template
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.gateway.zone import (
    COMPLETE,
    build_lan,
    build_private,
    build_range,
    build_reservation,
    build_vm,
    to_pool,
)

LAN, TEAM, RESERVED = build_lan({5: 7}), build_private(1, {0: 7}), build_reservation(1)
PRIVATE, PUBLIC = "10.0.0.10", "198.18.1.5"
TEXT = st.text('aZ019.-/ \n#=,;"\\<é²', max_size=70) | st.ip_addresses().map(str) | st.integers().map(str)


def plan(*documents, vms=(), hosts=None):
    networks = parse_networks(to_pool("VNET", list(documents)))
    return build_plan(networks, list(parse_leases(to_pool("VM", list(vms)), networks)), ["lan"], hosts or Hosts())


def list_calls(found):
    return [(method, arguments[0]) for method, arguments in found.calls]


def test_one_key_leads_to_an_address_and_the_guests_settings_and_then_to_no_further_call():
    assert list_calls(plan(LAN, TEAM)) == [("one.vn.reserve", 0), ("one.vn.update", 1)]
    ((_method, (_id, text, _merge)),) = plan(LAN, TEAM, RESERVED).calls
    added = {key: value for key, (value,) in parse_template(text).items()}
    assert added.items() >= {"GATEWAY": "10.0.0.1", "DNS": "10.0.0.1", "GUEST_MTU": "1450"}.items()
    assert not plan(LAN, build_private(1, {}, **{**added, "DNS": "192.0.2.53"}), RESERVED).calls


def test_address_is_released_with_the_network_but_not_for_a_typing_error():
    assert list_calls(plan(LAN, RESERVED)) == [("one.vn.delete", 1001)]
    assert list_calls(plan(LAN, build_private(1, {}, UPLINK="lam"), RESERVED)) == [("one.vn.update", 1)]
    assert not plan(LAN, {**RESERVED, "UID": 5}).calls


@pytest.mark.parametrize(
    ("networks", "phrase"),
    [
        ([build_lan({0: 3}, size=1), TEAM], "lan has no free address"),
        ([{**LAN, "UID": 5}, TEAM], "not a network in one_gateway_uplinks"),
        ([LAN, TEAM, build_private(2, {}, UPLINK="team1")], "not a network in one_gateway_uplinks; use lan"),
        ([LAN, {**TEAM, "PHYDEV": "enp129s0f1np1x"}], "not a valid interface name"),
        ([LAN, {**TEAM, "AR_POOL": build_range("198.18.9.9", 5, {})}], "overlaps"),
        ([LAN, {**TEAM, "PHYDEV": "eth1", "BRIDGE": "br0"}], "remove BRIDGE"),
    ],
)
def test_operator_and_owner_learn_why_a_network_has_no_gateway(networks, phrase):
    found = plan(*networks)
    assert phrase in found.rejected[0]
    assert phrase in found.calls[-1][1][1]


@pytest.mark.parametrize(("public_vm", "private_vm", "expected"), [(7, 7, {PUBLIC: PRIVATE}), (8, 7, {}), (7, 8, {})])
def test_public_address_needs_both_leases(public_vm, private_vm, expected):
    networks = build_lan({5: public_vm}), build_private(1, {0: private_vm}), RESERVED
    assert plan(*networks, vms=[build_vm(7, "web", 1, PRIVATE, PUBLIC)]).gateways[0].public == expected


def test_reservation_uses_the_gateway_of_its_parent():
    own = {**TEAM, "ID": 9, "PARENT_NETWORK_ID": 1}
    found = plan(LAN, build_private(1, {}), RESERVED, own, vms=[build_vm(7, "Web 1", 9, PRIVATE, PUBLIC)])
    assert [(one.public, one.names) for one in found.gateways] == [({PUBLIC: PRIVATE}, {PRIVATE: "web-1"})]


@settings(max_examples=60)
@given(
    st.sampled_from(
        ["GATEWAY", "NETWORK_MASK", "MTU", "VXLAN_MC", "UPLINK", "DNS", "GUEST_MTU", "ROUTES", "SEARCH_DOMAIN"]
    ),
    TEXT,
)
def test_no_text_of_a_user_affects_another_network_or_leaves_its_line(key, text):
    other = build_private(2, {}, **{key: text})
    gateway = plan(LAN, TEAM, RESERVED, other, build_reservation(2), vms=[build_vm(7, text, 1, PRIVATE)]).gateways[0]
    assert gateway.id == 1
    assert re.fullmatch(r"(10\.0\.0\.10 ([a-z0-9-]{1,63})\.vm\.internal \2\n)?", render_dns(gateway, Path())["hosts"])


def list_written(found, method="one.vn.update"):
    texts = (arguments[1] for name, arguments in found.calls if name == method)
    return [{key: value for key, (value,) in parse_template(text).items()} for text in texts]


def test_each_gateway_reserves_an_address_that_no_host_router_or_vm_has():
    lan = {**LAN, "AR_POOL": build_range("198.18.0.0", 9, {3: 7})}
    found = plan(lan, TEAM, build_private(2, {}), hosts=Hosts({"198.18.0.2": "one1"}))
    assert [one["IP"] for one in list_written(found, "one.vn.reserve")] == ["198.18.0.4", "198.18.0.5"]


@pytest.mark.parametrize("address", ["198.18.0.1", "198.18.0.2"])
def test_reserved_address_of_a_router_or_host_is_given_back(address):
    found = plan(LAN, TEAM, {**RESERVED, "AR_POOL": build_range(address, 1, {})}, hosts=Hosts({"198.18.0.2": "one1"}))
    assert (found.gateways, list_calls(found)[0]) == ([], ("one.vn.delete", 1001))
    assert found.reports[1].startswith("No gateway")


def test_address_of_a_host_is_not_published():
    team, vm = build_private(1, {0: 7}, **COMPLETE), build_vm(7, "web", 1, PRIVATE, PUBLIC)
    found = plan(LAN, team, RESERVED, vms=[vm], hosts=Hosts({PUBLIC: "one1"}))
    assert not found.gateways[0].public
    assert f"{PUBLIC} belongs to a host" in found.reports[1]


def test_gateway_in_a_vlan_takes_no_address_of_a_host():
    hosts = Hosts({"10.0.0.1": "one1"})
    assert "a host's address" in plan(LAN, {**TEAM, "VN_MAD": "802.1Q"}, RESERVED, hosts=hosts).rejected[0]
    assert plan(LAN, TEAM, RESERVED, hosts=hosts).gateways


@pytest.mark.parametrize(
    ("below", "mtu", "guest"), [(1400, "", "1350"), (1500, "1500", "1450"), (9000, "8000", "8000")]
)
def test_guests_get_an_mtu_that_the_tunnel_carries(below, mtu, guest):
    hosts = Hosts({}, {"one1": {"br0": {"addresses": [], "mtu": below}}})
    assert list_written(plan(LAN, build_private(1, {}, MTU=mtu), RESERVED, hosts=hosts))[0]["GUEST_MTU"] == guest


@pytest.mark.parametrize(("own", "expected"), [({}, "10.0.0.254"), ({"DNS": PRIVATE}, None)])
def test_only_the_services_own_dns_follows_the_gateway(own, expected):
    moved = {**list_written(plan(LAN, TEAM, RESERVED))[0], "GATEWAY": "10.0.0.254", **own}
    assert list_written(plan(LAN, build_private(1, {}, **moved), RESERVED))[0].get("DNS") == expected


@pytest.mark.parametrize(
    ("uplink", "own", "phrase"),
    [
        ({"DNS": ""}, {}, "lan has no DNS"),
        ({"GATEWAY": ""}, {}, "lan has no GATEWAY"),
        ({}, {"GATEWAY": "10.0.0.254"}, "set DNS to 10.0.0.254"),
        ({}, {"IP_LINK_CONF": "dstport=4789"}, "port 4789"),
    ],
)
def test_gateway_keeps_running_and_its_status_names_the_flaw(uplink, own, phrase):
    lan = {**LAN, "TEMPLATE": LAN["TEMPLATE"] | uplink}
    found = plan(lan, build_private(1, {}, **COMPLETE | own), RESERVED)
    assert found.gateways
    assert re.fullmatch(f"NAT to 198.18.2.1. Warning: .*{phrase}.*", found.reports[1])


def test_nat_is_not_reported_before_the_guests_settings_are_written():
    assert not plan(LAN, TEAM, RESERVED).reports


def test_status_names_no_other_tenants_network():
    status = plan(LAN, build_private(1, {}, **COMPLETE), RESERVED, {**build_private(2, {}), "VLAN_ID": 1}).reports[1]
    assert "with another network" in status
    assert "team2" not in status


def test_status_is_bounded():
    servers = " ".join(f"10.0.0.{one}" for one in range(150, 250))
    assert len(plan(LAN, build_private(1, {}, **COMPLETE | {"DNS": servers}), RESERVED).reports[1]) == 1000
    status = list_written(plan(LAN, build_private(1, {}, UPLINK=servers)))[0]
    assert len(status["UPLINK_STATUS"]) == 1000
    assert not plan(LAN, build_private(1, {}, UPLINK=servers, **status)).calls


@pytest.mark.parametrize(("address", "named"), [("10.0.0.1", False), ("10.0.0.254", True)])
def test_status_names_the_vms_that_a_moved_gateway_leaves_behind(monkeypatch, address, named):
    vm, team = build_vm(7, "web", 1, PRIVATE), build_private(1, {0: 7}, **COMPLETE | {"GATEWAY": address})
    vm["TEMPLATE"]["NIC"]["GATEWAY"] = "10.0.0.1"
    client = SimpleNamespace(
        pool=lambda *_: to_pool("VNET", [LAN, team, RESERVED]), call=lambda *_: to_pool("VM", [vm])
    )
    monkeypatch.setattr(zone, "read_hosts", lambda _addresses: Hosts())
    monkeypatch.setattr(zone.Zone, "_find_leader", lambda _self: (client, 1))
    found = zone.Zone(SimpleNamespace(endpoints=[""], uplinks=["lan"], addresses=[])).poll()
    assert ("have their own: 7;" in found.reports[1]) == named
