# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send commands to VMs by ID, after checking their current state."""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto
from xml.etree import ElementTree

from ...module_utils.zone.client import Client
from ...module_utils.zone.placement import (
    ACTIVE,
    POWEROFF,
    RUNNING,
    START_FAILED,
    STARTS,
    UNKNOWN,
    Guest,
    Node,
    parse_guests,
    parse_lock,
)
from ..journal import ERROR, NOTICE, log
from . import locks, ssh

ALL_OWNERS, ALL = -2, -1
# The operation code for one.vm.recover.
RETRY = 2
# The ACTION of a history record that a person ended: poweroff, poweroff-hard.
POWERED_OFF = ("19", "20")
# The LCM states BOOT_UNKNOWN and BOOT_POWEROFF. If the start fails, the VM returns to UNKNOWN or POWEROFF.
RESUMING = (19, 20)


class Progress(Enum):
    """The state of a VM that waits for its returned node."""

    # It runs, was moved or was powered off by a user.
    SETTLED = auto()
    # OpenNebula shows it as running until the node's probes have reported.
    UNNOTICED = auto()
    DOWN = auto()
    STARTING = auto()


def active(oned: Client) -> list[Guest]:
    """List the active VMs. Starting VMs are read singly, because the pool omits their previous node."""
    found: list[Guest] = []
    for guest in parse_guests(oned.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL)):
        found += _current(oned, guest) if guest.state in (*STARTS, *START_FAILED) else [guest]
    return found


def move(oned: Client, guest: Guest, target: Node) -> None:
    """Cold-migrate a VM, enforcing capacity and keeping its datastore."""
    _command(oned, guest, "one.vm.migrate", target.id, False, True, -1, 0)


def retry(oned: Client, guest: Guest) -> None:
    """Retry a VM's failed start."""
    _command(oned, guest, "one.vm.recover", RETRY)


def unpause(guest: Guest, node: Node) -> None:
    """Resume a VM that libvirt has paused."""
    if not ssh.succeeds(node.name, f"{ssh.VIRSH} resume one-{guest.id}"):
        log(
            f"{guest} did not resume: check `onevm show {guest.id}`, then run onevm poweroff --hard and onevm resume",
            ERROR,
        )


def progress(item: ElementTree.Element, node: Node, domains: Collection[str], resumed: bool) -> Progress:
    """Classify a VM by its document. `resumed` is whether its restart was already ordered."""
    state = int(item.findtext("STATE") or 0), int(item.findtext("LCM_STATE") or 0)
    last = item.findall("HISTORY_RECORDS/HISTORY")[-1]
    if int(last.findtext("HID", "")) != node.id:
        return Progress.SETTLED
    if state[0] == ACTIVE and state[1] in RESUMING:
        return Progress.STARTING
    if f"one-{item.findtext('ID')}" in domains:
        return Progress.SETTLED
    if state == (ACTIVE, UNKNOWN) or (state[0] == POWEROFF and last.findtext("ACTION") not in POWERED_OFF):
        return Progress.DOWN
    return Progress.UNNOTICED if state == (ACTIVE, RUNNING) and not resumed else Progress.SETTLED


def resume(oned: Client, number: int, item: ElementTree.Element, node: Node) -> None:
    """Restart a VM on its node."""
    log(f"Restarting {item.findtext('NAME')} ({number}) on its own node", NOTICE)
    with locks.unlocked(oned, node.id, number, parse_lock(item)):
        oned.call("one.vm.action", "resume", number)


def _current(oned: Client, guest: Guest) -> list[Guest]:
    """Read a VM again. The list is empty if the VM is no longer active."""
    return parse_guests(oned.call("one.vm.info", guest.id, False))


def _command(oned: Client, guest: Guest, method: str, *arguments: object) -> None:
    """Call a method on a VM unless its node or state has changed meanwhile."""
    for current in _current(oned, guest):
        if (current.node, current.state) == (guest.node, guest.state):
            with locks.unlocked(oned, guest.node, guest.id, current.lock):
                oned.call(method, guest.id, *arguments)
