"""The command line for lab hosts: python -m lab.hosts VERB --inventory DIR"""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

from lab import ceph, share, source
from lab.hosts import access, checks, machines, network, snapshots, state
from lab.hosts.cgroups import groups
from lab.hosts.inventory import read_lab
from lab.hosts.plan import CEPH, SHARE, Host, Lab, LabError


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m lab.hosts", description="Manage the hosts of a lab that an Ansible inventory describes."
    )
    verbs = parser.add_subparsers(dest="verb", required=True)
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("--inventory", type=Path, required=True, help="directory with hosts.yml and group_vars")
    create = verbs.add_parser("create", parents=[common], help="create missing hosts, start all, and wait for SSH")
    create.add_argument("--from-snapshot", metavar="NAME", help="boot the hosts from the snapshot NAME")
    snapshot = verbs.add_parser(
        "snapshot", parents=[common], help="stop the hosts, save the snapshot NAME, and start them again"
    )
    snapshot.add_argument("--stay-down", action="store_true", help="leave the hosts stopped")
    forget = verbs.add_parser("forget", parents=[common], help="remove the snapshot NAME")
    for one in (snapshot, forget):
        one.add_argument("name", metavar="NAME")
    listing = verbs.add_parser("snapshots", parents=[common], help="list the snapshots that match this inventory")
    listing.add_argument("--current", action="store_true", help="only recent ones with this checkout's product code")
    destroy = verbs.add_parser("destroy", parents=[common], help="remove the lab's hosts, network and state")
    destroy.add_argument(
        "--abandoned", action="store_true", help="also destroy another checkout's lab if none of its hosts is running"
    )
    verbs.add_parser("status", parents=[common], help="show the status of each host")
    for verb, text in (
        ("shell", "open a shell on the host, or run the command after --"),
        ("kill", "simulate a power loss of the host"),
        ("start", "boot a stopped host"),
        ("stop", "shut the host down gracefully"),
        ("freeze", "pause all processes of the host"),
        ("thaw", "resume a frozen host"),
        ("cut", "take the host's network links down"),
        ("heal", "bring the host's network links up"),
    ):
        one = verbs.add_parser(verb, parents=[common], help=text)
        one.add_argument("host", metavar="HOST")
    end = arguments.index("--") if "--" in arguments else len(arguments)
    options = parser.parse_args(arguments[:end])
    options.command = arguments[end + 1 :]
    return options


def get_created_host(lab: Lab, name: str) -> Host:
    """Return a lab host, which must exist: traffic to an address outside the lab would leave the lab server."""
    host = lab.host(name)
    if state.record(host) is None:
        raise LabError(f"{name} has not been created: run create.")
    return host


def run_host_command(lab: Lab, verb: str, host: Host) -> None:
    runner = groups()
    if verb == "kill":
        machines.power_cut(host)
    elif verb == "start":
        machines.power_on(lab, host)
    elif not runner.running(host):
        raise LabError(f"{host.name} is not running: start it first.")
    elif verb == "stop":
        runner.halt(host)
        runner.clear(host)
    elif verb in ("freeze", "thaw"):
        runner.freeze(host, thaw=verb == "thaw")
    else:
        network.switch(host, "down" if verb == "cut" else "up")


def status(lab: Lab) -> None:
    runner = groups()
    rows = [("HOST", "ADDRESS", "STATE", "LINK"), *(machines.describe(host, runner) for host in lab.hosts)]
    widths = [max(len(row[column]) for row in rows) for column in range(4)]
    for row in rows:
        print("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip())


def bring_up(lab: Lab, inventory: Path) -> None:
    """Start the storage servers first, because other hosts mount the storage at boot."""
    if lab.of(SHARE):
        share.provide(lab, inventory)
    if lab.of(CEPH):
        ceph.provide(lab, inventory)
    machines.create(lab, inventory)


def main(arguments: list[str]) -> None:
    options = parse(arguments)
    checks.check_root()
    lab = read_lab(options.inventory)
    if not (options.verb == "destroy" and options.abandoned and not machines.is_any_running(lab.name)):
        state.belongs_here(lab.name)
    if options.verb == "create":
        checks.check_machine(lab)
        if options.from_snapshot:
            snapshots.restore(lab, options.inventory, options.from_snapshot)
        machines.prepare_lab(lab, options.inventory)
        choice = source.choose_and_save(lab, lab.source)
        if not options.from_snapshot:  # a snapshot includes its hosts' package repository and signing key
            source.publish(lab, choice)
        bring_up(lab, options.inventory)
    elif options.verb == "destroy":
        machines.destroy(lab.name)
    elif options.verb == "snapshot":
        snapshots.take(lab, options.inventory, options.name)
        if not options.stay_down:
            bring_up(lab, options.inventory)
    elif options.verb == "forget":
        snapshots.forget(lab, options.name)
    elif options.verb == "snapshots":
        for name in snapshots.list_matching(lab, options.inventory):
            if not options.current or snapshots.is_current(lab, name):
                print(name)
    elif options.verb == "status":
        status(lab)
    elif options.verb == "shell":
        command = access.ssh(lab, get_created_host(lab, options.host), *options.command)
        os.execvp(command[0], command)
    else:
        run_host_command(lab, options.verb, get_created_host(lab, options.host))


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except LabError as error:
        print(error, file=sys.stderr)
        sys.exit(1)
    except KeyboardInterrupt:
        sys.exit("Interrupted: repeat the command to continue, or run destroy to remove the lab.")
