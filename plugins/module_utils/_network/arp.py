# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the IPv4 addresses that are in use on a link, with the probes of RFC 5227, which update no ARP cache."""

from __future__ import annotations

import select
import socket
import struct
import time
from collections.abc import Sequence

ARP = 0x0806
# Switches disable a port that sends too many ARP packets. Cisco's default with ARP inspection is 15 a second.
DEFAULT_RATE = 14
LAST_REPLY_S = 1.0


def build_probe(own: bytes, address: str) -> bytes:
    """Return the Ethernet frame that asks who has an address. `own` is the sender's MAC address."""
    header = struct.pack("!6s6sHHHBBH", b"\xff" * 6, own, ARP, 1, 0x0800, 6, 4, 1)
    return header + own + bytes(10) + socket.inet_aton(address)


def scan(interface: str, addresses: Sequence[str], rate: float) -> set[str]:
    """Probe `rate` addresses a second, and return all that were claimed meanwhile. Raise OSError if that fails."""
    claimed = set()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ARP)) as link:
        link.bind((interface, 0))
        own = link.getsockname()[4]
        if len(own) != 6:
            raise OSError(f"{interface} is not an Ethernet interface")
        for number, address in enumerate(addresses, 1):
            link.send(build_probe(own, address))
            end = time.monotonic() + (LAST_REPLY_S if number == len(addresses) else 1 / rate)
            while select.select([link], [], [], max(0.0, end - time.monotonic()))[0]:
                sender = link.recv(128)[28:32]
                if len(sender) == 4 and any(sender):
                    claimed.add(socket.inet_ntoa(sender))
                if time.monotonic() > end:
                    break
    return claimed
