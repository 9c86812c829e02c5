# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command nebula-backup-copy."""

from __future__ import annotations

import argparse
import fcntl
import json
import os
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from ...module_utils._backup.advice import advise_connection, find_port
from ...module_utils._backup.location import SFTP, parse_location
from ...module_utils._punctuation import end_sentence
from ..lib.cloud import rclone
from ..lib.cloud.system import CloudError, Command, probe_port, run
from .remote import ChangedError, Remote
from .store import Store

SETTINGS = Path("/etc/nebula-backup-copy")


@dataclass(frozen=True)
class Config:
    """The settings that the role backup_copy writes."""

    name: str
    directory: str
    repository: str
    keep_days: int
    keep_months: int
    bandwidth_mbit: int = 0
    s3_key: str = ""
    s3_secret: str = field(default="", repr=False)
    s3_region: str = ""


def connect(config: Config) -> Remote:
    """Return the repository. An SFTP server's keys are accepted on first use, as on the cloud's hosts."""
    location = parse_location(config.repository)
    environment = rclone.build_environment(location, config.s3_key, config.s3_secret, config.s3_region)
    if location.kind == SFTP:
        known = Path(config.directory, f".known_hosts-{location.authority}")
        if not known.exists() or not known.stat().st_size:
            # ssh-keyscan does not say why it fails.
            if error := probe_port(location.host, find_port(location)):
                raise CloudError(f"Cannot open {config.repository}: {error}")
            scan = ["ssh-keyscan", "-T", "20", "-p", environment["RCLONE_SFTP_PORT"], location.host]
            known.write_bytes(run(Command(scan, title=f"Connecting to {location.authority}")))
        environment.update(RCLONE_SFTP_KEY_FILE=str(SETTINGS / "ssh_key"), RCLONE_SFTP_KNOWN_HOSTS_FILE=str(known))
    return Remote(rclone.locate(location), environment, config.bandwidth_mbit * 10**6 // 8 // 1024)


def explain(config: Config, error: str) -> str:
    """Add the remedy to an error of the repository's server."""
    location = parse_location(config.repository)
    if "knownhosts: key" in error:
        remedy = (
            f"{location.host} shows another host key than before. If it was not reinstalled, another machine has its "
            f"address. If it was, delete .known_hosts-{location.authority} in {config.directory}"
        )
    elif "unable to authenticate" in error:
        remedy = (
            f"{location.host} rejects the cloud's SSH key. If one_backup_password has changed, run "
            f"nebula.ha.backup_copy. Otherwise, add the output of `ssh-keygen -y -f {SETTINGS}/ssh_key` to "
            f"~{location.user}/.ssh/authorized_keys there"
        )
    else:
        remedy = advise_connection(location, error)
    return f"{error}. {remedy}" if remedy else error


def pull(config: Config, store: Store, remote: Remote, now: float) -> str:
    """Make a generation. Expiry comes first, so that a lower retention frees a full disk."""
    store.expire(config.keep_days, config.keep_months)
    try:
        name, damaged = store.pull(remote, now)
    except ChangedError:
        name, damaged = store.pull(remote, now)
    if damaged:
        raise CloudError(
            f"Generation {name} lacks files that are damaged or forged in the repository: {len(damaged)}, such as "
            f"{damaged[0]}. Earlier generations are not affected"
        )
    remote.leave_receipt(config.name, now)
    return f"Generation {name} is up to date."


def describe(store: Store) -> Iterator[str]:
    """List the generations. Unusual numbers of new or removed snapshots help to date a break-in."""
    yield f"{'GENERATION':<30}{'SNAPSHOTS':>10}{'NEW':>8}{'REMOVED':>8}"
    before: set[str] = set()
    for name in store.generations():
        patterns = ("control-plane/snapshots/*", "vms/*/snapshots/*")
        found = {file.name for pattern in patterns for file in (store.root / name).glob(pattern)}
        yield f"{name:<30}{len(found):>10}{len(found - before):>8}{len(before - found):>8}"
        before = found


def _execute(config: Config, options: argparse.Namespace) -> str:
    store = Store(Path(config.directory))
    if options.command == "list":
        return "\n".join(describe(store))
    with (store.root / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise CloudError("A pull or push is running. To end a pull: systemctl stop nebula-backup-copy") from None
        try:
            if options.command == "pull":
                return pull(config, store, connect(config), time.time())
            store.push(connect(config), name := Path(options.generation.strip()).name)
        except CloudError as error:
            raise CloudError(explain(config, str(error))) from None
        return f"{config.repository} now holds generation {name}."


def main(arguments: list[str]) -> int:
    """Run a command."""
    parser = argparse.ArgumentParser("nebula-backup-copy", description="Keep a protected copy of a cloud's backups.")
    actions = parser.add_subparsers(dest="command", metavar="COMMAND", required=True)
    actions.add_parser("pull", help="copy the repository's present state as a new generation")
    actions.add_parser("list", help="list the generations")
    push = actions.add_parser("push", help="write a generation to the repository, which must be empty")
    push.add_argument("generation", help="as listed")
    options = parser.parse_args(arguments)
    os.umask(0o077)
    try:
        print(_execute(Config(**json.loads((SETTINGS / "config.json").read_bytes())), options))
    except (CloudError, OSError) as error:
        # The server chooses a part of rclone's messages.
        print("".join(filter(str.isprintable, end_sentence(str(error)))), file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 1
    return 0
