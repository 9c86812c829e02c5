# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ping the other hosts on each network, without blocking and without starting a process."""

from __future__ import annotations

import os
import socket
import struct
import sys
import time
from collections import deque
from contextlib import suppress
from pathlib import Path

from .diagnosis import DOWN_S
from .history import SMALL, PathHistory
from .model import FAULTLESS, Link, Networks, checksum
from .ports import PortMeter

TICK_S = 0.25
# A tick pings this many paths in turn, and as many troubled ones, whatever the cloud's size.
PATHS_PER_TICK = 12
RECONNECT_S = 10.0
MAX_MTU = 9216
# More than a socket's buffer holds.
MAX_READS = 1000
# Linux's socket options, which Python does not name.
IP_MTU_DISCOVER, IP_PMTUDISC_DO, IP_MTU, SO_TIMESTAMPNS = 10, 2, 14, 35
IP_HEADER, ECHO_REPLY, ECHO_REQUEST = 20, 0, 8
# Type, code, checksum, identifier and sequence number. The data is the round, the size and the Unix time in ns.
_ECHO = struct.Struct("!BBHHHIHQ")
_TIMESPEC = struct.Struct("@ll")


def build_request(identifier: int, number: int, size: int, sent_ns: int) -> bytes:
    """Return the ICMP message of an IP packet of the given size. Its padding does not change the checksum."""
    values = identifier, number & 0xFFFF, number, size, sent_ns
    checksum = -int.from_bytes(_ECHO.pack(ECHO_REQUEST, 0, 0, *values), "big") % 0xFFFF
    return _ECHO.pack(ECHO_REQUEST, 0, checksum, *values).ljust(size - IP_HEADER, b"\0")


def find_route(routes: str, address: str) -> tuple[str, bool]:
    """Return the interface of the route to an address, and whether it has a gateway, from /proc/net/route."""
    target = int.from_bytes(socket.inet_aton(address), sys.byteorder)
    rows = [row for row in map(str.split, routes.splitlines()[1:]) if target & int(row[7], 16) == int(row[1], 16)]
    best = max(rows, key=lambda row: int(row[7], 16).bit_count(), default=None)
    return (best[0], bool(int(best[2], 16))) if best else ("", False)


class Pinger:
    """The pings to one address. Each has its own socket, so that no other's replies can overflow its buffer."""

    def __init__(self, source: str, target: str) -> None:
        self.target = target
        self.history = PathHistory()
        self.mtu = 0
        self._source = source
        self._identifier = int.from_bytes(os.urandom(2), "big")
        self._connected = float("-inf")
        try:
            self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP)
        except PermissionError:
            # Outside of net.ipv4.ping_group_range, even root needs a raw socket.
            self._socket = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
        self._is_raw = self._socket.type == socket.SOCK_RAW
        self._socket.setblocking(False)
        self._socket.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO)
        # The kernel notes when a reply arrives, so a busy CPU adds no delay.
        self._socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)

    def send(self, now: float) -> None:
        """Send a round. A packet that this host cannot send is lost like any other."""
        if now - self._connected >= RECONNECT_S:
            with suppress(OSError):
                self._connect(now)
        number, sizes = self.history.begin(now, self.mtu or 2 * SMALL)
        try:
            for size in sizes:
                self._socket.send(build_request(self._identifier, number, size, time.time_ns()))
        except OSError:
            self._connected = float("-inf")

    def _connect(self, now: float) -> None:
        """Look up the route again, for its MTU."""
        if not self.mtu and self._socket.getsockname()[0] != self._source:
            self._socket.bind((self._source, 0))
        self._socket.connect((self.target, 0))
        self.mtu, self._connected = min(self._socket.getsockopt(socket.IPPROTO_IP, IP_MTU), MAX_MTU), now

    def receive(self, now: float) -> None:
        """Record the replies that have arrived. An ICMP error, which anyone can send, fails one read and hides none."""
        for _read in range(MAX_READS):
            try:
                packet, stamps, _flags, _sender = self._socket.recvmsg(2 * SMALL, socket.CMSG_SPACE(_TIMESPEC.size))
            except BlockingIOError:
                break
            except OSError:
                continue
            message = packet[4 * (packet[0] & 0xF) :] if self._is_raw else packet
            if len(message) >= _ECHO.size and stamps:
                self._record(message, stamps[0][2])
        self.history.settle(now)

    def _record(self, message: bytes, stamp: bytes) -> None:
        kind, _code, _checksum, identifier, _sequence, number, size, sent_ns = _ECHO.unpack_from(message)
        # The kernel sorts the replies for all but raw sockets.
        if kind == ECHO_REPLY and (identifier == self._identifier or not self._is_raw):
            seconds, nanoseconds = _TIMESPEC.unpack(stamp)
            self.history.record(number, size, self.mtu, max(seconds + (nanoseconds - sent_ns) / 1e9, 0.0))

    def close(self) -> None:
        """Release the socket."""
        self._socket.close()


class LinkMeter:
    """The paths from one host to all others."""

    def __init__(self, name: str, networks: Networks) -> None:
        self._name = name
        self._networks = {
            network: {peer: Pinger(addresses[name], address) for peer, address in addresses.items() if peer != name}
            for network, addresses in networks.items()
            if name in addresses and len(addresses) > 1
        }
        self._turns = deque(pinger for peers in self._networks.values() for pinger in peers.values())
        self._troubled: list[Pinger] = []
        self._asked: set[Pinger] = set()
        self._routes = dict.fromkeys(self._networks, ("", False))
        self._ports = {network: PortMeter() for network in self._networks}

    def tick(self) -> None:
        """Collect the last tick's replies, and send the next pings."""
        now = time.monotonic()
        due = {*list(self._turns)[:PATHS_PER_TICK], *self._troubled}
        self._turns.rotate(-PATHS_PER_TICK)
        for pinger in self._asked | due:
            pinger.receive(now)
        for pinger in due:
            pinger.send(now)
        self._asked = due | {pinger for pinger in self._asked if pinger.history.awaits_replies}

    def summarize(self) -> dict[str, Link]:
        """Describe each network, and select the paths that need more pings."""
        now, routes = time.monotonic(), Path("/proc/net/route").read_text(encoding="utf-8")
        links, troubled = {}, []
        for network, peers in self._networks.items():
            paths = {peer: pinger.history.summarize(now) for peer, pinger in peers.items()}
            paths = {peer: path for peer, path in paths.items() if path != FAULTLESS}
            troubled += [peers[peer] for peer, path in paths.items() if path.silent_s < DOWN_S]
            # An interface that is down has no route.
            if not self._routes[network][0] or len(paths) < len(peers):
                self._routes[network] = find_route(routes, next(iter(peers.values())).target)
            (interface, routed), ports = self._routes[network], self._ports[network]
            mtu = max(pinger.mtu for pinger in peers.values())
            saturated = ports.update(interface, now, routed)
            links[network] = Link(interface, mtu, paths, checksum([self._name, *peers]), saturated, ports.summarize())
        self._troubled = troubled[:PATHS_PER_TICK]
        return links
