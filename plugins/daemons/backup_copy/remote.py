# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cloud's backup location, as the copying host sees it."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path

from ..lib.cloud.rclone import RCLONE, RECEIPTS
from ..lib.cloud.system import MIB, CloudError, Command, run
from ..lib.cloud.transfer import transfer
from .rules import parse_listing

# rclone's exit status for a missing directory.
NOT_FOUND = 3
LIST_S = 3600


class ChangedError(CloudError):
    """Files have vanished during a pull, as in a prune."""

    def __init__(self) -> None:
        super().__init__("Files vanished from the repository during the pull. The next one continues")


class Remote:
    """`root` is rclone's name for the location, with a final slash."""

    def __init__(self, root: str, environment: Mapping[str, str], download_kib: int = 0) -> None:
        self.root = root
        self._environment = environment
        self._download_kib = download_kib

    def _command(self, *arguments: str, statuses: tuple[int, ...] = (0,)) -> Command:
        return Command([*RCLONE, *arguments], False, self._environment, f"rclone {arguments[0]}", statuses)

    def list_files(self, *patterns: str) -> dict[str, int]:
        """Return the sizes of the files that match a pattern in any of the repositories."""
        filters = [f"--include=/{name}/{pattern}" for name in ("control-plane", "vms/*") for pattern in patterns]
        arguments = ["lsf", "--recursive", "--files-only", "--format=sp", *filters, self.root]
        output = run(self._command(*arguments, statuses=(0, NOT_FOUND)), timeout=LIST_S)
        return parse_listing(output.decode(errors="replace"))

    def list_consistent(self) -> dict[str, int]:
        """List all files, without a lock that would hold up the cloud.

        restic writes data, its index and then the snapshot, so the reverse order finds all that a snapshot needs.
        A prune deletes an index before its data.
        """
        snapshots = self.list_files("snapshots/*")
        indexes = self.list_files("index/*")
        others = self.list_files("config", "keys/*", "data/*/*")
        if {*snapshots, *indexes} - self.list_files("snapshots/*", "index/*").keys():
            raise ChangedError
        return {**snapshots, **indexes, **others}

    def download(self, paths: Collection[str], target: Path, limit_mb: int) -> None:
        """Fetch those of the files that still exist, and that `target` lacks."""
        limits = [f"--bwlimit={self._download_kib}K", f"--max-transfer={limit_mb * MIB}B"]
        self._copy(paths, self.root, str(target), *limits)

    def upload(self, paths: Collection[str], source: Path) -> None:
        """Send the files that the location lacks."""
        self._copy(paths, str(source), self.root)

    def _copy(self, paths: Collection[str], *arguments: str) -> None:
        command = self._command("copy", "--size-only", "--files-from-raw=-", *arguments)
        transfer(command, given="\n".join(paths).encode())

    def leave_receipt(self, host: str, moment: float) -> None:
        """Tell the cloud up to when its backups are copied."""
        run(self._command("rcat", f"{self.root}{RECEIPTS}/{host}"), given=b"%d" % moment)
