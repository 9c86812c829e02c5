"""Measure idle gateways, their throughput and their failover: python -m tests.support.gateway.bench [NETWORKS]."""

from __future__ import annotations

import json
import os
import re
import statistics
import sys
import time
from contextlib import ExitStack, suppress

from .rig import Machine, Rig, wait_until
from .traffic import ask, serve
from .zone import OUTSIDE, build_lan, build_private, build_reservation

FAILOVER_S, THROUGHPUT_RATIO, MEMORY_MIB, CPU_PERCENT = 5.0, 0.8, 500.0, 5.0
# The period of the service's least frequent work.
IDLE_S = 120
ROUNDS = 3


def read_usage(host: Machine) -> tuple[float, float]:
    """Return the CPU seconds of a host's processes and their children, and their proportional memory in MiB."""
    ticks = kib = 0
    for process in (host.root / "proc").glob("[0-9]*"):
        with suppress(FileNotFoundError, ProcessLookupError):
            ticks += sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:15]))
            kib += sum(map(int, re.findall(r"(?m)^Pss: +(\d+)", (process / "smaps_rollup").read_text())))
    return ticks / os.sysconf("SC_CLK_TCK"), kib / 1024


def measure_throughput(rig: Rig, guest: Machine) -> tuple[float, float]:
    """Return two ratios of TCP rates: for the gateway alone, and for a guest's whole path to the outside.

    The first compares two servers on the gateway's host, before and behind the gateway, so nothing else differs.
    The second compares with a guest on the uplink itself, so it also counts the tunnel and the detour.
    """
    active = rig.await_election()
    neighbor, public, direct = rig.add_guest(1, "10.0.0.11", active), Machine(rig.stack), Machine(rig.stack)
    for machine, host, address in ((public, active, "198.18.0.2"), (direct, rig.node, "198.18.0.3")):
        machine.plug(host, "br0")
        machine.run(f"ip address add {address}/16 dev eth0")
    servers = (neighbor, public, rig.outside)
    for server in servers:
        server.run("iperf3 --server --daemon")
    wait_until(lambda: all(":5201" in server.run("ss -ltn") for server in servers))

    def send(client: Machine, address: str) -> float:
        return float(json.loads(client.run(f"iperf3 -J -t2 -c {address}"))["end"]["sum_received"]["bits_per_second"])

    return (
        statistics.median(send(guest, "198.18.0.2") / send(guest, "10.0.0.11") for _round in range(ROUNDS)),
        statistics.median(send(guest, OUTSIDE) / send(direct, OUTSIDE) for _round in range(ROUNDS)),
    )


def measure_failover(rig: Rig, guests: list[Machine]) -> float:
    """Return the seconds from the loss of the active host until each guest has opened a connection."""
    active = rig.await_election()
    wait_until(lambda: all(ask(guest, OUTSIDE) for guest in guests))
    start = time.monotonic()
    rig.set_link(active, "down")
    wait_until(lambda: all(ask(guest, OUTSIDE, timeout=0.2) for guest in guests))
    seconds = time.monotonic() - start
    # The status follows the traffic. With an outdated one, the next round would cut off the wrong host.
    wait_until(lambda: all(host.status["state"] == "MASTER" for host in rig.frontends if host is not active))
    rig.set_link(active, "up")
    return seconds


def main(count: int = 100) -> int:
    """Print the figures, and return 1 if one misses its target."""
    numbers = range(1, count + 1)
    networks = [build_lan({}), *(build_private(one, {}) for one in numbers), *map(build_reservation, numbers)]
    with ExitStack() as stack:
        rig = Rig(stack, networks, [])
        assert not any(host.status["failed"] for host in rig.frontends)
        guests = [rig.add_guest(number, "10.0.0.10") for number in (1, count)]
        serve(stack, rig.outside, "outside")
        wait_until(lambda: all(ask(guest, OUTSIDE) for guest in guests))
        active = rig.await_election()
        before = read_usage(active)[0]
        time.sleep(IDLE_S)
        after, memory = read_usage(active)
        cpu = 100 * (after - before) / IDLE_S
        print(f"{count} idle networks: {memory:.0f} MiB in processes (target: {MEMORY_MIB:g})", flush=True)
        print(f"{count} idle networks: {cpu:.1f} % of a core (target: {CPU_PERCENT:g})", flush=True)
        ratio, whole = measure_throughput(rig, guests[0])
        print(f"Throughput: {ratio:.2f} of the same path without the gateway (target: {THROUGHPUT_RATIO:g})")
        print(f"With the tunnel and the detour: {whole:.2f} of a guest on the uplink", flush=True)
        outage = max(measure_failover(rig, guests) for _round in range(ROUNDS))
        print(f"Longest of {ROUNDS} failovers: {outage:.1f} s (target: {FAILOVER_S:g})")
    return int(memory > MEMORY_MIB or cpu > CPU_PERCENT or ratio < THROUGHPUT_RATIO or outage > FAILOVER_S)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
