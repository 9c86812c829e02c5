# SPDX-License-Identifier: Apache-2.0
"""The parsers of ifupdown's and networkd's files, and of the output of ip."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._host_network import ifupdown, networkd
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link, parse_links
from hypothesis import given, settings
from hypothesis import strategies as st

QUICK = settings(max_examples=100)
INTERFACES_LINES = [
    *("iface a inet static", "iface a:1 inet static", "iface b inet manual", "auto a b", "allow-hotplug a b"),
    *("  address 192.0.2.1/24", "\tup true \\", "# iface a inet dhcp", "", "source x/*", "iface"),
]


@QUICK
@given(st.lists(st.sampled_from(INTERFACES_LINES), max_size=10).map("\n".join))
def test_disabling_an_interface_preserves_other_stanzas(content: str) -> None:
    def select(text: str, name: str) -> list[tuple[tuple[str, ...], tuple[str, ...]]]:
        return [(stanza.words, stanza.options) for stanza in ifupdown.parse(text) if stanza.interface == name]

    disabled = ifupdown.disable(content, {"a"})
    assert (select(disabled, "a"), select(disabled, "b")) == ([], select(content, "b"))
    assert ifupdown.disable(disabled, {"a"}) == disabled


def test_ifupdown_include_paths_are_relative_to_the_including_file() -> None:
    content = "source interfaces.d/*\nsource-directory /run/network/interfaces.d\n# source old\n"
    assert list(ifupdown.list_includes(ifupdown.MAIN, content)) == [
        ("/etc/network/interfaces.d/*", False),
        ("/run/network/interfaces.d", True),
    ]


@QUICK
@given(st.lists(st.sampled_from(["[Network]", "[Route]", " A = b ", "A=", "A=b=c \\", "#x", ";[Y]", "", "x"])))
def test_networkd_sections_round_trip_through_formatting(lines: list[str]) -> None:
    sections = [section for section in networkd.parse("\n".join([*lines, "", ""])) if section[1]]
    assert networkd.parse(networkd.format_sections(sections)) == sections


def test_only_global_addresses_are_parsed_and_leases_are_separate() -> None:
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
