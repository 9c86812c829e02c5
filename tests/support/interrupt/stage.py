"""The bare or converged hosts from which a trial of killed runs starts."""

from __future__ import annotations

import time
from pathlib import Path

from lab.hosts import machines, snapshots
from lab.hosts.plan import Lab
from tests.support.drift.play import run
from tests.support.interrupt.kill_points import DEPLOYMENT, JOIN
from tests.support.interrupt.progress import Step, read, steps
from tests.support.interrupt.run import progress_environment

SITE = "playbooks/site.yml"
BARE, CONVERGED = "bare", "converged"


class Stage:
    """The lab hosts, and the snapshots from which a trial starts."""

    def __init__(self, lab: Lab, inventory: Path, directory: Path) -> None:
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
