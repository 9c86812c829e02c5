"""Measure the time, upload and memory of a backup."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

from lab.hosts.cgroups import groups
from tests.support.backup.disks import MIB
from tests.support.guests.cloud import Guest, Site

BACKUP = (3, 69)
TIMEOUT_S, SAMPLE_S = 1800, 1.0
# The command lines of the backup service, of OpenNebula's backup drivers, and of the programs that move the data.
PROCESSES = re.compile(
    r"^(\S*/)?(restic|rbd|qemu-img|qemu-io|qemu-nbd|nbd\w+) |^\S*(ruby|python3)\S* (.*backup|-I -c # Copyright)"
)


@dataclasses.dataclass(frozen=True)
class Cost:
    seconds: float
    # The part of that time in which the VM was in the state BACKUP.
    vm_seconds: float
    uploaded: int
    memory: int
    # The bytes that a backup of changed blocks has read from Ceph; None for any other command.
    read: int | None = None

    def __str__(self) -> str:
        return (
            f"{self.seconds:.0f} s ({self.vm_seconds:.0f} s for the VM), {self.uploaded / MIB:.1f} MiB uploaded, "
            f"{self.memory / MIB:.0f} MiB of memory"
        )


def read_memory(site: Site) -> int:
    """Return the anonymous resident memory of the backup's processes on all hosts, in bytes."""
    total = 0
    for pid in (pid for host in site.lab.hosts for pid in groups().pids(host)):
        with contextlib.suppress(OSError):  # the process has ended
            if PROCESSES.search(Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " ")):
                total += sum(map(int, re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text()))) * 1024
    return total


def list_sizes(directory: Path) -> dict[Path, int]:
    sizes = {}
    for path in (Path(parent, name) for parent, _directories, names in os.walk(directory) for name in names):
        with contextlib.suppress(FileNotFoundError):  # a lock was removed
            sizes[path] = path.stat().st_size
    return sizes


def measure(site: Site, guest: Guest, repository: Path, script: str = "nebula-backup run") -> Cost:
    """Run a script on a VM's node."""
    return measure_call(site, guest, repository, lambda: site.shell(guest.node, script, TIMEOUT_S))


def measure_call(site: Site, guest: Guest, repository: Path, back_up: Callable[[], object]) -> Cost:
    """Call a function. restic never rewrites a file, so the repository's new files are the upload."""
    known, memory, vm_seconds = list_sizes(repository), 0, 0.0
    journal = f"journalctl --identifier=nebula-backup --output=cat --since=@{time.time():.0f}"
    began = sampled = time.monotonic()

    def run() -> float:
        back_up()
        return time.monotonic() - began

    with ThreadPoolExecutor(1) as executor:
        seconds = executor.submit(run)
        while wait([seconds], SAMPLE_S).not_done:
            memory = max(memory, read_memory(site))
            current, previous, sampled = site.guests().get(guest.name), sampled, time.monotonic()
            vm_seconds += sampled - previous if current and current.state == BACKUP else 0
    uploaded = sum(size for path, size in list_sizes(repository).items() if path not in known)
    read = re.findall(rf"VM {guest.number}: read (\d+) bytes", site.shell(guest.node, journal))
    return Cost(seconds.result(), vm_seconds, uploaded, memory, sum(map(int, read)) if read else None)
