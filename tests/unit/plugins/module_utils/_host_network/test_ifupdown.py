# SPDX-License-Identifier: Apache-2.0
"""Parsing and editing of ifupdown's files."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._host_network import ifupdown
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
