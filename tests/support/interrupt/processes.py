"""Find the processes of one run, on the controller and on the lab hosts, which share its kernel.

A run has a marker variable in its environment. SSH forwards it to the hosts, because sshd and sudo accept LC_*
variables. Every process that the run started therefore has it, even after being reparented.
"""

from __future__ import annotations

import contextlib
import os
import signal
import time
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import NamedTuple

MARK = "LC_NEBULA_RUN"
KILL_TIMEOUT_S = 60.0


class Process(NamedTuple):
    """A running process: its parent, its command, and whether it is on a lab host and has the marker."""

    parent: int
    command: str
    remote: bool
    marked: bool


def find_descendants(processes: Mapping[int, Process], roots: Collection[int]) -> set[int]:
    found = set(roots) & processes.keys()
    while more := {pid for pid, process in processes.items() if process.parent in found} - found:
        found |= more
    return found


def list_processes(mark: str) -> dict[int, Process]:
    """Return all processes on this host, including those in its containers."""
    wanted = f"{MARK}={mark}".encode()
    found = {}
    for directory in Path("/proc").glob("[0-9]*"):
        # A process may exit during the scan.
        with contextlib.suppress(OSError):
            status = dict(line.split(":\t", 1) for line in (directory / "status").read_text().splitlines())
            if status["State"].startswith("Z"):
                continue
            marked = wanted in (directory / "environ").read_bytes().split(b"\0")
            found[int(directory.name)] = Process(
                int(status["PPid"]), status["Name"], len(status["NSpid"].split()) > 1, marked
            )
    return found


def kill(mark: str) -> list[Process]:
    """Kill all processes of the run, including any that they start meanwhile, and return them."""
    killed = {}
    end = time.monotonic() + KILL_TIMEOUT_S
    while found := of_run(mark):
        killed.update(found)
        for pid in found:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        assert time.monotonic() < end, f"still running {KILL_TIMEOUT_S:g} s after SIGKILL: {found}"
    return list(killed.values())


def of_run(mark: str) -> dict[int, Process]:
    """Return the marked processes and their descendants."""
    there = list_processes(mark)
    return {
        pid: there[pid] for pid in find_descendants(there, [pid for pid, process in there.items() if process.marked])
    }
