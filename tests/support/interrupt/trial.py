"""Interrupted-run trials on lab hosts: from bare or converged hosts, the next run must reach a healthy zone."""

from __future__ import annotations

import dataclasses
import threading
import time
from collections.abc import Mapping
from pathlib import Path

from testinfra.host import Host as Machine

from lab.hosts import machines, snapshots
from lab.hosts.plan import Lab
from tests.support.client.calls import Call
from tests.support.client.rpc import call
from tests.support.client.run import DOCUMENT_TYPE
from tests.support.drift.play import Run, run
from tests.support.interrupt.kill_points import DEPLOYMENT, JOIN, KillPoint, Trial
from tests.support.interrupt.progress import Step, read, steps
from tests.support.interrupt.run import Killed, kill, progress_environment
from tests.support.pace import in_background
from tests.support.zone import api, database

SITE = "playbooks/site.yml"
BARE, CONVERGED = "bare", "converged"
HEALTHY_TIMEOUT_S = 60.0
CLONES = "find /var/tmp /tmp -name 'nebula-ha-clone-*'"


class Stage:
    """The lab hosts, and the snapshots from which a trial starts."""

    def __init__(self, lab: Lab, inventory: Path, directory: Path) -> None:
        """Start with freshly created hosts."""
        self._lab, self._inventory, self._directory = lab, inventory, directory
        self._fresh = True

    def rehearse(self) -> dict[str, list[Step]]:
        """Take the bare and converged snapshots, and return the steps of a full deployment and of a full join."""
        for name in (CONVERGED, BARE):
            snapshots.forget(self._lab, name)
        self._keep(BARE)
        deployment = self._full_run()
        self._keep(CONVERGED)
        self._fresh = False
        self.set(JOIN)
        return {DEPLOYMENT: deployment, JOIN: self._full_run()}

    def set(self, of: str) -> None:
        """Reset all hosts to uninstalled.

        For a join, reset only the last one, which the others still list in their zone.
        """
        if self._fresh:
            self._fresh = False
            return
        for host in self._lab.hosts:
            keeps_state = of == JOIN and host != self._lab.hosts[-1]
            snapshots.rewind(self._lab, host, CONVERGED if keeps_state else BARE)
        machines.create(self._lab, self._inventory)

    def _keep(self, name: str) -> None:
        snapshots.take(self._lab, self._inventory, name)
        machines.create(self._lab, self._inventory)

    def _full_run(self) -> list[Step]:
        log = self._directory / f"{time.time_ns()}.reached"
        run(SITE, self._inventory, env=progress_environment(log)).must_succeed()
        return steps(read(log.read_text()))


@dataclasses.dataclass
class Outcome:
    """The result of a trial: the killed runs, the run that completed their work, a repeat run, and the zone's state."""

    trial: Trial
    killed: list[Killed]
    finished: Run
    again: Run
    seconds: tuple[float, float]  # durations of the completing run and the repeat run
    calls: list[Call]
    prefix: str
    wrong: list[str]
    held: Mapping[str, list[str]]
    differing: list[str]
    unapplied: Mapping[str, list[str]]
    copies: Mapping[str, str]  # leftover database dumps, by host


def interrupt(playbook: str, lab: Lab, inventory: Path, moment: KillPoint, directory: Path, *options: str) -> Killed:
    """Kill a run at `moment`, and power-cycle the host that it names, if any."""
    killed = kill(playbook, inventory, moment, directory, *options)
    if moment.off:
        machines.power_cut(lab.host(moment.off))
        machines.power_on(lab, lab.host(moment.off))
    return killed


def conduct(
    trial: Trial, lab: Lab, inventory: Path, frontends: Mapping[str, Machine], session: str, directory: Path
) -> Outcome:
    """Under continuous writes, kill a run at each kill point and let one complete. Then run the playbook again."""
    endpoints = [f"http://{host.address}:2633/RPC2" for host in lab.of("frontends")]
    prefix, calls = f"killed-{time.time_ns()}-", list[Call]()

    def write(ends: threading.Event) -> None:
        """Write to each endpoint in turn, whether or not a server runs there yet."""
        while not ends.wait(0.25):
            endpoint, name, sent = endpoints[len(calls) % len(endpoints)], f"{prefix}{len(calls):06d}", time.time()
            answer = call(endpoint, "one.document.allocate", (session, f'NAME = "{name}"', DOCUMENT_TYPE), 1.5)
            calls.append(Call("write", name, endpoint, sent, time.time(), answer.outcome, reason=answer.reason))

    with in_background(write):
        killed = [interrupt(SITE, lab, inventory, moment, directory) for moment in trial.moments]
        began = time.monotonic()
        finished = run(SITE, inventory)
        took = time.monotonic() - began
    wrong = api.wait_until_healthy(endpoints, session, HEALTHY_TIMEOUT_S)
    differing = database.wait_until_equal(frontends, HEALTHY_TIMEOUT_S)
    held = {name: database.documents(host, prefix) for name, host in frontends.items()}
    began = time.monotonic()
    again = run(SITE, inventory)
    return Outcome(
        trial=trial,
        killed=killed,
        finished=finished,
        again=again,
        seconds=(took, time.monotonic() - began),
        calls=calls,
        prefix=prefix,
        wrong=wrong,
        held=held,
        differing=differing,
        unapplied={name: database.unapplied(host) for name, host in frontends.items()},
        copies={name: host.check_output(CLONES) for name, host in frontends.items()},
    )
