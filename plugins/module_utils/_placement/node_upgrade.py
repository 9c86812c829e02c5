# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the VMs that keep the nodes from being upgraded to a newer QEMU, one node at a time. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from .qemu import Qemu
from .scheduler import ACTIVE, Guest, Node, VmGroup, evacuate
from .vm_pool import IN_PLACE_DRIVERS

# The firmware for which the hook fit_uefi_store.py of the role kvm_node needs the variable store on the target.
RESIZED_FIRMWARE = ("/usr/share/OVMF/OVMF_CODE.fd", "/usr/share/OVMF/OVMF_CODE.secboot.fd")


def list_refusals(
    names: Collection[str],
    nodes: Sequence[Node],
    guests: Sequence[Guest],
    groups: Sequence[VmGroup],
    dropped_machines: Collection[str],
) -> Iterator[str]:
    """Yield a sentence for each named node that cannot be evacuated, and for each VM that the new QEMU cannot take.

    At its turn a node has the oldest QEMU, or all have the new one, and the node before it is back in service. The plan
    therefore ignores the versions, and that an interrupted run has left a node disabled.
    """
    nodes = [replace(node, qemu=Qemu(), serves=node.serves or node.name in names) for node in nodes]
    upgraded = {node.id: node.name for node in nodes if node.name in names}
    for name in upgraded.values():
        if staying := evacuate(name, nodes, guests, groups).sentence:
            yield f"{name} cannot be evacuated: {staying}. Resolve that, or power off these VMs (onevm poweroff)."
    for guest in (guest for guest in guests if guest.node in upgraded):
        if guest.machine in dropped_machines:
            yield (
                f"VM {guest} has the machine type {guest.machine}, which the new QEMU lacks. "
                f"Power it off, and set OS/MACHINE to pc (onevm updateconf {guest.id})."
            )
        local = guest.system_driver not in (*IN_PLACE_DRIVERS, "ceph")
        if local and guest.vm_state == ACTIVE and guest.firmware in RESIZED_FIRMWARE:
            yield (
                f"VM {guest} has {guest.firmware} and a local system datastore, so its UEFI variables cannot migrate. "
                f"Power it off for the upgrade (onevm poweroff {guest.id})."
            )
