"""The qemu processes of VMs, read from the test host's /proc: independent of OpenNebula, libvirt and a node's sshd."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import time
from collections.abc import Sequence
from pathlib import Path

from lab.hosts.cgroups import groups
from lab.hosts.plan import NODE
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for

# The position of starttime in /proc/PID/stat, after the command's name.
STARTTIME = 19


@dataclasses.dataclass(frozen=True)
class Process:
    node: str
    pid: int
    # The process's start time, on the clock of time.monotonic().
    started: float = dataclasses.field(compare=False)
    command: Sequence[str] = dataclasses.field(compare=False, repr=False)

    def is_frozen(self) -> bool:
        """The VM guard freezes QEMU with SIGSTOP, which libvirt does not notice."""
        return Path(f"/proc/{self.pid}/stat").read_text().rpartition(") ")[2][0] == "T"


def list_processes(site: Site) -> dict[int, list[Process]]:
    """List the qemu processes on all nodes, by VM ID."""
    found: dict[int, list[Process]] = {}
    for node in site.lab.of(NODE):
        for pid in groups().pids(node):
            with contextlib.suppress(OSError):  # the process has ended
                name, _, fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")
                command = Path(f"/proc/{pid}/cmdline").read_text() if "(qemu" in name else ""
                if vm := re.search(r"guest=one-(\d+),", command):
                    since_boot = int(fields.split()[STARTTIME]) / os.sysconf("SC_CLK_TCK")
                    age = time.clock_gettime(time.CLOCK_BOOTTIME) - since_boot
                    process = Process(node.name, pid, time.monotonic() - age, command.split("\0"))
                    found.setdefault(int(vm[1]), []).append(process)
    return found


def processes(site: Site, guest: Guest) -> list[Process]:
    return list_processes(site).get(guest.number, [])


def is_frozen(site: Site, guest: Guest) -> bool:
    (process,) = processes(site, guest)
    return process.is_frozen()


def running(site: Site, guest: Guest) -> Process:
    """Wait until OpenNebula shows the VM as running, and return its only process."""
    site.running(guest.name)
    (process,) = processes(site, guest)
    return process


def restarted(site: Site, guest: Guest, since: float, timeout: float) -> Process:
    """Wait until the VM runs in a process that was started after `since`, and return that process."""
    new = wait_for(lambda: any(one.started > since for one in processes(site, guest)), bool, timeout)
    assert new, f"not restarted within {timeout:.0f} s: {site.guests()[guest.name]}"
    return running(site, guest)


def stays_off(site: Site, guests: list[Guest], seconds: float) -> None:
    """Require that none of the VMs is started for this long."""
    assert wait_for(lambda: [guest.name for guest in guests if processes(site, guest)], bool, seconds) == []


def kill(site: Site, guest: Guest, signal: str = "KILL") -> None:
    """Send a signal to the VM's qemu from inside its node, and wait until the process has ended."""
    (process,) = processes(site, guest)
    site.shell(process.node, f"kill -s {signal} $(cat /run/libvirt/qemu/one-{guest.number}.pid)")
    assert wait_for(lambda: process not in processes(site, guest), bool, 30)
