# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide where to run the network steps that OpenNebula's driver did not get to. No I/O.

The driver applies security groups and VLAN tags (`post`) after QEMU has started or arrived, and removes them (`clean`)
after it has left. Neither `onevm recover --success` nor OpenNebula's monitoring makes up for a driver that died first.
A node lists the VMs concerned in a host attribute until its network agrees with whether they run there.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ....module_utils._network.vm_security_groups import FILTERING
from ....module_utils._placement.scheduler import ACTIVE, Guest
from .desired import MIGRATING, is_up, should_run
from .state import BLOCKLISTED, ON, Action, ClusterState, Step

# The LCM states in which the driver starts or restores a VM, and those after its failure (6.10 and 7.4).
BOOTING = (2, 19, 20, 21, 22, 32, 35)
BOOT_FAILED = (36, 37, 47, 48)
# The states whose driver ends with `post` or `clean`: also a migration, the shutdowns, and the attachment of a NIC.
WITH_NETWORK_STEP = (*BOOTING, MIGRATING, 12, 18, 29, 25)


@dataclass(frozen=True)
class NetworkJob:
    """The steps for one VM: `clean` on some nodes, and then `post` on the node `runs_on`, if any."""

    vm: int
    clean: tuple[str, ...] = ()
    runs_on: str = ""
    # Without this, `post` only follows a successful `clean`, whose hooks may undo the work of its own hooks.
    post: bool = False
    # The number of the VM's last history record, which changes with each start or move. None if the VM has no node.
    record: int | None = None


def last_record(guest: Guest | None) -> int | None:
    """Return the number of a VM's last history record."""
    return guest.history[-1].seq if guest and guest.history else None


def find_unfinished(state: ClusterState, steps: Iterable[Step]) -> Iterator[tuple[str, Guest]]:
    """Yield the nodes and VMs whose network steps died with an earlier leader, or are skipped by one of `steps`."""
    for guest in state.guests:
        if guest.id not in state.inherited or guest.vm_state != ACTIVE or not guest.network_drivers:
            continue
        if guest.state in BOOTING or _has_left_source(guest, state):
            yield state.node_of(guest).name, guest
        if _has_left_source(guest, state):
            yield state.nodes_by_id[guest.before].name, guest
    for guest in state.guests:
        # A driver that has lost its connection after QEMU's start reports a failure.
        name, lost = state.node_of(guest).name, guest.vm_state != ACTIVE or guest.state in BOOT_FAILED
        if lost and guest.network_drivers and state.runs_at_home(guest) and guest.id not in state.unverified:
            yield name, guest
    for step in steps:
        # A node that is powered off or reboots loses its rules anyway.
        skips = step.action in (Action.FINISH, Action.STOP) and state.marks.get(step.node.name) == BLOCKLISTED
        finishes = step.action is Action.FINISH and step.guest is not None and step.guest.state in WITH_NETWORK_STEP
        leaves = finishes or step.action is Action.FOLLOW
        if (skips or (leaves and not state.is_fenced(step.node))) and step.guest and step.guest.network_drivers:
            yield step.node.name, step.guest


def _has_left_source(guest: Guest, state: ClusterState) -> bool:
    source = state.nodes_by_id.get(guest.before)
    if guest.state != MIGRATING or source is None:
        return False
    return state.is_fenced(source) or (source.name in state.reports and state.reports[source.name].lacks(guest.id))


def plan_jobs(state: ClusterState) -> list[NetworkJob]:
    """Return the jobs that are possible now. A VM that OpenNebula's driver is working on has to wait."""
    numbers = {vm for listed in state.unfinished.values() for vm in listed} - state.unverified
    guests = {guest.id: guest for guest in state.guests if guest.id in numbers}
    reports = {name: one for name, one in state.reports.items() if state.marks.get(name, ON) == ON}
    jobs = []
    for vm in sorted(numbers):
        guest, listing = guests.get(vm), [name for name in reports if vm in state.unfinished.get(name, ())]
        starts = guest is not None and (guest.vm_state == ACTIVE or should_run(guest, state))
        own = state.node_of(guest).name if guest and starts else ""
        clean = tuple(name for name in listing if name != own and reports[name].lacks(vm))
        runs = guest is not None and own in reports and vm in reports[own].running and _has_no_driver(guest, state)
        if clean or (runs and own in listing):
            jobs.append(NetworkJob(vm, clean, own if runs else "", runs and own in listing, last_record(guest)))
    return jobs


def _has_no_driver(guest: Guest, state: ClusterState) -> bool:
    if guest.id in state.interrupted:
        return guest.state in BOOTING or _has_left_source(guest, state)
    return is_up(guest) or guest.state in BOOT_FAILED


def find_unfiltered(guest: Guest, rules: str) -> set[str]:
    """Return the drivers of a VM's NICs that have no chains in the output of `iptables -S`."""
    return {driver for nic, driver in guest.nics if driver in FILTERING and f"-N one-{guest.id}-{nic}-i\n" not in rules}
