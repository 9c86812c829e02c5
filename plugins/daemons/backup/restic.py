# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The restic repositories below the configured location, with the commands of restic 0.14 and later."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from ...module_utils._backup.location import S3
from ...module_utils._network.proxy import RUNNER
from ..lib.cloud.model import Point
from ..lib.cloud.system import CloudError, Command, UnresponsiveError, run
from ..lib.cloud.transfer import Report, transfer
from .config import SERVER, Config

CONTROL_PLANE, VMS = "control-plane", "vms"
# The length of the IDs that restic shows and OpenNebula stores.
SHORT = 8
# The file name of a snapshot that was read from a stream.
STREAM = "data"
# restic 0.18 retries a request for 15 minutes, even if the server has rejected its region.
OPEN_S = 45
# A host that runs out of memory kills restic before any VM.
FIRST_VICTIM = ("choom", "-n", "1000", "--")


@dataclass(frozen=True)
class Snapshot:
    """A snapshot. Its short `id` is for people and records, and may collide. Most tags have the form NAME=VALUE."""

    id: str
    time: float
    tags: tuple[str, ...] = ()
    paths: tuple[str, ...] = ()
    other_digits: str = ""

    @property
    def full_id(self) -> str:
        """The ID for restic's commands."""
        return self.id + self.other_digits

    @property
    def vm(self) -> int:
        """The VM that a tag of OpenNebula's or of stopped_vms.py names, or -1."""
        return next((int(found[1]) for tag in self.tags if (found := re.fullmatch(r"(?:one-|vm=)([0-9]+)", tag))), -1)

    def may_be_of(self, vm: int) -> bool:
        """Return whether no tag names another VM."""
        return self.vm in (vm, -1)

    def values(self, name: str) -> list[str]:
        """Return the values of all tags with a name."""
        return [tag[len(name) + 1 :] for tag in self.tags if tag.startswith(f"{name}=")]

    def value(self, name: str) -> str:
        """Return the value of a tag, or an empty string."""
        return next(iter(self.values(name)), "")


def parse_snapshots(items: Iterable[Mapping[str, Any]] | None) -> list[Snapshot]:
    """Convert the output of `restic snapshots --json`, oldest first."""

    def read_time(text: str) -> float:
        return datetime.fromisoformat(re.sub(r"\.\d+", "", text)).timestamp()

    def parse(item: Mapping[str, Any]) -> Snapshot:
        tags, paths = tuple(item.get("tags") or ()), tuple(item["paths"])
        return Snapshot(item["id"][:SHORT], read_time(item["time"]), tags, paths, item["id"][SHORT:])

    return sorted(map(parse, items or ()), key=lambda snapshot: snapshot.time)


def find_snapshot(snapshots: Iterable[Snapshot], vm: int, point: Point) -> Snapshot | None:
    """Return the snapshot of a VM's backup. Its VM, and then its time, tell it from others with that short ID."""
    matches = (one for one in snapshots if one.id == point.snapshot and one.may_be_of(vm))
    return min(matches, key=lambda one: abs(one.time - point.time), default=None)


class Repository:
    """One repository. restic runs as oneadmin, who has the SSH key and may read storage with root_squash."""

    def __init__(self, url: str, environment: Mapping[str, str], as_oneadmin: bool = True, upload_kib: int = 0) -> None:
        # The cache holds only metadata. Without --cleanup-cache, that of a former repository would stay for good.
        self._options = ["--quiet", "--cleanup-cache", *([f"--limit-upload={upload_kib}"] if upload_kib else [])]
        self._command = Command((), as_oneadmin, {"RESTIC_REPOSITORY": url, **environment})

    @classmethod
    def of(cls, config: Config, directory: str = CONTROL_PLANE) -> Repository:
        """Return the repository in a directory of the configured location."""
        location = config.location
        environment = {"RESTIC_PASSWORD": config.password if directory == CONTROL_PLANE else config.vms_password}
        if location.kind != S3:
            return cls(f"sftp:{SERVER}:{location.path}/{directory}", environment, upload_kib=config.bandwidth_kib)
        environment.update(
            AWS_ACCESS_KEY_ID=config.s3_key, AWS_SECRET_ACCESS_KEY=config.s3_secret, AWS_DEFAULT_REGION=config.s3_region
        )
        return cls(f"{location}/{directory}", environment, upload_kib=config.bandwidth_kib)

    def command(self, *arguments: str) -> Command:
        """Return a restic command for this repository."""
        runner = [*FIRST_VICTIM, *([RUNNER] if os.path.exists(RUNNER) else [])]
        return replace(
            self._command, arguments=[*runner, "restic", *self._options, *arguments], title=f"restic {arguments[0]}"
        )

    def identify(self, create: bool = False) -> str:
        """Return the repository's ID, which survives a move to another location."""
        try:
            return self._read_id()
        except CloudError as error:
            if not create or isinstance(error, UnresponsiveError) or "wrong password" in str(error):
                raise
        # restic reports an unreachable repository like a missing one. It never initializes one that exists.
        run(self.command("init"))
        return self.identify()

    def _read_id(self) -> str:
        try:
            return str(json.loads(run(self.command("cat", "config", "--no-lock"), timeout=OPEN_S))["id"][:SHORT])
        except UnresponsiveError as error:
            # restic 0.18 also retries while it asks for the region of a bucket that `restic init` has yet to create.
            if "bucket does not exist" in str(error):
                raise CloudError("the bucket does not exist") from None
            raise

    def snapshots(self) -> list[Snapshot]:
        """List all snapshots, oldest first."""
        return parse_snapshots(json.loads(run(self.command("snapshots", "--json", "--no-lock"))))

    def save_stream(self, producer: Command, tags: Iterable[str], total: int = 0, report: Report | None = None) -> str:
        """Save a command's output and return the snapshot's ID. A failed command leaves an unused one."""
        backup = self.command("backup", "--json", "--stdin", f"--stdin-filename={STREAM}", *_tag_options(tags))
        return _read_snapshot_id(transfer(producer, backup, total=total, report=report))

    def save_files(self, paths: Iterable[str], tags: Iterable[str], report: Report) -> str:
        """Save files and return the snapshot's ID."""
        return _read_snapshot_id(transfer(self.command("backup", "--json", *_tag_options(tags), *paths), report=report))

    def stream(self, snapshot: str) -> Command:
        """Return the command that prints what save_stream has saved."""
        return self.command("dump", "--no-lock", snapshot, f"/{STREAM}")

    def unlock(self) -> None:
        """Remove the locks of processes that have died. restic waits 30 minutes for those of another host."""
        run(self.command("unlock"))


def _tag_options(tags: Iterable[str]) -> list[str]:
    return [f"--tag={tag}" for tag in tags]


def _read_snapshot_id(output: bytes) -> str:
    """Return the full ID, or the short one that restic 0.14 reports."""
    found = re.search(rb'"snapshot_id":"([0-9a-f]+)"', output)
    if found is None:
        raise CloudError("restic backup did not report a snapshot")
    return found[1].decode()
