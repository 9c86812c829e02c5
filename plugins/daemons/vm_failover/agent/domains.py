# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the outcome of each VM on this node, across reboots. Reads libvirt's files, so it cannot hang with libvirt."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ...lib import process
from ...lib.files import write_durably
from ...lib.journal import WARNING, log
from ...lib.libvirt import STATUS_DIRECTORY, list_vms
from .protocol import Report
from .qemu_log import Outcome, Record, conclude, previous_end

LOG_DIRECTORY = Path("/var/log/libvirt/qemu")
# Exists while libvirtd runs. A connection would start it, even if an operator has stopped it.
LIBVIRT_PID = Path("/run/libvirtd.pid")
# More than the log of one start, which includes QEMU's command line.
LOG_TAIL = 65536
# The number of VMs to remember. Those that changed longest ago are dropped.
MAX_RECORDS = 2000
# The position of the number of threads in /proc/PID/stat, after the name.
_THREADS = 17
_INCOMING = re.compile(rb"<job [^>]*async='migration in'")


def system_is_stopping() -> bool:
    """Return whether the host is shutting down."""
    try:
        done = process.run("systemctl", "is-system-running", timeout=10, accepted=process.ANY_STATUS)
    except OSError:
        return False
    return done.stdout.strip() == "stopping"


def _read(path: Path) -> str:
    try:
        with path.open("rb") as handle:
            handle.seek(max(os.fstat(handle.fileno()).st_size - LOG_TAIL, 0))
            return handle.read().decode(errors="replace")
    except FileNotFoundError:
        return ""


def _is_incoming(vm: int) -> bool:
    """Return whether libvirt is still receiving a VM, or has not written its status yet."""
    try:
        return _INCOMING.search((STATUS_DIRECTORY / f"one-{vm}.xml").read_bytes()) is not None
    except FileNotFoundError:
        return True


def _modified(path: Path) -> int:
    try:
        return path.stat().st_mtime_ns
    except FileNotFoundError:
        return 0


class Domains:
    """The VMs of this node. One thread calls `update`, and any may call `describe`."""

    def __init__(self, path: Path, is_stopping: Callable[[], bool] = system_is_stopping) -> None:
        self._path = path
        self._is_stopping = is_stopping
        self.shutting_down = False
        self._records: dict[int, Record] = {}
        self._stored: Mapping[int, Record] | None = None
        with suppress(OSError, ValueError, TypeError):
            stored = json.loads(path.read_text(encoding="utf-8"))
            self._stored = self._records = {int(vm): Record(Outcome(outcome), stamp) for vm, outcome, stamp in stored}
        self._first = True
        # The modification times of the logs that were read, and of the status directory at the last two updates.
        self._logs: dict[int, int] = {}
        self._versions = (-1, -1)
        # The PID of each VM's QEMU, which may outlive libvirt's files while it is blocked in I/O.
        self._pids: dict[int, str] = {}
        self._report = Report(settled=False)

    def describe(self) -> Report:
        """Return the VM fields of a report."""
        version, report = self._versions[1], self._report
        present = frozenset(list_vms(STATUS_DIRECTORY))
        settled = report.settled and version == _modified(STATUS_DIRECTORY) and present <= report.running
        found = replace(report, running=report.running | present, incoming=report.incoming | (present ^ report.running))
        return replace(found, settled=settled, shutting_down=self.shutting_down)

    def is_stored(self) -> bool:
        """Return whether the record on disk is current, or could not be written."""
        return self.describe().settled and self._stored is self._records

    def update(self) -> None:
        """Account for VMs that started or ended."""
        version = _modified(STATUS_DIRECTORY)
        present = set(list_vms(STATUS_DIRECTORY))
        lingering = {vm for vm, pid in self._pids.items() if vm not in present and _is_qemu(pid)}
        running = present | lingering
        # File times are coarse, so each change is followed by one more scan.
        if self._versions != (version, version) or running != self._report.running:
            self._pids = {
                vm: pid for vm in running if (pid := _read(STATUS_DIRECTORY / f"one-{vm}.pid") or self._pids.get(vm))
            }
            self._scan(running)
            self._report = Report(
                running=frozenset(running),
                incoming=frozenset(vm for vm in running if _is_incoming(vm)),
                stopped=self._having(Outcome.STOPPED),
                failed=self._having(Outcome.FAILED),
            )
        self._versions = self._versions[1], version
        self._store()

    def _having(self, outcome: Outcome) -> frozenset[int]:
        return frozenset(vm for vm, record in self._records.items() if record.outcome is outcome)

    def _scan(self, running: set[int]) -> None:
        logs = {vm: _modified(path) for vm, path in list_vms(LOG_DIRECTORY).items()}
        toggled = running ^ self._having(Outcome.RUNNING)
        changed = toggled | {vm for vm, time in logs.items() if self._logs.get(vm) != time}
        records = dict(self._records)
        for vm in sorted(changed, key=lambda vm: logs.get(vm, 0)):
            # At startup, a log without a record predates the agent or belongs to a record that was dropped.
            earlier = self._first and vm not in records
            records[vm] = self._examine(vm, records.pop(vm, Record()), vm in running, earlier)
        ended = [vm for vm in records if vm not in running]
        for vm in ended[: max(len(records) - MAX_RECORDS, 0)]:
            del records[vm]
        self._records, self._logs, self._first = records, logs, False

    def _examine(self, vm: int, known: Record, runs: bool, earlier: bool) -> Record:
        text = _read(LOG_DIRECTORY / f"one-{vm}.log")
        if runs:
            return Record(Outcome.RUNNING, previous_end(text) or known.stamp)
        found = conclude(known, text, _read(LIBVIRT_PID).strip())
        if earlier and found.outcome is Outcome.FAILED:
            # An update of the collection must not start a VM that was off.
            return replace(found, outcome=Outcome.UNKNOWN)
        if known.outcome is Outcome.RUNNING and found.outcome is not Outcome.UNKNOWN:
            if not self.shutting_down and self._is_stopping():
                self.shutting_down = True
            # libvirt-guests presses each VM's power button when the host shuts down.
            return replace(found, outcome=Outcome.FAILED) if self.shutting_down else found
        return found

    def _store(self) -> None:
        if self._records != self._stored:
            rows = [(vm, record.outcome.value, record.stamp) for vm, record in self._records.items()]
            try:
                write_durably(self._path, json.dumps(rows).encode())
            except OSError as error:
                log(f"Cannot store the state of the VMs: {error}", WARNING)
        self._stored = self._records


def _is_qemu(pid: str) -> bool:
    try:
        name, _end, rest = Path("/proc", pid.strip(), "stat").read_text(errors="replace").rpartition(") ")
    except OSError:
        return False
    # The main thread is a zombie while another thread is still blocked in a write.
    fields = rest.split()
    return "(qemu" in name and (fields[0] != "Z" or int(fields[_THREADS]) > 1)
