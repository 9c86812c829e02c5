# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how to repair a Raft log record that oned cannot decode. No I/O.

A follower accepts a record only if it can read the previous one, and a leader retries an unreadable one forever
(LogDB::get_log_record in 7.4.0). One such record can therefore stop replication, even if every server has applied it.
"""

from __future__ import annotations

import zlib
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from .rejected_records import NOTHING, packed, unpacked


class Unreadable(NamedTuple):
    """An unreadable record in the local log."""

    log_index: int
    term: int
    applied: bool


class PeerLog(NamedTuple):
    """Another server's last applied index, and its records by index and term. The default is an unreachable server."""

    applied: int = -1
    records: Mapping[tuple[int, int], str] = {}


def is_readable(stored: str | bytes | None) -> bool:
    """Return whether a stored record decodes to a statement."""
    try:
        return bool(unpacked(stored or ""))
    except (ValueError, zlib.error):
        return False


def find_replacement(record: Unreadable, peers: Sequence[PeerLog]) -> str | None:
    """Return a peer's intact copy of a record, a no-op if no server still needs it, or else None."""
    for peer in peers:
        if is_readable(copy := peer.records.get((record.log_index, record.term))):
            return copy
    if record.applied and all(peer.applied >= record.log_index for peer in peers):
        return packed(NOTHING)
    return None
