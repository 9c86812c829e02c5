# SPDX-License-Identifier: Apache-2.0
"""The parser of systemd-networkd's files."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._host_network import networkd
from hypothesis import given, settings
from hypothesis import strategies as st


@settings(max_examples=100)
@given(st.lists(st.sampled_from(["[Network]", "[Route]", " A = b ", "A=", "A=b=c \\", "#x", ";[Y]", "", "x"])))
def test_networkd_sections_round_trip_through_formatting(lines: list[str]) -> None:
    sections = [section for section in networkd.parse("\n".join([*lines, "", ""])) if section[1]]
    assert networkd.parse(networkd.format_sections(sections)) == sections
