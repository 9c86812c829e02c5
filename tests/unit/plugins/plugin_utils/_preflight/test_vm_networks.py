# SPDX-License-Identifier: Apache-2.0
"""Declared networks against the hosts, each other and the zone's. Each piece of advice is followed."""

import re
import sys
from dataclasses import replace
from itertools import count
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_network_checks import find_flaws
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import (
    GUEST_SETTINGS,
    WIRING,
    Hosts,
    Network,
    parse_networks,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.vm_networks import check_vm_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.gateway.zone import to_pool


def span(first, size):
    return {"AR": {"TYPE": "IP4", "IP": first, "SIZE": size}}


ROOT = Path(__file__).resolve().parents[5]
LAN = {"VN_MAD": "fw", "BRIDGE": "br0", **span("192.0.2.100", 50), "GATEWAY": "192.0.2.1", "DNS": "192.0.2.1"}
TEAM = {"VN_MAD": "vxlan", "PHYDEV": "br0", "VLAN_ID": 101, **span("10.101.0.10", 200), "UPLINK": "lan"}
VLAN = {"VN_MAD": "802.1Q", "PHYDEV": "eth1", "VLAN_ID": 30, **span("10.30.0.10", 20)}
SETTINGS = Settings(floating="192.0.2.10", addresses={"a": "192.0.2.11"}, parts={"a": ["frontends", "nodes"]})
SMALL = {"MTU": 1450, "GUEST_MTU": 1450}
# The network, what is wrong with it, the message, and the advice carried out.
REFUSED = [
    ("lan", span("192.0.2.10", 200), "192.0.2.10 (the virtual IP), 192.0.2.11 (a)", span("192.0.2.12", 9)),
    ("lan", span("192.0.2.1", 254), "192.0.2.1 (GATEWAY), 192.0.2.10", span("192.0.2.2", 8)),
    ("lan", {"NETWORK_ADDRESS": "192.0.0.0/16"}, "NETWORK_MASK to 255.255.0.0", {"NETWORK_MASK": "255.255.0.0"}),
    ("lan", {"BRIDGE": None, "PHYDEV": "eth1"}, "a BRIDGE that every front-end has", {"BRIDGE": "br1"}),
    ("team", {"PHYDEV": "eth1", "BRIDGE": "br0"}, "own network of a; remove BRIDGE", {"BRIDGE": None}),
    ("team", {"PHYDEV": "enp129s0f0np0"}, "enp129s0f0np0.101 exceeds 15", {"VLAN_ID": 5}),
    ("team", {"VXLAN_MODE": "evpn"}, "without EVPN", {"VXLAN_MODE": None}),
    ("team", {"IP_LINK_CONF": "dstport=4789"}, "set dstport=8472", {"IP_LINK_CONF": "dstport=8472"}),
    ("team", {"GUEST_MTU": 1500}, "set MTU and GUEST_MTU to 1450", SMALL),
    ("other", TEAM, "with team (VLAN_ID 101), so it is not private", {"VLAN_ID": 102}),
    ("other", {**VLAN, "VLAN_ID": 101}, "with team (BRIDGE onebr.101)", {"VLAN_ID": 102}),
    ("other", {**VLAN, "VLAN_ID": 101}, "set BRIDGE to an unused name", {"BRIDGE": "other"}),
    ("other", {**VLAN, "PHYDEV": "enp129s0f0np0"}, "exceeds 15", {"PHYDEV": "bond0"}),
    ("other", {**VLAN, "MTU": 9000}, "GUEST_MTU to 1500", {"MTU": 1500, "GUEST_MTU": 1500}),
    ("other", {**LAN, **span("192.0.2.149", 5)}, "overlaps one of lan", span("192.0.2.150", 5)),
]
WARNED = [
    ("lan", {"DNS": None}, "lan has no DNS", {"DNS": "192.0.2.53"}),
    ("lan", {"GATEWAY": None}, "lan has no GATEWAY", {"GATEWAY": "192.0.2.1"}),
    ("lan", {"GATEWAY": "192.0.3.1"}, "outside the guests' subnet", {"NETWORK_MASK": 23}),
    ("lan", {"DNS": "127.0.0.53"}, "loopback", {"DNS": "192.0.2.53"}),
    ("lan", {"ROUTES": "10.0.0.0/8 192.0.2.2"}, "ROUTES has an invalid", {"ROUTES": "10.0.0.0/8 via 192.0.2.2"}),
    ("lan", span("192.0.2.100", 200), "can get 192.0.2.255", {"NETWORK_MASK": 23}),
    ("team", {"UPLINK": None, "DHCP": True}, "set MTU and GUEST_MTU to 1450", SMALL),
]


def declare(**changes):
    base = {"lan": LAN, "team": TEAM}
    merged = {name: base.get(name, {}) | changes.get(name, {}) for name in base | changes}
    return {name: {key: value for key, value in one.items() if value is not None} for name, one in merged.items()}


def store(networks):
    """Return the facts of a front-end whose zone has these networks."""
    documents = [
        {
            "ID": number,
            "NAME": name,
            "TEMPLATE": one,
            "CLUSTERS": {"ID": one.get("CLUSTER", 0)},
            "AR_POOL": {"AR": one["AR"]},
            "BRIDGE": f"onebr.{one['VLAN_ID']}" if "VLAN_ID" in one else f"onebr{number}",
            **{key: one[key] for key in WIRING if key in one},
        }
        for number, (name, one) in enumerate(networks.items())
    ]
    return {"networks": [one.summarize() for one in parse_networks(to_pool("VNET", documents)).values()]}


def check(declared, mtu=1500, restoring=False, **facts):
    links = {"br0": {"addresses": ["192.0.2.11"]}, "eth0.5": {"master": "br0"}, "eth1": {}}
    facts["interfaces"] = {name: {"addresses": [], "mtu": mtu, **link} for name, link in links.items()}
    errors, warnings = check_vm_networks(read("one_networks", declared), {"a": facts}, SETTINGS, restoring)
    return " ".join(one.sentence for one in errors), " ".join(warnings)


@pytest.mark.parametrize(("name", "wrong", "phrase"), [one[:3] for one in REFUSED])
def test_flaw_is_refused_unless_the_cloud_may_have_it(name, wrong, phrase):
    declared = declare(**{name: wrong})
    assert phrase in check(declared)[0]
    for cloud in (store(declared), {"database": {"populated": True}}, {"restoring": True}):
        errors, warnings = check(declared, **cloud)
        assert (errors, phrase in warnings) == ("", True)


@pytest.mark.parametrize(("name", "wrong", "phrase"), [one[:3] for one in WARNED])
def test_flaw_that_may_be_intended_is_a_warning(name, wrong, phrase):
    errors, warnings = check(declare(**{name: wrong}))
    assert (errors, phrase in warnings) == ("", True)


@pytest.mark.parametrize(("name", "wrong", "fix"), [(*one[:2], one[3]) for one in REFUSED + WARNED])
def test_advice_works(name, wrong, fix):
    assert check(declare(**{name: wrong | fix})) == ("", "")


def test_running_cloud_gets_no_new_flaw_and_its_undeclared_networks_count():
    assert "not private" in check({"other": TEAM}, **store(declare()))[0]
    assert "own network" in check({"team": {"BRIDGE": "br0"}}, **store(declare()))[0]


def test_existing_network_keeps_its_bridge_until_it_is_renamed():
    cloud = store(declare(other=TEAM))
    assert "BRIDGE onebr.101" in check({"other": {"VLAN_ID": 102}}, **cloud)[1]
    assert check({"other": {"VLAN_ID": 102, "BRIDGE": "other"}}, **cloud) == ("", "")


def test_addresses_on_hold_and_a_vm_as_the_router_are_right():
    lan = span("192.0.2.1", 254)
    stored = {"AR": {**lan["AR"], "ALLOCATED": f"0 {2**36 + 7} 9 {2**36 + 2**32 - 1} 10 {2**36 + 2**32 - 1}"}}
    assert check(declare(lan=lan), **store(declare(lan=stored))) == ("", "")


@pytest.mark.parametrize(
    ("typed", "phrase"), [({"NETWORK_MASK": 24}, "255.255.255.0"), ({"DNS": "192.0.2.1,192.0.2.2"}, "spaces")]
)
def test_value_that_only_the_inventory_converts_is_named_in_the_zone(typed, phrase):
    cloud = store(declare(lan=typed))
    assert phrase in check({"lan": {"DHCP": True}}, **cloud)[1]
    assert check(declare(lan=typed), **cloud) == ("", "")


def test_written_mtu_that_the_hosts_do_not_carry_is_named():
    declared = declare(lan={"GUEST_MTU": 1400})
    assert check(declared, 1400) == ("", "")
    assert "GUEST_MTU to 1350" in check(declared, 1400, **store(declare(team={"GUEST_MTU": 1450})))[1]


@pytest.mark.parametrize(
    "declared",
    [
        {"a": {**VLAN, "PHYDEV": "eth0", "VLAN_ID": 5, "BRIDGE": "br0"}},
        {"a": {**LAN, "NETWORK_MASK": 32}},
        {name: {**LAN, "VN_MAD": "ovswitch", "VLAN_ID": vlan} for name, vlan in (("a", 1), ("b", 2))},
        declare(**dict.fromkeys(("team", "other"), TEAM | {"VLAN_ID": None, "AUTOMATIC_VLAN_ID": True})),
        declare(team={"UPLINK": None, **SMALL, **span("192.0.2.2", 100)}),
        {"a": {"DHCP": True}},
    ],
)
def test_working_setup_gets_no_remark(declared):
    assert check(declared) == ("", "")


@pytest.mark.parametrize("page", ["gateways", "isolation", "dhcp"])
def test_examples_of_the_manual_work_together(page):
    declared = {}
    for name in ("networking", page):
        for block in re.findall(r"(?s)```yaml\n(.*?)```", (ROOT / f"docs/{name}.md").read_text()):
            for key, network in yaml.safe_load(block).get("one_networks", {}).items():
                declared.setdefault(key, {}).update(network)
    assert check(declared) == ("", "")


@pytest.mark.parametrize(("wiring", "size", "flaws"), [(LAN, 1, 0), (LAN, 2, 1), (VLAN, 1, 1), (VLAN, 2, 1)])
def test_networks_on_one_segment_take_linear_work_and_get_one_flaw_each(wiring, size, flaws):
    def count_calls(total):
        stored = store({f"n{one}": wiring | span(f"192.0.2.{10 + one}", size) for one in range(total)})
        calls = count()
        sys.setprofile(lambda *_: next(calls))
        try:
            found = find_flaws([Network(**one) for one in stored["networks"]], Hosts())
        finally:
            sys.setprofile(None)
        assert set(map(len, found.values())) == {flaws}
        return next(calls)

    assert count_calls(100) < 5.5 * count_calls(20)


def test_only_the_overlapping_parts_of_a_divided_vlan_are_refused():
    parts = {"wide": VLAN, "apart": VLAN | span("10.30.0.30", 5)}
    assert check(parts)[0] == ""
    errors = check(parts | {"first": VLAN | span("10.30.0.11", 1), "last": VLAN | span("10.30.0.29", 1)})[0]
    assert re.findall(r"(\w+): it shares", errors) == ["wide", "first", "last"]


@pytest.mark.parametrize(
    "edit",
    [{"GATEWAY": "10.101.0.20"}, {"VXLAN_MODE": "evpn"}, {"NETWORK_MASK": "255.255.255.240"}, span("10.101.0.240", 50)],
)
def test_undeclared_attribute_only_warns(edit):
    errors, warnings = check(declare(), **store(declare(team={"UPLINK": None, **edit})))
    assert (errors, "team" in warnings) == ("", True)
    assert check(declare(team=edit), **store(declare()))[0]


@pytest.mark.parametrize(
    ("old", "new", "refused"),
    [
        (span("192.0.2.5", 6), span("192.0.2.5", 7), True),
        (span("192.0.2.5", 7), span("192.0.2.5", 20), False),
        (span("192.0.2.90", 11), span("192.0.2.90", 12), True),
        (span("192.0.2.149", 2), span("192.0.2.149", 9), False),
        (VLAN | {"BRIDGE": "b", "MTU": 1600}, VLAN | {"BRIDGE": "b", "MTU": 9000}, True),
    ],
)
def test_existing_flaw_may_not_grow(old, new, refused):
    assert bool(check(declare(other=LAN | new), **store(declare(other=LAN | old)))[0]) == refused


def test_mtu_counts_on_the_nodes_of_the_networks_clusters():
    def run(stored, **placed):
        found = {
            host: {"interfaces": {"eth1": {"addresses": [], "mtu": mtu}}} for host, mtu in (("a", 1500), ("b", 9000))
        }
        rows = [{"id": "0", "name": "default", "host": "a"}, {"id": "100", "name": "fast", "host": "b"}]
        found["a"] |= {"clusters": rows, **store(stored)}
        cloud = replace(SETTINGS, parts={**SETTINGS.parts, "b": ["nodes"]})
        return check_vm_networks(read("one_networks", {"big": VLAN | {"MTU": 9000}}), found, cloud, placed=placed)

    assert run({"big": VLAN | {"CLUSTER": 100}}) == ([], [])
    assert run({"big": VLAN | {"CLUSTER": 100}}, a="fast")[0]
    assert run({"big": VLAN})[0]
    assert "move the network" in run({})[1][0]


@pytest.mark.parametrize(("network", "below"), [(VLAN, 9000), (TEAM, 9050)])
def test_advice_to_raise_the_hosts_mtu_works(network, below):
    advice = f"{network['PHYDEV']} on the hosts and switches to {below} and set the network's MTU to 9000"
    assert advice in check({"lan": LAN, "big": network | {"GUEST_MTU": 9000}})[0]
    assert check({"lan": LAN, "big": network | {"GUEST_MTU": 9000, "MTU": 9000}}, below) == ("", "")


@pytest.mark.parametrize("driver", ["802.1Q", "vxlan"])
def test_separate_clusters_may_use_one_vlan_id_on_different_interfaces(driver):
    new = VLAN | SMALL | {"VN_MAD": driver}
    old = new | {"PHYDEV": "eth2", "CLUSTER": 100}
    assert check({"new": new}, **store({"old": old})) == ("", "")
    for shared in ({"CLUSTER": 0}, {"PHYDEV": "eth1"}, {"UPLINK": "lan"}):
        assert "not private" in check({"new": new}, **store({"old": old | shared}))[0]


TEXT = st.text("019./, via²", max_size=12) | st.ip_addresses().map(str) | st.integers().map(str)


@settings(max_examples=100)
@given(st.dictionaries(st.sampled_from([*GUEST_SETTINGS, *WIRING, "NETWORK_ADDRESS", "IP", "SIZE"]), TEXT, max_size=4))
def test_no_text_of_a_tenant_stops_the_checks(texts):
    networks = [Network(**one) for one in store(declare(team=texts))["networks"]]
    assert find_flaws(networks, Hosts({}, {"a": {"br0": {"addresses": [], "mtu": 1500}}}))[0] == []
