# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record which VMs an evacuation moved, and plan their return. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from xml.etree import ElementTree

from .scheduler import ACTIVE, BOUND, CAPACITY, GROUP, REQUIREMENTS, Guest, Node, Plan, VmGroup, place

# The host attribute that lists the departures as VM:SEQ:TARGET. It is in the zone's database, so it outlasts a killed
# run, a leader change and a reinstalled node.
RETURN_ATTRIBUTE = "NEBULA_HA_RETURN"


@dataclass(frozen=True)
class Departure:
    """The migration of a VM: the SEQ of its last history record before it, and the ID of the target host."""

    seq: int
    target: int


def parse_departures(text: str, node: int) -> dict[int, Departure]:
    """Read a host's departures, keyed by VM ID, from the document of one.hostpool.info."""
    value = ElementTree.fromstring(text).findtext(f"HOST[ID='{node}']/TEMPLATE/{RETURN_ATTRIBUTE}", "")
    entries = re.findall(r"([0-9]+):([0-9]+):([0-9]+)", value)
    return {int(vm): Departure(int(seq), int(target)) for vm, seq, target in entries}


def format_departures(departures: Mapping[int, Departure]) -> str:
    """Serialize departures as the value of the host attribute."""
    return " ".join(f"{vm}:{one.seq}:{one.target}" for vm, one in sorted(departures.items()))


def list_departures(plan: Plan) -> dict[int, Departure]:
    """Return the departures that a plan causes."""
    return {guest.id: Departure(guest.history[-1].seq, target.id) for guest, target in plan.moves}


def plan_return(
    home: Node,
    guests: Iterable[Guest],
    groups: Iterable[VmGroup],
    departures: Mapping[int, Departure],
    nodes: Iterable[Node] = (),
) -> Plan:
    """Plan the live migration of evacuated VMs back to their host. The VMs that left need their full history."""
    guests = list(guests)
    away = [guest for guest in guests if guest.id in departures and guest.node != home.id]
    skipped = {guest: why for guest in away if (why := _find_obstacle(guest, home, departures[guest.id]))}
    newer = {node.id: node.qemu for node in nodes if home.qemu.is_older_than(node.qemu)}
    for guest in (guest for guest in away if guest.node in newer):
        skipped.setdefault(guest, f"runs on {newer[guest.node]}, and {home.name} has the older {home.qemu}")
    # The VMs come from several hosts, and are placed as if from one so that affine VMs are reunited. They already run,
    # so no rule is worth breaking for them.
    found = place(
        replace(home, id=-1),
        [home],
        [guest for guest in away if guest not in skipped],
        residents=guests,
        groups=[replace(group, strict=True) for group in groups],
        live=True,
    )
    reasons = {
        CAPACITY: f"no longer fits on {home.name}",
        REQUIREMENTS: f"has requirements that {home.name} does not meet",
        GROUP: f"cannot return to {home.name} without breaking a rule of its VM group",
    }
    stays = {guest: reasons.get(found.causes[guest], why) for guest, why in found.stays.items()}
    return Plan(found.moves, {**stays, **skipped}, {**found.causes, **dict.fromkeys(skipped, BOUND)})


def _find_obstacle(guest: Guest, home: Node, departure: Departure) -> str:
    """Return why a VM is left where it is, or an empty string."""
    # A failed migration leaves a history record on the host that it did not reach.
    visited = {record.node for record in guest.history if record.seq > departure.seq} - {home.id}
    if guest.node != departure.target or visited - {departure.target}:
        return "was moved since the evacuation"
    if guest.vm_state != ACTIVE:
        return "was stopped since the evacuation"
    if guest.lock:
        return "is locked"
    return "" if guest.runs else f"is busy or unresponsive (LCM_STATE {guest.state})"
