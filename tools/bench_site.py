"""Time a run of site.yml without changes, at the baseline commit and in this checkout.

    make bench ROUNDS=site                     both layouts
    make bench ROUNDS='site hyperconverged'    three hosts with Ceph, monitoring and backups
    make bench ROUNDS='site scale'             the layout of make lab, with 20 nodes
    make bench ROUNDS='site scale keep'        keeps the lab, to time this checkout again

For each layout, the baseline deploys the cloud and is timed; then this checkout takes the cloud over and is timed.
Last, it adds a network with --tags resources.
Each timed run starts with an open SSH connection to every host, and keeps it. After a failure or an interruption the
lab stays, and the next call for that layout continues on it. Each step has a log in tests/output/bench-site/.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import ClassVar

from lab.hosts import state
from lab.hosts.inventory import read_lab
from lab.hosts.plan import Lab, LabError
from lab.hosts.state import CHECKOUT
from lab.molecule import earlier

LAYOUTS = {
    # Both commits accept this inventory once it is ported. Those of later formats describe only the lab's hosts.
    "hyperconverged": CHECKOUT / "molecule/takeover/format3/inventory",
    "scale": CHECKOUT / "molecule/scale/inventory",
}
LOGS = CHECKOUT / "tests/output/bench-site"
RECAP = re.compile(r"^\S+ +: ok=(\d+) +changed=(\d+) .*\bskipped=(\d+)", re.MULTILINE)
# With ansible.cfg's ControlPersist of 60 s, the slower run would also reconnect more often.
SSH_ARGS = "-o ControlMaster=auto -o ControlPersist=30m -o ConnectTimeout=90 -o ServerAliveInterval=30"


@dataclass(frozen=True)
class Timing:
    """A run's duration, the controller's CPU time, its number of tasks, and its results summed over the hosts."""

    seconds: float
    cpu_seconds: float
    tasks: int
    ok: int
    skipped: int

    def __str__(self) -> str:
        results = f"{self.tasks} tasks, {self.ok} ok and {self.skipped} skipped on all hosts"
        return f"{self.seconds:.0f} s, {self.cpu_seconds:.0f} s of CPU time, {results}"


def read_cpu_time() -> float:
    """Return the CPU time of all child processes that have ended. SSH's shared connections are not among them."""
    times = os.times()
    return times.children_user + times.children_system


def parse_timing(log: Path, seconds: float, cpu_seconds: float) -> Timing:
    """Count the tasks and results in the log of a run, which must have changed nothing."""
    output = log.read_text(encoding="utf-8", errors="replace")
    hosts = [tuple(map(int, counts)) for counts in RECAP.findall(output)]
    if not hosts:
        raise LabError(f"{log} has no recap.")
    ok, changed, skipped = map(sum, zip(*hosts, strict=True))
    if changed:
        raise LabError(f"The timed run is invalid, because it has changed={changed}: see {log}.")
    return Timing(seconds, cpu_seconds, len(re.findall(r"^TASK \[", output, re.MULTILINE)), ok, skipped)


@dataclass(frozen=True)
class Bench:
    """The steps of the measurement on one layout's lab."""

    layout: str
    lab: Lab
    baseline_format: ClassVar[int] = 7

    @property
    def inventory(self) -> Path:
        """The ported copy of the layout's inventory."""
        return LOGS / f"{self.layout}-inventory"

    def log(self, step: str) -> Path:
        return LOGS / f"{self.layout}-{step}.log"

    def execute(self, step: str, checkout: Path, program: str, *arguments: str) -> float:
        """Run a program of the virtual environment on the layout's inventory, and return its duration in seconds."""
        inventory, log = self.inventory, self.log(step)
        environment = os.environ | {
            "ANSIBLE_CONFIG": str(checkout / "ansible.cfg"),
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_SSH_ARGS": SSH_ARGS,
            "ANSIBLE_STDOUT_CALLBACK": "ansible.builtin.default",
            "ANSIBLE_VAULT_PASSWORD_FILE": str(inventory / ".vault-password"),
        }
        if not (inventory / ".vault-password").exists():
            del environment["ANSIBLE_VAULT_PASSWORD_FILE"]
        command = [str(checkout / ".venv/bin" / program), *arguments, f"--inventory={inventory}"]
        log.parent.mkdir(parents=True, exist_ok=True)
        start = time.monotonic()
        with log.open("w", encoding="utf-8") as stream:
            done = subprocess.run(
                command,
                cwd=checkout,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=subprocess.STDOUT,
                check=False,
            )
        if done.returncode:
            raise LabError(f"The step {step} failed with exit status {done.returncode}: see {log}.")
        return time.monotonic() - start

    def create(self, baseline: Path) -> None:
        """Replace any lab of this name with fresh hosts."""
        shutil.rmtree(self.inventory, ignore_errors=True)
        earlier.port_inventory(shutil.copytree(LAYOUTS[self.layout], self.inventory))
        self.execute("destroy", CHECKOUT, "python", "-m", "lab.hosts", "destroy", "--abandoned")
        self.execute("secrets", baseline, "ansible-playbook", "playbooks/secrets.yml")
        self.execute("create", CHECKOUT, "python", "-m", "lab.hosts", "create")

    def destroy(self) -> None:
        self.execute("destroy", CHECKOUT, "python", "-m", "lab.hosts", "destroy")

    def deploy(self, step: str, checkout: Path) -> None:
        """Run site.yml, which may change the hosts. This also fills the bytecode caches for the timed run."""
        self.report(f"{step} started, see {self.log(step)}")
        seconds = self.execute(
            step, checkout, "ansible-playbook", "playbooks/site.yml", "--extra-vars=health_attempts=12"
        )
        self.report(f"{step} took {seconds:.0f} s")

    def time_site(self, step: str, checkout: Path) -> Timing:
        """Connect to all hosts, and then time site.yml."""
        self.execute("connect", checkout, "ansible", "all", "--module-name=ansible.builtin.ping")
        used = read_cpu_time()
        seconds = self.execute(step, checkout, "ansible-playbook", "playbooks/site.yml")
        return parse_timing(self.log(step), seconds, read_cpu_time() - used)

    def time_resources(self) -> float:
        """Add a network with --tags resources. Its name is new, because a lab may be kept."""
        network = {"VN_MAD": "bridge", "BRIDGE": "br0", "AR": {"TYPE": "IP4", "IP": "192.0.2.1", "SIZE": 1}}
        declared = json.dumps({"resources_networks": {f"bench-{time.time():.0f}": network}})
        options = ("--tags=resources", f"--extra-vars={declared}")
        seconds = self.execute("resources", CHECKOUT, "ansible-playbook", "playbooks/site.yml", *options)
        log = self.log("resources")
        if not any(int(changed) for _ok, changed, _skipped in RECAP.findall(log.read_text(encoding="utf-8"))):
            raise LabError(f"The timed run is invalid, because it added no network: see {log}.")
        return seconds

    def report(self, message: str) -> None:
        print(f"{self.layout}: {message}", flush=True)

    def measure(self) -> None:
        """Print the timings of both commits. The progress is stored in the lab's directory, for resuming."""
        baseline, path = earlier.checkout(self.baseline_format), self.lab.folder / "bench.json"
        if path.exists():
            self.report(f"continuing on the lab {self.lab.name}")
        else:
            self.create(baseline)
            state.write(path, {})
        progress = json.loads(path.read_text(encoding="utf-8"))
        if "deployed" not in progress:
            self.deploy("deployment", baseline)
            progress["deployed"] = True
            state.write(path, progress)
        if "baseline" not in progress:
            progress["baseline"] = asdict(self.time_site("baseline", baseline))
            state.write(path, progress)
        before = Timing(**progress["baseline"])
        self.report(f"{baseline.name[:7]} without changes: {before}")
        self.deploy("takeover", CHECKOUT)
        after = self.time_site("checkout", CHECKOUT)
        self.report(f"this checkout without changes: {after}")
        self.report(
            f"ratio {after.seconds / before.seconds:.2f}, of CPU time {after.cpu_seconds / before.cpu_seconds:.2f}"
        )
        seconds = self.time_resources()
        self.report(f"a new network with --tags resources: {seconds:.0f} s, {seconds / after.seconds:.2f} of a run")


def main(arguments: Sequence[str]) -> int:
    layouts, keep = [word for word in arguments if word != "keep"] or list(LAYOUTS), "keep" in arguments
    if unknown := set(layouts) - set(LAYOUTS):
        sys.exit(f"There is no layout {', '.join(sorted(unknown))}: choose from {', '.join(LAYOUTS)}.")
    if keep and len(layouts) > 1:
        sys.exit(f"A running lab would slow down the next one: select one of {', '.join(LAYOUTS)} with keep.")
    for layout in layouts:
        try:
            bench = Bench(layout, read_lab(LAYOUTS[layout]))
            state.belongs_here(bench.lab.name)
            bench.measure()
            if not keep:
                bench.destroy()
        except (LabError, KeyboardInterrupt) as error:
            sys.exit(
                f"{str(error) or 'Interrupted.'}\n"
                f"To continue on this lab: make bench ROUNDS='site {layout}{' keep' if keep else ''}'\n"
                f"To remove it: make lab-destroy LAB_INVENTORY={LAYOUTS[layout].relative_to(CHECKOUT)}"
            )
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
