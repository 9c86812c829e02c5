# SPDX-License-Identifier: Apache-2.0
"""The parser of the output of ip."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link, parse_links


def test_only_global_addresses_are_parsed_and_dynamic_ones_are_listed_separately() -> None:
    addresses = [
        {"local": "192.0.2.11", "prefixlen": 24, "scope": "global"},
        {"local": "192.0.2.99", "prefixlen": 24, "scope": "global", "dynamic": True},
        {"local": "2001:db8::1", "prefixlen": 64, "scope": "global", "dynamic": True},
        {"local": "fe80::1", "prefixlen": 64, "scope": "link"},
    ]
    vlan = {"info_kind": "vlan", "info_data": {"id": 5}}
    item = {"ifname": "v", "link": "a", "mtu": 1400, "flags": ["UP"], "linkinfo": vlan, "addr_info": addresses}
    assert parse_links([item]) == {
        "v": Link("vlan", parent="a", id=5, mtu=1400, addresses=("192.0.2.11/24",), leased=("192.0.2.99/24",))
    }
