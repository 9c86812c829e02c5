# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of one_interfaces."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._host_network.declaration import Interface, parse
from hypothesis import given, settings
from hypothesis import strategies as st

BOND = "bond0: {type: bond, ports: [a, b]}"


def test_alternative_spellings_of_interface_settings_are_normalized() -> None:
    raw = """
    bond0: {Type: Bond, ports: "eno1, eno2", mode: LACP, mtu: "9000", LACP-rate: 1}
    bond1: {type: bond, ports: eno3, xmit_hash_policy: Layer 3+4}
    " bond0.20 ": {networks: Storage, addresses: "2001:DB8::1/64"}
    eno4:
    """
    assert parse(yaml.safe_load(raw)) == (
        {
            "bond0": Interface("bond", ("eno1", "eno2"), "802.3ad", mtu=9000, lacp_rate="fast"),
            "bond1": Interface("bond", ("eno3",), xmit_hash_policy="layer3+4"),
            "bond0.20": Interface("vlan", parent="bond0", id=20, addresses=("2001:db8::1/64",), networks=("storage",)),
            "eno4": Interface(),
        },
        [],
    )


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        ("[br0]", "it is not a mapping"),
        ("br0: eno1", "br0 is not a mapping"),
        ("enp129s0f0np0.100: {}", "17 characters"),
        ("a b: {}", "not a usable interface name"),
        ("br0: {type: bridge, port: a}", "unknown key port; write ports"),
        ("br0: {type: switch}", "type of br0 is 'switch'"),
        ("br0: {ports: a}", "br0 has ports, but is not a bond or bridge"),
        ("bond0: {type: bond}", "has no ports"),
        ("bond0: {type: bond, ports: a, mode: fast}", "choose from balance-rr"),
        ("bond0: {type: bond, ports: a, lacp_rate: quick}", "choose from slow, fast"),
        ("bond0: {type: bond, ports: a, mode: 1, xmit_hash_policy: 1}", "no effect in the mode active-backup"),
        ("bond0: {type: bond, ports: a, updelay: 200}", "set other bond options in the bond's stanza"),
        ("a: {lacp_rate: fast}", "a has lacp_rate, but is not a bond"),
        ("a.4095: {}", "from 1 to 4094"),
        ("v: {type: vlan, parent: a, id: 0}", "from 1 to 4094"),
        ("v: {type: vlan, id: 5}", "lacks parent or id"),
        ("a.5: {id: 6}", "reserved for VLANs named PARENT.ID"),
        ("a: {mtu: 90}", "from 1280 to 65535"),
        ("a: {addresses: 192.0.2.1}", "not an address with a prefix length"),
        ("a: {networks: ceph}", "choose from management, storage, migration"),
        ("br0: {type: bridge, ports: br0.5}\nbr0.5: {}", "loop through br0, br0.5"),
        (f"{BOND}\nbr0: {{type: bridge, ports: a}}", "bond0 and br0 share the port a"),
        ("a: {networks: storage}\nb: {networks: storage}", "share the network storage"),
        ("a.5: {}\nv: {type: vlan, parent: a, id: 5}", "share VLAN 5 of a"),
        (f"{BOND}\na: {{networks: management}}", "a is a port of bond0"),
        (f"{BOND}\na.5: {{}}", "put it on bond0"),
        (f"{BOND}\nbond1: {{type: bond, ports: bond0}}", "cannot be a port"),
        ("a: {mtu: 1500}\na.5: {mtu: 9000}", "a.5 has mtu 9000, but a below it has 1500; set mtu: 9000 for a"),
    ],
)
def test_invalid_interface_gives_one_error_with_its_fix(raw: str, message: str) -> None:
    (error,) = parse(yaml.safe_load(raw))[1]
    assert message in f"{error.problem}; {error.fix}"


def test_all_errors_are_reported_at_once() -> None:
    assert len(parse({"a": {"mtu": 1, "addresses": "x"}, "b.9999": {}, "c": {"type": "bond"}})[1]) == 4


NAMES = st.sampled_from(["a", "b", "a.5", "bond0", "br0"])
VALUES = st.recursive(
    NAMES
    | st.sampled_from(["bond", "bridge", "vlan"])
    | st.none()
    | st.booleans()
    | st.integers()
    | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=3),
    max_leaves=3,
)
KEYS = st.sampled_from(["type", "ports", "mode", "lacp_rate", "parent", "id", "mtu", "addresses", "networks"])


@settings(max_examples=100)
@given(st.dictionaries(NAMES | st.integers(), VALUES | st.dictionaries(KEYS, VALUES, max_size=3), max_size=4))
def test_any_declared_interface_is_parsed_or_reported(raw: dict[Any, Any]) -> None:
    interfaces, problems = parse(raw)
    assert problems or set(interfaces) == set(raw)
