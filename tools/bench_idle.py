"""Measure the CPU time of an idle cloud with two VMs, at the baseline commit and in this checkout.

    make bench ROUNDS=idle ONE_SOURCE=...

The cloud is that of `init`, on a real OpenNebula. The steps are those of bench_site.py, whose figures are printed too.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections import Counter
from pathlib import Path

from lab.hosts import state
from lab.hosts.cgroups import groups
from lab.hosts.inventory import read_lab
from lab.hosts.plan import Lab, LabError
from lab.hosts.run import run
from lab.up import secrets
from tests.support.guests.cloud import provide
from tests.support.new_inventory import Operator
from tools.bench_site import Bench, Timing

HOSTS = state.CHECKOUT / "molecule/first-install/inventory"
VMS = 2
# The period of the nodes' slowest frequent probe, MONITOR_HOST.
SECONDS = 120


def read_cpu_time(lab: Lab) -> Counter[str]:
    """Return the microseconds of CPU time of all hosts, by unit. OpenNebula's probes run in user.slice."""
    used: Counter[str] = Counter()
    for host in lab.hosts:
        root = next(folder for folder in groups().folders(host) if (folder / "cgroup.controllers").exists())
        units = [*root.glob("**/user.slice"), *root.glob("**/system.slice/*.s*e")]
        for name, folder in [("all", root), *((unit.name, unit) for unit in units)]:
            used[name] += int((folder / "cpu.stat").read_text().split()[1])
    return used


class IdleBench(Bench):
    """Sample the CPU time before each timed run."""

    @property
    def inventory(self) -> Path:
        return Operator(self.lab, {}).inventory

    def create(self, baseline: Path) -> None:
        self.destroy()
        run([sys.executable, "-m", "lab.hosts", "create", f"--inventory={HOSTS}"])
        Operator(self.lab, {}, baseline).init_with_guest()
        provide(self.lab)

    def destroy(self) -> None:
        run([sys.executable, "-m", "lab.hosts", "destroy", f"--inventory={HOSTS}"])

    def time_site(self, step: str, checkout: Path) -> Timing:
        site = Operator(self.lab, {}).connect()
        for number in range(len(site.guests()), VMS):
            site.start(f"idle-{number}")
        before = read_cpu_time(self.lab)
        time.sleep(SECONDS)
        percent = {unit: used / SECONDS / 1e4 for unit, used in (read_cpu_time(self.lab) - before).most_common(12)}
        state.write(self.lab.folder / f"idle-{step}.json", percent)
        baseline = json.loads((self.lab.folder / "idle-baseline.json").read_text())
        self.report(f"{step}, in % of a core: {', '.join(f'{unit} {used:.0f}' for unit, used in percent.items())}")
        self.report(f"ratio of CPU time {percent['all'] / baseline['all']:.2f}")
        return super().time_site(step, checkout)


def main() -> None:
    if not os.environ.get("ONE_SOURCE"):
        sys.exit("Set ONE_SOURCE to a real OpenNebula: the test double has no probes.")
    secrets(HOSTS)
    os.environ["ANSIBLE_VAULT_PASSWORD_FILE"] = str(HOSTS / ".vault-password")
    try:
        bench = IdleBench("idle", read_lab(HOSTS))
        state.belongs_here(bench.lab.name)
        bench.measure()
        bench.destroy()
    except LabError as error:
        sys.exit(f"{error}\nTo continue on this lab: make bench ROUNDS=idle")


if __name__ == "__main__":
    main()
