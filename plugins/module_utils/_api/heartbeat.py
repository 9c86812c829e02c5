# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reset the election timer of the local oned, with the empty heartbeat that a leader sends.

In oned's own term, such a heartbeat changes neither its term, its vote nor its log, and commits nothing
(ZoneAPI::replicate_log in 7.4.0; ZoneReplicateLog in 6.10.5). It can delay a campaign, but never a vote for another
server. If the term has risen meanwhile, oned rejects it.
"""

from __future__ import annotations

import xmlrpc.client
from collections.abc import Callable

from .client import Client

NO_LEADER = -1


class _I8(int):
    """A log index. oned requires the type i8, which xmlrpc.client reads but does not write."""


def _write_i8(_marshaller: object, value: int, write: Callable[[str], object]) -> None:
    write(f"<value><i8>{value:d}</i8></value>\n")


xmlrpc.client.Marshaller.dispatch[_I8] = _write_i8


def send_heartbeat(oned: Client, term: int, leader: int = NO_LEADER) -> None:
    """Send a heartbeat in the term that oned has reported. `leader` is the server ID to which oned forwards writes."""
    oned.call("one.zone.replicate", leader, _I8(0), term, _I8(0), 0, _I8(0), 0, _I8(-1), "")
