# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out from libvirt's log of a domain why the domain ended. No I/O.

OpenNebula shows a crash and a shutdown inside the guest alike. Unlike libvirt's events, the log also covers the time
in which the agent was not running. The lines are those of libvirt 9.0 and 11.3, and of QEMU 7.2 and 10.0.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import Enum

# After a power loss, an event may continue an incomplete line.
_EVENT = re.compile(r"(\d{4}-\d\d-\d\d [\d:.]+\+0000): (?:starting up |shutting down, reason=(\w+))")
_SIGNAL = re.compile(r"terminating on signal \d+(?: from pid (\d+) \((.*)\))?")
_LIBVIRT = ("libvirtd", "virtqemud")


class Outcome(str, Enum):
    """The state of a VM on this node."""

    RUNNING = "running"
    # Shut down inside the guest, or saved.
    STOPPED = "stopped"
    FAILED = "failed"
    # Migrated, or failed before the agent was installed.
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class Record:
    """A VM's outcome, and the time stamp of the last event in its log that the outcome accounts for.

    A running VM has that of its previous end, which a power loss may leave as the log's last line.
    """

    outcome: Outcome = Outcome.UNKNOWN
    stamp: str = ""


def previous_end(log: str) -> str:
    """Return the time stamp of the end before the last start. libvirt logs an end while it still lists the domain."""
    found = end = ""
    for event in _EVENT.finditer(log):
        if event[2]:
            end = event[1]
        else:
            found = end
    return found


def conclude(known: Record, log: str, libvirt_pid: str = "") -> Record:
    """Return the record of a VM that does not run. The log may be rotated, or cut short by a power loss."""
    events = list(_EVENT.finditer(log))
    if events and events[-1][2] and events[-1][1] != known.stamp:
        run = log[events[-2].end() :] if len(events) > 1 else log
        return Record(_classify(events[-1][2], run, libvirt_pid), events[-1][1])
    if events and events[-1][1] > known.stamp:
        return Record(Outcome.FAILED, events[-1][1])
    return Record(Outcome.FAILED, known.stamp) if known.outcome is Outcome.RUNNING else known


def _classify(reason: str, run: str, libvirt_pid: str) -> Outcome:
    if reason == "migrated":
        return Outcome.UNKNOWN
    if reason == "saved":
        return Outcome.STOPPED
    # libvirt gives the reason `shutdown` also if QEMU exits on a signal. After a real shutdown, libvirt sends that.
    signal = _SIGNAL.search(run)
    killed = signal is not None and signal[1] != libvirt_pid and not (signal[2] or "").endswith(_LIBVIRT)
    return Outcome.STOPPED if reason == "shutdown" and not killed else Outcome.FAILED
