# SPDX-License-Identifier: Apache-2.0
"""The listening sockets of a host, as ss reports them, and the counters of the session caches."""

from __future__ import annotations

import re
from typing import NamedTuple

from testinfra.host import Host

from lab.hosts.plan import Lab
from plugins.module_utils._network import ports

COMMAND = "ss --no-header --listening --tcp --udp --numeric --processes"
WILDCARDS = {"0.0.0.0", "*", "::"}  # noqa: S104
FIRST_EPHEMERAL_PORT = 32768
# Clients of the operating system that own a listening socket: time, DHCP and NFS.
SYSTEM_PROCESSES = {"chronyd", "dhclient", "rpcbind", "rpc.statd"}


class Listener(NamedTuple):
    """A listening socket. The address is None for all addresses."""

    protocol: str
    address: str | None
    port: int
    processes: frozenset[str]


def parse_listener(line: str) -> Listener:
    """Parse a line of ss. gRPC binds an IPv4 address on an IPv6 socket, shown as [::ffff:192.0.2.1]."""
    protocol, _state, _received, _sent, local, *_rest = line.split()
    address, _colon, port = local.rpartition(":")
    address = address.partition("%")[0].strip("[]").removeprefix("::ffff:")
    processes = frozenset(re.findall(r'\("([^"]+)"', line))
    return Listener(protocol, None if address in WILDCARDS else address, int(port), processes)


def is_service(listener: Listener) -> bool:
    """Exclude system clients, and the ephemeral ports of UDP clients and of the kernel (NFS callbacks)."""
    if listener.processes & SYSTEM_PROCESSES:
        return False
    return listener.port < FIRST_EPHEMERAL_PORT or (listener.protocol == "tcp" and bool(listener.processes))


def list_listeners(host: Host) -> set[Listener]:
    return set(filter(is_service, map(parse_listener, host.check_output(COMMAND).splitlines())))


def list_addresses(host: Host, port: int) -> set[str | None]:
    """Return the addresses on which a host listens on a TCP port. None stands for all of them."""
    return {one.address for one in list_listeners(host) if (one.protocol, one.port) == ("tcp", port)}


def count_in_caches(lab: Lab, web_host: Host) -> dict[str, dict[str, int]]:
    """Return each session cache's counters of items and commands, which only a web host may query."""
    query = "exec 3<>/dev/tcp/$0/11211 && printf 'stats\\r\\nquit\\r\\n' >&3 && cat <&3"
    stats = {
        one.name: web_host.check_output("timeout 5 bash -c %s %s", query, str(one.address)) for one in lab.of("caches")
    }
    counter = re.compile(r"STAT (curr_items|cmd_[gs]et) (\d+)")
    return {name: {key: int(value) for key, value in counter.findall(text)} for name, text in stats.items()}


def fits(claim: ports.Claim, listener: Listener) -> bool:
    """Check the port and the protocol, and that the socket is bound to no more addresses than the table says."""
    return (
        listener.port == claim.number
        and listener.protocol in claim.port.protocols
        and claim.address in (None, listener.address)
    )
