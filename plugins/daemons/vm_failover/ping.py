# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check which hosts are reachable. Uses ICMP, because sshd would log every TCP connection."""

from __future__ import annotations

import socket
import time
from collections.abc import Mapping
from contextlib import suppress

ECHO_REQUEST = b"\x08\x00\x00\x00\x00\x00\x00\x01nebula"
# Number of attempts and the timeout of each, so that a single lost packet does not count as a failure.
ROUNDS = 3
ROUND_S = 0.4


def find_reachable(addresses: Mapping[str, str]) -> frozenset[str]:
    """Return the names of the hosts that respond to a ping. The kernel sets each packet's ICMP identifier."""
    found: set[str] = set()
    for _round in range(ROUNDS):
        missing = {name: address for name, address in addresses.items() if name not in found}
        if missing:
            found |= _ping_once(missing)
    return frozenset(found)


def _ping_once(addresses: Mapping[str, str]) -> set[str]:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP) as sock:
        for address in addresses.values():
            with suppress(OSError):  # a host without a route counts as unresponsive
                sock.sendto(ECHO_REQUEST, (address, 0))
        waited = {address: name for name, address in addresses.items()}
        found: set[str] = set()
        deadline = time.monotonic() + ROUND_S
        while len(found) < len(addresses) and (left := deadline - time.monotonic()) > 0:
            sock.settimeout(left)
            try:
                _answer, (address, _port) = sock.recvfrom(1024)
            except OSError:
                continue
            found |= {waited[address]} if address in waited else set()
        return found
