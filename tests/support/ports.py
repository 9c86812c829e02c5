"""Allocate ports for test servers without conflicts between concurrent test runs or workers of pytest-xdist."""

from __future__ import annotations

import functools
import itertools
import socket
from collections.abc import Iterator

# These ports are below the kernel's ephemeral range.
PORTS = range(20000, 32000)
RANGE_SIZE = 500


@functools.cache
def own_ports() -> tuple[Iterator[int], socket.socket]:
    """Reserve a port range for this test run. Return its ports, and the socket that holds the reservation."""
    for first in PORTS[::RANGE_SIZE]:
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0nebula-ha-ports-{first}")
        except OSError:
            claim.close()
        else:
            return itertools.cycle(range(first, first + RANGE_SIZE)), claim
    raise AssertionError(f"{len(PORTS) // RANGE_SIZE} other test runs have reserved all ports of {PORTS}")


def free_port(address: str = "127.0.0.1") -> int:
    while True:
        port = next(own_ports()[0])
        with socket.socket() as probe:
            if probe.connect_ex((address, port)) != 0:
                return port
