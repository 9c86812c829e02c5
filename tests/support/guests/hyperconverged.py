"""Inject faults into hyperconverged hosts, with a client for each VM and a client for the API."""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import json
import math
import time
from collections.abc import Callable, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any

from lab.hosts import machines, network
from lab.hosts.plan import NODE, Host
from tests.support.client import trial as api_trial
from tests.support.client.evaluation import compare_writes
from tests.support.client.run import Plan
from tests.support.drift.play import run
from tests.support.guests import qemu, trial
from tests.support.guests.client import Client, pause
from tests.support.guests.cloud import Guest, Site
from tests.support.zone import database
from tests.support.zone.api import wait_for

# Three emulated VMs share two cores with the cloud, so their clients poll less often than in other scenarios.
INTERVAL_S, HEALING_INTERVAL_S = 0.4, 2.0
# A request's timeout, by whether the VM's host fails. Abandoned requests keep a slow VM too busy to respond.
TIMEOUT_S = {False: 60.0, True: 4.0}
BACK_WITHIN_S = 240.0
FAULTS: dict[str, Callable[[Host], None]] = {"power": trial.off, "link": lambda host: network.switch(host, "down")}


@dataclasses.dataclass(frozen=True)
class Outage:
    """The outage that the clients measured. Times are in seconds."""

    fault: str
    # Seconds of the longest pause of a VM on a surviving host, and until the failed hosts' last VM responded again.
    stall: float
    back: float
    # The longest time without an acknowledged API write, within 30 s of the fault.
    api_pause: float
    records: int
    wrong: list[str]
    # The moment of the fault, on the monotonic clock.
    injected_at: float

    def __str__(self) -> str:
        return (
            f"{self.fault}: survivors stall {self.stall:.1f} s, the lost VMs respond after {self.back:.1f} s, "
            f"API writes pause {self.api_pause:.1f} s, {self.records} records acknowledged"
        )


def ceph(site: Site, *words: str, host: str = "one1") -> Any:
    return json.loads(site.shell(host, f"ceph {' '.join(words)} --format=json"))


def health(inventory: Path, *options: str) -> dict[str, Any]:
    done = run("nebula.ha.health", inventory, "-e", "health_format=json", *options)
    assert done.debug_lines, done.failures
    return dict(json.loads(done.debug_lines[-1]))


def wait_until_healthy(site: Site, inventory: Path, seconds: float = 300) -> None:
    site.wait_until_healthy(seconds)
    wait_for(lambda: ceph(site, "health")["status"], "HEALTH_OK".__eq__, 60)
    report = wait_for(lambda: health(inventory), lambda found: found["healthy"], seconds)
    assert report["healthy"], report["problems"]


def spread(site: Site) -> list[Guest]:
    """Return a running VM on each host, creating or migrating them as needed."""
    names = {f"on-{host.name}": host.name for host in site.lab.of(NODE)}
    known = site.guests()
    for name, node in names.items():
        if name not in known:
            site.create(name, node=node)
    return [site.move(site.running(name), node) for name, node in names.items()]


def inject_fault(
    site: Site, hosts: Sequence[Host], fault: str, directory: Path, while_down: Callable[[], None] = lambda: None
) -> Outage:
    """Inject a fault into hosts, wait for their VMs, and end the fault. If all hosts fail, the fault ends at once."""
    guests, names, prefix = spread(site), {host.name for host in hosts}, f"hci-{time.time_ns()}-"
    with contextlib.ExitStack() as stack:
        clients = {
            guest: stack.enter_context(Client(guest.address, TIMEOUT_S[guest.node in names], INTERVAL_S))
            for guest in guests
        }
        for client in clients.values():
            assert wait_for(lambda client=client: client.answers, bool, 120), f"{client.address} does not respond"
        boots = {guest: client.answers[-1].record.boot for guest, client in clients.items()}
        lost = [guest for guest in guests if guest.node in names]
        injected_at = math.inf

        def inject() -> None:
            nonlocal injected_at
            injected_at = time.monotonic()
            machines.each(FAULTS[fault], hosts)
            if len(hosts) == len(guests):
                machines.each(lambda host: machines.power_on(site.lab, host), hosts)

        def restarted(guest: Guest) -> float:
            return next(
                (one.at - injected_at for one in clients[guest].answers if one.record.boot != boots[guest]), math.inf
            )

        asked = Plan(site.api, site.session, prefix, ca=site.ca, interval=0.5, read_interval=0.5)
        calls, _fault = api_trial.run(directory, asked, inject, lambda: None)
        back = wait_for(lambda: max(map(restarted, lost)), math.isfinite, BACK_WITHIN_S)
        for client in clients.values():
            client.interval = HEALING_INTERVAL_S
        while_down()
        trial.heal(site)
        wrong = [f"{guest.name}: {problem}" for guest, client in clients.items() for problem in client.end()]
    for guest, client in clients.items():
        moments = [answer.at - injected_at for answer in client.answers]
        gaps = [f"{one:.1f} to {later:.1f}" for one, later in itertools.pairwise(moments) if later - one > 4]
        print(f"{guest.name} did not respond, in seconds after the fault: {', '.join(gaps)}", flush=True)
    survivors = [guest for guest in guests if guest not in lost]
    wrong += [f"{guest.name} was restarted" for guest in survivors if math.isfinite(restarted(guest))]
    wrong += [f"{one.name} runs {count} times" for one in guests if (count := len(qemu.processes(site, one))) != 1]
    stored = {host.name: database.documents(site.machines[host.name], prefix) for host in site.lab.of("frontends")}
    if not (ledger := compare_writes(calls, stored, prefix)).sound:
        wrong.append(f"API writes: {ledger}")
    writes = [call for call in calls if call.kind == "write"]
    moments = [*(call.done for call in writes if call.outcome == "acknowledged"), writes[-1].done]
    return Outage(
        f"{fault} of {'one host' if survivors else 'all hosts'}",
        max((pause(clients[guest].answers) for guest in survivors), default=0.0),
        back,
        max(later - earlier for earlier, later in pairwise(moments)),
        sum(len(client.answers) for client in clients.values()),
        wrong,
        injected_at,
    )
