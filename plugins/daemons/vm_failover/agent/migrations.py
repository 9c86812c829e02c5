# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring every live migration from this node to an end, whoever has started it. OpenNebula sets no limit.

Unless libvirt's status files show a migration, this starts no process.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from ....module_utils._migration import aborts
from ....module_utils._migration.progress import QEMU_PAUSE_MS, Progress, parse_job
from ...lib.files import write_durably
from ...lib.journal import NOTICE, WARNING, log
from ...lib.libvirt import STATUS_DIRECTORY, list_vms
from ...lib.process import ANY_STATUS, run
from . import domains
from .disks import VIRSH

INTERVAL_S = 2.0
# libvirtd keeps a worker for an abandoned call to a hung QEMU. Later calls wait 30 s for that one, and then fail.
TIMEOUT_S = 40.0
# A job before its switchover, as libvirt 9.0 and 11.3 record it. In the later phases the target may run the guest.
_OUTGOING = re.compile(rb"<job [^>]*async='migration out' phase='(?:begin|perform)\d'")


class Supervisor:
    """Lengthen the pause with which a migration may end, and abort one that makes no progress."""

    def __init__(self, directory: Path, pause_ms: int, stall_s: float) -> None:
        self._record = directory / Path(aborts.FILE).name
        self._pause_ms, self._stall_s = pause_ms, stall_s
        # The modification time of each status file, and whether it shows a migration.
        self._files: dict[int, tuple[int, bool]] = {}
        self._progress: dict[int, Progress] = {}

    def update(self) -> None:
        """Look at each migration once."""
        self._files = dict(self._read_files())
        leaving = [vm for vm, (_version, leaves) in self._files.items() if leaves]
        self._progress = {vm: progress for vm, progress in self._progress.items() if vm in leaving}
        for vm in leaving if domains.LIBVIRT_PID.exists() else ():
            self._supervise(vm)

    def _read_files(self) -> Iterator[tuple[int, tuple[int, bool]]]:
        for vm in list_vms(STATUS_DIRECTORY):
            path, known = STATUS_DIRECTORY / f"one-{vm}.xml", self._files.get(vm, (0, False))
            with suppress(FileNotFoundError):
                version = path.stat().st_mtime_ns
                # File times are coarse, so a file that shows a migration is always read again.
                yield vm, known if known == (version, False) else (version, bool(_OUTGOING.search(path.read_bytes())))

    def _supervise(self, vm: int) -> None:
        job, now = parse_job(_ask("domjobinfo", vm) or ""), time.monotonic()
        if job is None:
            return
        progress = self._progress.get(vm)
        if progress is None or job.sent < progress.sent:
            progress = Progress(now, now, now)
        progress = self._progress[vm] = progress.observe(job, now)
        if reason := progress.find_stall(self._stall_s, now):
            if _ask("domjobabort", vm) is not None:
                del self._progress[vm]
                self._report(vm, f"{reason} ({job})")
        elif (pause := progress.select_pause(job, self._pause_ms)) > QEMU_PAUSE_MS:
            # An operator may have allowed more. libvirt restores QEMU's own value when the job ends.
            allowed = _ask("migrate-getmaxdowntime", vm) or ""
            if allowed.isdecimal() and int(allowed) < pause and _ask("migrate-setmaxdowntime", vm, pause) is not None:
                log(f"The migration of VM {vm} may now pause it for {pause} ms ({job}).", NOTICE)

    def _report(self, vm: int, reason: str) -> None:
        log(f"Aborted the migration of VM {vm}, because it {reason}.", WARNING)
        now = time.time()
        earlier = aborts.parse_aborts(self._record.read_bytes(), now) if self._record.exists() else []
        entries = [*(one for one in earlier if one.vm != vm), aborts.Abort(vm, now, reason)]
        write_durably(self._record, json.dumps(entries).encode())


def _ask(command: str, vm: int, *arguments: int) -> str | None:
    """Return the output of a virsh command, or None if it fails, as it does once the VM has left."""
    try:
        done = run(*VIRSH, command, f"one-{vm}", *map(str, arguments), timeout=TIMEOUT_S, accepted=ANY_STATUS)
    except TimeoutError:
        return None
    return None if done.returncode else done.stdout.strip()
