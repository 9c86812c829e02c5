# SPDX-License-Identifier: Apache-2.0
"""Which front-end brings the zone into an adopted cloud."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._raft.origin import Backends, find_origin

BLANK = Backends("sqlite", "empty", "empty", 0)
UNUSED = Backends("sqlite", "empty", "unused", 2**18)
USED = Backends("sqlite", "empty", "used", 2**30)
HALF_COPIED = Backends("sqlite", "converting", "used", 2**30)
SWITCHED = Backends("mysql", "converting", "empty", 0)
MEMBER = Backends("mysql", "zone", "empty", 0)
CONFIGURED = Backends("mysql", "empty", "empty", 0)
# A zone's server whose oned.conf was replaced by the packaged one.
RESET = Backends("sqlite", "zone", "unused", 2**18)


@pytest.mark.parametrize(
    ("hosts", "source", "convert", "heirs"),
    [
        ((BLANK, BLANK, BLANK), "", "", ""),
        ((BLANK, UNUSED, USED), "c", "c", "ab"),
        ((BLANK, UNUSED, UNUSED), "b", "b", "ac"),
        ((CONFIGURED, HALF_COPIED, BLANK), "b", "b", "c"),
        ((UNUSED, SWITCHED, BLANK), "b", "b", "ac"),
        ((RESET, MEMBER, BLANK), "b", "", "c"),
        ((MEMBER, MEMBER, MEMBER), "a", "", ""),
    ],
)
def test_front_end_with_the_data_is_the_source_at_any_rank(
    hosts: tuple[Backends, ...], source: str, convert: str, heirs: str
) -> None:
    origin = find_origin(dict(zip("abc", hosts, strict=True)))
    assert (origin.source, origin.convert, origin.heirs, origin.refuse) == (source, list(convert), list(heirs), [])


@pytest.mark.parametrize(
    ("other", "message"),
    [
        (USED, "a (SQLite), b (SQLite)"),
        (MEMBER, "a (SQLite), b (MariaDB)"),
        (Backends("sqlite", "zone", "used", 1), "b has one zone in SQLite"),
    ],
)
def test_second_zone_is_refused_before_anything_changes(other: Backends, message: str) -> None:
    origin = find_origin({"a": USED, "b": other, "c": BLANK})
    assert message in origin.refuse[0]
    assert origin.convert + origin.heirs == []
