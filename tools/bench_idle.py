"""Measure the CPU time of an idle cloud with two VMs, at the baseline commit and in this checkout.

    make bench ROUNDS=idle ONE_SOURCE=...
    python -m tools.bench_idle baseline      only the CPU time of the lab as it is, which later ratios refer to
    python -m tools.bench_idle standing      only the CPU time and nebula-ha status, on the lab as it is

The cloud is that of `init` with monitoring, on a real OpenNebula. NEBULA_INVENTORY selects another such lab for the
last two commands. The first one's steps are those of bench_site.py, whose figures are printed too.
"""

from __future__ import annotations

import contextlib
import json
import os
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab.hosts import access, state
from lab.hosts.cgroups import groups
from lab.hosts.inventory import read_lab
from lab.hosts.plan import Lab, LabError
from lab.hosts.run import run
from lab.up import secrets
from tests.support.backup.steps import terminate
from tests.support.guests.cloud import provide
from tests.support.new_inventory import Operator
from tools.bench_site import Bench, Timing

HOSTS = state.CHECKOUT / "molecule/first-install/inventory"
VMS = 2
# The period of the nodes' slowest frequent probe, MONITOR_HOST.
SECONDS = 120
MIN_PERCENT = 0.1
# The target for the CPU time of all hosts, as a multiple of the baseline's.
TARGET_RATIO = 1.05
# The instances of a template share a slice.
OURS = ("nebula-", "system-nebula")
# Our units that only run a packaged program.
PACKAGED = ("nebula-prometheus", "nebula-alertmanager", "nebula-node-exporter", "nebula-loopback")
# 100 calls, which span several rounds of monitoring. A cloud that needs more than 300 s for them gets fewer.
STATUS_SCRIPT = """TIMEFORMAT=%R; for _ in {1..100}; do
{ time nebula-ha status </dev/null &>/dev/null; } 2>&1; echo $?; ((SECONDS < 300)) || break; sleep 0.1; done"""


def read_cpu_time(lab: Lab) -> Counter[tuple[str, str]]:
    """Return the microseconds of CPU time by host and unit. OpenNebula's probes run in user.slice."""
    used: Counter[tuple[str, str]] = Counter()
    for host in lab.hosts:
        root = next(folder for folder in groups().folders(host) if (folder / "cgroup.controllers").exists())
        # Unlike glob, os.walk skips the cgroups that vanish meanwhile.
        found = (Path(path) for path, _, _ in os.walk(root))
        units = [one for one in found if any(map(one.match, ("user.slice", "system.slice", "system.slice/*.s*e")))]
        for name, folder in [("all", root), *((unit.name, unit) for unit in units)]:
            # The unit of a timer or a request may have ended meanwhile.
            with contextlib.suppress(OSError):
                used[host.name, name] += int((folder / "cpu.stat").read_text().split()[1])
    return used


def measure_idle(lab: Lab, report: Callable[[str], None]) -> dict[str, float]:
    """Report and return the CPU time of all hosts by unit, in percent of a core."""
    before = read_cpu_time(lab)
    time.sleep(SECONDS)
    used: Counter[str] = Counter()
    for (_host, unit), own in (read_cpu_time(lab) - before).items():
        used[unit] += own
    # A timer's unit leaves its time only in the slice. The frequent ones are ours, but for one shell script.
    lasting = sum(own for unit, own in used.items() if unit not in ("all", "user.slice", "system.slice"))
    used["timers"] = used.pop("system.slice") - lasting
    used["ours"] = used["timers"] + sum(own for unit, own in used.items() if unit.startswith(OURS))
    used["programs"] = used["ours"] - sum(own for unit, own in used.items() if unit.startswith(PACKAGED))
    percent = {unit: own / SECONDS / 1e4 for unit, own in used.most_common()}
    report(f"in % of a core: {', '.join(f'{unit} {own:.1f}' for unit, own in percent.items() if own >= MIN_PERCENT)}")
    return percent


def compare_idle(lab: Lab, step: str, report: Callable[[str], None]) -> None:
    """Measure and store the CPU time. Any step but the baseline also reports its ratios, and times nebula-ha status."""
    percent, path = measure_idle(lab, report), lab.folder / "idle-baseline.json"
    state.write(lab.folder / f"idle-{step}.json", percent)
    if step == "baseline":
        return
    if path.exists():
        baseline = json.loads(path.read_text())
        for key in ("all", "ours", "programs"):
            report(f"ratio of CPU time, {key}: {percent[key] / baseline[key]:.2f}")
        report(f"the target for all is at most {TARGET_RATIO}")
    measure_status(lab, report)


def time_status(lab: Lab) -> str:
    """Describe how long nebula-ha status takes on the first host, without the SSH login."""
    command = access.ssh(lab, lab.hosts[0], "sudo", "bash")
    done = subprocess.run(command, input=STATUS_SCRIPT, capture_output=True, text=True, timeout=600, check=True)
    words = done.stdout.split()
    seconds, exits = sorted(map(float, words[::2])), Counter(words[1::2])
    return (
        f"{sum(one < 1 for one in seconds)} of {len(seconds)} calls under 1 s (target: 95 of 100), "
        f"median {statistics.median(seconds):.2f} s, longest {seconds[-1]:.2f} s, exit statuses {dict(exits)}"
    )


def measure_status(lab: Lab, report: Callable[[str], None]) -> None:
    """Time nebula-ha status in the idle cloud, and while one VM after another is created and deleted."""
    report(f"nebula-ha status when idle: {time_status(lab)}")
    site, count = Operator(lab, {}).connect(), 0
    with ThreadPoolExecutor(1) as pool:
        timed = pool.submit(time_status, lab)
        while not timed.done():
            terminate(site, site.instantiate(f"status-{time.time_ns()}"))
            count += 1
    report(f"nebula-ha status while {count} VMs come and go: {timed.result()}")


class IdleBench(Bench):
    """Sample the CPU time after each timed run, by when the services that were restarted before it have settled."""

    # Release 0.10.0.
    baseline_format = 8

    @property
    def inventory(self) -> Path:
        return Operator(self.lab, {}).inventory

    def create(self, baseline: Path) -> None:
        self.destroy()
        run([sys.executable, "-m", "lab.hosts", "create", f"--inventory={HOSTS}"])
        operator = Operator(self.lab, {}, baseline)
        operator.init_with_guest()
        operator.declare("bench", {"one_monitoring": True})
        provide(self.lab)

    def destroy(self) -> None:
        run([sys.executable, "-m", "lab.hosts", "destroy", f"--inventory={HOSTS}"])

    def time_site(self, step: str, checkout: Path) -> Timing:
        site = Operator(self.lab, {}).connect()
        for number in range(len(site.guests()), VMS):
            site.start(f"idle-{number}")
        timing = super().time_site(step, checkout)
        compare_idle(self.lab, step, lambda line: self.report(f"{step}, {line}"))
        return timing


def main() -> None:
    if sys.argv[1:] in (["baseline"], ["standing"]):
        compare_idle(read_lab(state.CHECKOUT / os.environ.get("NEBULA_INVENTORY", HOSTS)), sys.argv[1], print)
        return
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
