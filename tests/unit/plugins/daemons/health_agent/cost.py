# SPDX-License-Identifier: Apache-2.0
"""Measure the resource usage of the leader's health agent.

python -m tests.unit.plugins.daemons.health_agent.cost [SECONDS]

The load is that of a deployed cloud: checks from two balancers and from the proxies of three web hosts (one of them
local), each on a new connection, and polls from the agents of two peers.
"""

from __future__ import annotations

import ctypes
import socket
import statistics
import sys
import tempfile
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from lab.standin.tests.zone import Database, database
from tests.unit.plugins.daemons.health_agent.harness import Agent, zone

# The paths that each HAProxy checks, with their intervals in seconds.
BALANCER = [(b"/leader", 0.4), (b"/server", 0.4)]
OWN_PROXY, OTHER_PROXY = [(b"/leader", 1.0), (b"/server", 0.5)], [(b"/leader", 1.0), (b"/server", 2.0)]
CHECKS = [*BALANCER * 2, *OWN_PROXY, *OTHER_PROXY * 2]


@dataclass
class Cost:
    """An agent's share of a core, peak resident MB, oned calls per second (all and logged), and response times."""

    core: float
    megabytes: float
    oned: float
    logged: float
    median: float
    slowest: float

    def __str__(self) -> str:
        return (
            f"{self.core:.2%} of a core, {self.megabytes:.1f} MB, {self.oned:.1f} requests to oned per second "
            f"({self.logged:.2f} of them logged), "
            f"responds in {self.median * 1000:.1f} ms (median), {self.slowest * 1000:.1f} ms (slowest)"
        )


def _seconds(agent: Agent) -> float:
    """Return the CPU time of the agent, including threads that have exited."""
    assert agent.process is not None
    clock = ctypes.c_int()
    assert ctypes.CDLL(None).clock_getcpuclockid(agent.process.pid, ctypes.byref(clock)) == 0
    return time.clock_gettime(clock.value)


def _megabytes(agent: Agent) -> float:
    assert agent.process is not None
    status = Path(f"/proc/{agent.process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


def _check(agent: Agent, path: bytes) -> float:
    started = time.monotonic()
    with socket.create_connection(("127.0.0.1", agent.port), 5) as connection:
        connection.sendall(b"GET " + path + b" HTTP/1.0\r\n\r\n")
        while connection.recv(4096):
            pass
    return time.monotonic() - started


def measure(agent: Agent, seconds: float) -> Cost:
    """Measure the agent while sending it HAProxy's checks, in addition to its peers' polls."""
    times: list[float] = []
    stop = threading.Event()

    def checks(path: bytes, every: float) -> None:
        while not stop.wait(every):
            times.append(_check(agent, path))

    calls, before, started = len(agent.oned.calls), _seconds(agent), time.monotonic()
    clients = [threading.Thread(target=checks, args=check) for check in CHECKS]
    for one in clients:
        one.start()
    time.sleep(seconds)
    elapsed, used = time.monotonic() - started, _seconds(agent) - before
    methods = [method for _moment, method in agent.oned.calls[calls:]]
    stop.set()
    for one in clients:
        one.join()
    return Cost(
        used / elapsed,
        _megabytes(agent),
        len(methods) / elapsed,
        sum(method.startswith("one.") for method in methods) / elapsed,
        statistics.median(times),
        max(times),
    )


def wait_for_startup(agents: list[Agent]) -> Agent:
    """Return the leader's agent once its startup work is over."""
    time.sleep(2)
    return agents[0]


def main(arguments: list[str]) -> None:
    seconds = float(arguments[0]) if arguments else 20.0
    with tempfile.TemporaryDirectory(prefix="agents") as name:
        root = Path(name)
        (root / "maria").mkdir()
        with database(root / "maria") as maria:
            run(root, maria, seconds)


def run(root: Path, maria: Database, seconds: float) -> None:
    with zone(root, [maria], production=True) as agents:
        print(measure(wait_for_startup(agents), seconds))


if __name__ == "__main__":
    main(sys.argv[1:])
