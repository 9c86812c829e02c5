# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command nebula-backup."""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import json
import sys
from collections.abc import Iterator
from pathlib import Path

from ...module_utils._api.client import CallError, CredentialsError
from ...module_utils._punctuation import end_sentence
from ..lib.cloud.system import CloudError
from ..lib.cloud.zone import Zone
from ..lib.journal import log_restore
from . import commands, copies, rekey, repair, request
from .config import CONFIG, Config
from .restore import files
from .restore.control_plane import ControlPlaneRestore, read_position
from .service import Service

# A restore that a killed playbook has started may still be running.
LOCK = Path("/run/nebula-restore.lock")
# Single files do not wait for the restore of a VM.
FILES_LOCK = Path("/run/nebula-restore-files.lock")


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser("nebula-backup", description="Back up and restore the cloud. Run this as root.")
    actions = parser.add_subparsers(dest="command", metavar="COMMAND", required=True)
    run = actions.add_parser("run", help="make a backup now, and show its progress")
    run.add_argument("--timeout", type=int, default=0, help="seconds to wait (default: until it ends)")
    run.add_argument("--request", default="", help="an ID with which a later call continues to wait (internal)")
    actions.add_parser("list", help="list the backups")
    actions.add_parser("copies", help="show when the protected copies were last completed")
    actions.add_parser("check", help="check that the repository is usable")
    actions.add_parser("repair", help="repair the repositories that health reports as damaged").add_argument(
        "--delete", action="store_true", help="also delete the backups that remain incomplete"
    )
    vm = actions.add_parser("restore-vm", help="restore a VM as a new VM")
    vm.add_argument("vm", help="its ID or name")
    listing = actions.add_parser("list-files", help="list a directory in a VM's backup")
    fetch = actions.add_parser("restore-file", help="fetch a file from a VM's backup, or a directory as a tar archive")
    for command in (listing, fetch):
        command.add_argument("vm", help="its ID or name")
        command.add_argument("path", help="as the guest sees it, such as /etc or C:/Users")
        command.add_argument("--filesystem", default="", help="look only in this one, such as /dev/sdb1")
    fetch.add_argument("target", type=Path, help="the file to create on this host")
    confirm = actions.add_parser("confirm", help="resume HA and pruning after a restore of the control plane")
    actions.add_parser("serve", help="run the service (internal)")
    actions.add_parser("position", help="show how recent the local database is (internal)")
    actions.add_parser("rekey", help="run a step of nebula.ha.passwords (internal)").add_argument(
        "step", choices=["add", "revoke"]
    )
    zone = actions.add_parser("restore-zone", help="run a step of nebula.ha.restore (internal)")
    zone.add_argument("step", choices=["plan", "prepare", "load", "finish"])
    zone.add_argument("--whole", action="store_true")
    for command in (vm, zone, listing, fetch):
        command.add_argument("--backup", default="", help="as listed (default: the latest)")
    for command in (vm, confirm):
        command.add_argument("--dry-run", action="store_true", help="only show what would change")
    return parser.parse_args(arguments)


@contextlib.contextmanager
def _take_turn(path: Path) -> Iterator[None]:
    with path.open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print("Waiting for another restore on this front-end", file=sys.stderr, flush=True)
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _restore_vm(config: Config, options: argparse.Namespace) -> Iterator[str]:
    with contextlib.nullcontext() if options.dry_run else _take_turn(LOCK):
        yield from commands.restore_vm(config, options.vm.strip(), options.backup.strip(), options.dry_run)


def _read_files(config: Config, options: argparse.Namespace) -> Iterator[str]:
    wanted = files.Request(options.vm.strip(), options.backup.strip(), options.path, options.filesystem.strip())
    with _take_turn(FILES_LOCK):
        if options.command == "list-files":
            yield from files.list_files(config, wanted)
        else:
            yield from files.fetch(config, wanted, options.target.absolute())
            log_restore(f"{wanted.path} from a backup of VM {wanted.vm}")


def _restore_zone(config: Config, options: argparse.Namespace) -> Iterator[str]:
    restore = ControlPlaneRestore(config, options.backup.strip(), options.whole)
    # A repeated playbook passes this step on its way to follow `finish`, which may hold the lock for days.
    if options.step == "plan" and restore.is_loaded():
        yield json.dumps({"backup": restore.backup.id, "lines": []})
        return
    with _take_turn(LOCK):
        if options.step == "plan":
            yield json.dumps({"backup": restore.backup.id, "lines": restore.plan()})
        elif options.step == "prepare":
            yield from restore.prepare()
        elif options.step == "load":
            restore.load()
        else:
            yield from restore.finish()
            log_restore(f"the control plane from backup {restore.backup.id}")


def _execute(config: Config, options: argparse.Namespace) -> Iterator[str]:
    if options.command == "serve":
        Service(config).run()
    elif options.command == "run":
        yield from request.back_up(config, options.timeout, options.request)
    elif options.command == "list":
        yield from commands.list_backups(config)
    elif options.command == "copies":
        yield from copies.refresh(config, Zone.of_leader(config))
    elif options.command in ("list-files", "restore-file"):
        yield from _read_files(config, options)
    elif options.command == "check":
        yield from commands.check(config)
    elif options.command == "repair":
        yield from repair.repair(config, Zone.of_leader(config), options.delete)
    elif options.command == "confirm":
        yield from commands.confirm(config, options.dry_run)
    elif options.command == "rekey":
        yield from rekey.rekey(config, json.load(sys.stdin), options.step == "revoke")
    elif options.command == "position":
        yield json.dumps(read_position(config))
    elif options.command == "restore-vm":
        yield from _restore_vm(config, options)
    else:
        yield from _restore_zone(config, options)


def main(arguments: list[str]) -> int:
    """Run the service or a command."""
    options = parse_arguments(arguments)
    try:
        config = Config.read()
    except OSError as error:
        print(
            f"Cannot read {CONFIG}: {error.strerror}. Set one_backup_repository, and run this as root.", file=sys.stderr
        )
        return 1
    try:
        for line in _execute(config, options):
            print(line, flush=True)
    except (CloudError, CallError, CredentialsError) as error:
        print(end_sentence(str(error)), file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 0 if options.command == "serve" else 1
    return 0
