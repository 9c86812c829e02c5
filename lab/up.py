"""Deploy a healthy cloud on the lab server, or report why that failed: python -m lab.up --inventory DIR"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from lab import ceph, share, source
from lab.hosts import checks, machines, snapshots, state
from lab.hosts.inventory import read_lab
from lab.hosts.plan import CEPH, SHARE, Host, Lab, LabError
from lab.hosts.run import load_factor

NAME_WIDTH = 44  # matches plugins/callback/phases.py, whose output follows
MINUTES = 5  # duration of a first run on 2 idle cores, as stated in the README
# A host that shares busy cores with eleven others may take nearly a minute to respond. ansible.cfg allows 10 s.
SSH = "-o ControlMaster=auto -o ControlPersist=60s -o ConnectTimeout=90 -o ServerAliveInterval=30"


@dataclass(frozen=True)
class Phase:
    name: str
    act: Callable[[], str | None]  # returns a short summary, or None if the phase prints its own
    waits: bool = False  # wait for the earlier phases; otherwise run in parallel with them
    awaited: bool = True  # if False, later phases do not wait for this one, which runs in the background


def heading(number: int, total: int, name: str) -> str:
    return f"[{number}/{total}] {name} ".ljust(NAME_WIDTH, ".")


def perform(phases: Sequence[Phase], clock: Callable[[], float] = time.monotonic) -> None:
    def timed(phase: Phase) -> tuple[float, str | None]:
        begun = clock()
        result = phase.act()
        return clock() - begun, result

    with ThreadPoolExecutor() as pool:
        early = {phase.name: pool.submit(timed, phase) for phase in phases if not phase.waits}
        try:
            for number, phase in enumerate(phases, 1):
                print(heading(number, len(phases), phase.name), end=" ", flush=True)
                if not phase.awaited and not early[phase.name].done():
                    print("continues in the background", flush=True)
                    continue
                try:
                    seconds, result = timed(phase) if phase.waits else early[phase.name].result()
                except LabError:
                    print("failed", flush=True)
                    raise
                if result is not None:
                    print(f"{seconds:6.1f} s  {result}", flush=True)
        finally:
            for future in early.values():
                future.result()  # raise a background phase's error, which is the cause of any later one


def playbook(inventory: Path, name: str, *options: str, quiet: bool, checkout: Path = state.CHECKOUT) -> None:
    """Run a playbook of a checkout, by default this one, with the inventory's own vault password."""
    settings = {"ANSIBLE_CONFIG": str(checkout / "ansible.cfg"), "ANSIBLE_SSH_ARGS": SSH}
    environment = {**os.environ, **settings}
    command = [str(checkout / ".venv/bin/ansible-playbook"), f"--inventory={inventory.resolve()}"]
    # Pass the vault password file as an option, not in the environment: the final report prints commands with it.
    password = inventory / ".vault-password"
    if password.exists():
        command.append(f"--vault-password-file={password.resolve()}")
    command += [str(checkout / f"playbooks/{name}.yml"), *options]
    done = subprocess.run(command, cwd=checkout, env=environment, capture_output=quiet, text=True, check=False)
    if done.returncode != 0:
        if quiet:
            print(f"\n{done.stdout}{done.stderr}", file=sys.stderr)
        raise LabError(f"playbooks/{name}.yml failed with exit status {done.returncode}: see its output above.")


def packages(lab: Lab, choice: source.Choice) -> str:
    source.publish(lab, choice)
    found = list(lab.repository.glob("*.deb"))
    return f"{len(found)} packages in {lab.repository}" if found else f"the hosts download them from {choice.origin}"


def hosts(lab: Lab, inventory: Path) -> str:
    missing = [host for host in lab.hosts if state.record(host) is None]
    machines.create(lab, inventory)
    return f"{len(missing)} created, {len(lab.hosts)} reachable by SSH"


def secrets(inventory: Path) -> str:
    if all((inventory / path).exists() for path in snapshots.SECRETS):
        return f"unchanged in {inventory / snapshots.SECRETS[0]}"
    playbook(inventory, "secrets", quiet=True)
    return f"written to {inventory / snapshots.SECRETS[0]}"


def cloud(inventory: Path) -> None:
    print(flush=True)
    playbook(inventory, "site", quiet=False)


def kinds(lab: Lab) -> dict[str, list[Host]]:
    """Group the hosts by their inventory groups, one entry per line of output."""
    found: dict[str, list[Host]] = {}
    for host in lab.hosts:
        found.setdefault(", ".join(sorted(host.groups - {"all", "ungrouped"})) or "others", []).append(host)
    return found


def render_banner(lab: Lab, choice: source.Choice) -> str:
    rows = [(kind, ", ".join(f"{host.name} {host.address}" for host in hosts)) for kind, hosts in kinds(lab).items()]
    if lab.floating is not None:
        rows.append(("virtual IP", str(lab.floating)))
    width = max(len(kind) for kind, _ in rows)
    return (
        f"The lab {lab.name} in {lab.subnet}\n"
        + "".join(f"  {kind.ljust(width)}  {text}\n" for kind, text in rows)
        + f"Package source: {choice.describe()}\n"
        f"A first run takes about {MINUTES} minutes on 2 cores, longer on a slow connection{_delay()}.\n"
        "Later runs skip what is already done.\n"
    )


def _delay() -> str:
    """Estimate the run time under the current load. Half of a run is waiting, which load does not slow down."""
    factor = (1 + load_factor()) / 2
    return f", and about {MINUTES * factor:.0f} at the current load" if factor > 1.2 else ""


def render_summary(lab: Lab, choice: source.Choice, seconds: float) -> str:
    return (
        f"\nPackage source: {choice.describe()}\n"
        f"This took {int(seconds // 60)} min {int(seconds % 60)} s. The login is shown above. Next commands:\n"
        "  make lab-status\n"
        "      show the status of the hosts\n"
        f"  make lab-shell HOST={lab.hosts[0].name}\n"
        "      open a shell on that host; sudo -u oneadmin onezone show 0 shows the zone\n"
        "  make lab\n"
        "      apply changes, or continue an interrupted run\n"
        "  make lab-destroy\n"
        "      remove everything\n"
    )


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(
        prog="python -m lab.up", description="Deploy a cloud on this computer and check it."
    )
    parser.add_argument("--inventory", type=Path, required=True)
    inventory = parser.parse_args(arguments).inventory
    begun = time.monotonic()
    checks.check_root()
    lab = read_lab(inventory)
    state.belongs_here(lab.name)
    checks.check_machine(lab)
    machines.prepare_lab(lab, inventory)
    choice = source.choose_and_save(lab, lab.source)
    # Existing hosts mount the shared storage at boot. New ones mount it late in the deployment.
    hosts_exist = any(state.record(host) for host in lab.hosts)
    print(render_banner(lab, choice), flush=True)
    perform(
        [
            Phase("Packages", lambda: packages(lab, choice)),
            Phase("Secrets", lambda: secrets(inventory)),
            *([Phase("Storage", lambda: share.provide(lab, inventory), awaited=hosts_exist)] if lab.of(SHARE) else []),
            *([Phase("Ceph", lambda: ceph.provide(lab, inventory))] if lab.of(CEPH) else []),
            Phase("Hosts", lambda: hosts(lab, inventory), waits=hosts_exist),
            Phase("Cloud", lambda: cloud(inventory), waits=True),
        ]
    )
    print(render_summary(lab, choice, time.monotonic() - begun), end="", flush=True)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except LabError as error:
        print(error, file=sys.stderr)
        sys.exit(1)
    except KeyboardInterrupt:
        sys.exit("Interrupted: run make lab to continue, or make lab-destroy to remove the lab.")
