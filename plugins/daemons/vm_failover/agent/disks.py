# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the VMs whose disks have failed, and whether VMs still complete I/O on a storage whose check fails.

While all is well, this reads only libvirt's status files and QEMU's descriptors, and waits for libvirt's events. Calls
that may hang with libvirt or the storage have threads of their own, and none is repeated before it has returned.
"""

from __future__ import annotations

import errno
import os
import re
import subprocess
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from ...lib.journal import NOTICE, WARNING, log
from ...lib.libvirt import STATUS_DIRECTORY, list_vms
from ...lib.process import ANY_STATUS, run
from . import domains
from .checks import StorageCheck
from .protocol import CEPH, DISCONNECTED, DISK_FAULTS, ERRORS, MEDIUM, PAUSED, SHARE, STALL_S, STALLED

INTERVAL_S = 10.0
COUNT_INTERVAL_S = 5.0
VIRSH = ("env", "LC_ALL=C", "virsh", "--quiet", "--connect", "qemu:///system")
PROCESSES = Path("/proc")
# Errors of a descriptor whose FUSE daemon has ended, or whose file or client the server has dropped.
DEAD = (errno.ENOTCONN, errno.ECONNABORTED, errno.ESTALE, errno.ESHUTDOWN, errno.EIO)
_NO_DISKS = ("/dev/", "/proc/", "/sys/", "/run/", "/memfd:")
_EVENT = re.compile(r"event 'io-error' for domain 'one-(\d+)': .*\((\S+)\) \w+")
# A VM's ID from `echo`, or a counter of domblkstat. A flush is left out, because it may not reach the storage.
_COUNTER = re.compile(r"@(\d+)@|(\w+) (?:rd|wr)_req (\d+)")
_DESCRIPTOR = re.compile(r"^flags:\s*([0-7]+)\s+mnt_id:\s*(\d+)", re.MULTILINE)


@dataclass(frozen=True)
class Disk:
    """A disk with a medium. `path` is empty for one that is not a file, and `storage` for one that is not checked."""

    target: str
    alias: str
    path: str
    storage: str
    writable: bool


@dataclass(frozen=True)
class Domain:
    """What libvirt's status file shows of a VM."""

    pid: str
    paused_by_error: bool
    disks: tuple[Disk, ...]


def parse_status(text: bytes, share: str) -> Domain:
    """Parse a domain's status file, as libvirt 9.0 and 11.3 write it."""
    root, disks = ElementTree.fromstring(text), []
    for disk in root.iterfind("domain/devices/disk"):
        source, target, alias = (
            {} if (one := disk.find(tag)) is None else one.attrib for tag in ("source", "target", "alias")
        )
        path = os.path.normpath(source["file"]) if "file" in source else ""
        storage = CEPH if source.get("protocol") == "rbd" else SHARE if share and path.startswith(f"{share}/") else ""
        if source.keys() & {"file", "dev", "protocol"} and target.get("dev", "").isalnum():
            disks.append(Disk(target["dev"], alias.get("name", ""), path, storage, disk.find("readonly") is None))
    return Domain(root.get("pid", ""), (root.get("state"), root.get("reason")) == ("paused", "ioerror"), tuple(disks))


def parse_counters(output: str) -> dict[tuple[int, str], int]:
    """Return the reads and writes that each disk has completed, by VM and target. QEMU counts no failed request."""
    found: dict[tuple[int, str], int] = {}
    vm = -1
    for number, target, count in _COUNTER.findall(output):
        if number:
            vm = int(number)
        else:
            found[vm, target] = found.get((vm, target), 0) + int(count)
    return found


def list_mounts(pid: str) -> list[tuple[Path, bool]]:
    """Return a descriptor for each mount on which a process has open files, and whether it may write to any."""
    found: dict[str, tuple[Path, bool]] = {}
    with suppress(OSError):  # the process has ended
        for link in (PROCESSES / pid / "fd").iterdir():
            with suppress(OSError):
                name = os.readlink(link)
                if name.startswith("/") and not name.startswith(_NO_DISKS):
                    details = (PROCESSES / pid / "fdinfo" / link.name).read_text(errors="replace")
                    for flags, mount in _DESCRIPTOR.findall(details):
                        writable = int(flags, 8) & os.O_ACCMODE != os.O_RDONLY
                        if writable or mount not in found:
                            found[mount] = link, writable
    return sorted(found.values(), key=lambda one: not one[1])


class _DescriptorCheck:
    """Check the files that one QEMU has open. They stay on their mount even after the storage was mounted again."""

    def __init__(self, pid: str) -> None:
        self.pid = pid
        self.fault = ""
        # Since when the check has been waiting for a mount to which QEMU writes.
        self.waiting: float | None = None
        self._thread: threading.Thread | None = None

    def start(self) -> None:
        """Check again, unless the last check is still blocked."""
        if self._thread is None or not self._thread.is_alive():
            self._thread = threading.Thread(target=self._check, daemon=True)
            self._thread.start()

    def _check(self) -> None:
        for link, writable in list_mounts(self.pid):
            self.waiting = time.monotonic() if writable else None
            try:
                # Unlike stat, this always reaches the server, and does not make an NFS client flush the file.
                os.statvfs(link)
            except OSError as error:
                if error.errno in DEAD:
                    self.fault, self.waiting = DISCONNECTED if writable else MEDIUM, None
                    return
        self.fault, self.waiting = "", None


class DiskMonitor:
    """The disks of this node's VMs. A thread each calls `update`, `count` and `listen`."""

    def __init__(self, share: str, storage: Mapping[str, StorageCheck]) -> None:
        self._share = share
        self._storage = storage
        self._domains: dict[int, Domain] = {}
        self._versions: dict[int, int] = {}
        self._checks: dict[int, _DescriptorCheck] = {}
        self._lock = threading.Lock()
        # When each disk last failed a request, by VM and alias, and when each VM last completed one on a file.
        self._errors: dict[tuple[int, str], float] = {}
        self._progress: dict[int, float] = {}
        # When the counters were last requested, and their values.
        self._counted = 0.0
        self._counters: dict[tuple[int, str], int] = {}
        # For the report.
        self.faults: dict[str, str] = {}

    def update(self) -> None:
        """Read the status files that have changed, check the descriptors, and publish the faults."""
        before, self._domains = self._domains, dict(self._read_domains())
        ended = {vm for vm, one in before.items() if vm not in self._domains or self._domains[vm].pid != one.pid}
        with self._lock:
            # A guest can provoke errors in a CD drive, and may never read it again.
            kept = ((vm, disk) for vm, one in self._domains.items() if vm not in ended for disk in one.disks)
            present = {(vm, disk.alias) for vm, disk in kept if disk.writable}
            self._errors = {key: when for key, when in self._errors.items() if key in present}
            failing = {vm for vm, _alias in self._errors}
        self._checks = {
            vm: (vm not in ended and self._checks.get(vm)) or _DescriptorCheck(one.pid)
            for vm, one in self._domains.items()
            if one.pid.isdigit() and any(disk.path for disk in one.disks)
        }
        faults = {str(vm): fault for vm in self._domains if (fault := self._find_fault(vm, vm in failing))}
        for name, fault in sorted(faults.items() - self.faults.items()):
            log(f"VM {name} {DISK_FAULTS[fault]}.", WARNING)
        for name in sorted(self.faults.keys() - faults.keys() - set(map(str, ended))):
            log(f"The disks of VM {name} work again.", NOTICE)
        self.faults = faults
        for check in self._checks.values():
            check.start()

    def _read_domains(self) -> Iterator[tuple[int, Domain]]:
        known, self._versions = self._versions, {}
        for vm in list_vms(STATUS_DIRECTORY):
            path = STATUS_DIRECTORY / f"one-{vm}.xml"
            with suppress(OSError, ElementTree.ParseError):
                version = path.stat().st_mtime_ns
                yield (
                    vm,
                    self._domains[vm] if known.get(vm) == version else parse_status(path.read_bytes(), self._share),
                )
                self._versions[vm] = version

    def _find_fault(self, vm: int, has_errors: bool) -> str:
        domain, check = self._domains[vm], self._checks.get(vm)
        dead, waiting = (check.fault, check.waiting) if check else ("", None)
        stalled = waiting is not None and time.monotonic() - max(waiting, self._progress.get(vm, 0.0)) >= STALL_S
        found = {
            DISCONNECTED: dead == DISCONNECTED,
            PAUSED: domain.paused_by_error,
            ERRORS: has_errors,
            STALLED: stalled,
            MEDIUM: dead == MEDIUM,
        }
        return next((fault for fault, applies in found.items() if applies), "")

    def listen(self) -> None:
        """Record libvirt's events of I/O errors until libvirt stops."""
        if not self._domains or not domains.LIBVIRT_PID.exists():
            return
        command = [*VIRSH, "event", "--event", "io-error", "--loop"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as virsh:
            for line in virsh.stdout or ():
                if match := _EVENT.match(line.decode(errors="replace")):
                    with self._lock:
                        self._errors[int(match[1]), match[2]] = time.monotonic()

    def count(self) -> None:
        """Ask libvirt which of the disks in doubt complete requests."""
        began, doubted = time.monotonic(), self._find_doubted()
        script = "; ".join(f"echo @{vm}@; domblkstat one-{vm} {target}" for vm, target in doubted)
        counters = {}
        if script and domains.LIBVIRT_PID.exists():
            # No timeout: libvirtd would keep a worker for each call that is abandoned.
            counters = parse_counters(run(*VIRSH, script, timeout=None, accepted=ANY_STATUS).stdout)
        for (vm, target), disk in doubted.items():
            if counters.get((vm, target), 0) > self._counters.get((vm, target), float("inf")):
                self._note_progress(vm, disk)
        self._progress = {vm: when for vm, when in self._progress.items() if began - when < STALL_S}
        self._counted, self._counters = began, counters

    def _find_doubted(self) -> dict[tuple[int, str], Disk]:
        failing = {kind for kind, check in self._storage.items() if check.is_failing()}
        waiting = {vm for vm, check in self._checks.items() if check.waiting is not None}
        return {
            (vm, disk.target): disk
            for vm, domain in self._domains.items()
            for disk in domain.disks
            if disk.storage in failing or (vm, disk.alias) in self._errors or (disk.path and vm in waiting)
        }

    def _note_progress(self, vm: int, disk: Disk) -> None:
        if disk.storage in self._storage:
            self._storage[disk.storage].note_progress()
        if disk.path:
            self._progress[vm] = time.monotonic()
        with self._lock:
            if self._errors.get((vm, disk.alias), self._counted) < self._counted:
                del self._errors[vm, disk.alias]
