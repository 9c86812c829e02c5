# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the memory that the inventory reserves on nodes with what they need."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._placement.memory import Services, compute_reserve

RESERVED, EXTRA = "kvm_node_reserved_memory_mb", "kvm_node_extra_reserved_memory_mb"


def warn_about_reserve(
    name: str, memory_mb: int, services: Mapping[str, Any], values: Mapping[str, Any]
) -> Iterator[str]:
    """Yield the warnings for a node, given the result of the filter node_services and the node's variables."""
    fixed, extra = str(values.get(RESERVED, "auto")).strip(), int(values.get(EXTRA, 0))
    need = compute_reserve(memory_mb, Services(services["estimate"], services["ceph"], extra))
    reserved = int(fixed) if fixed.isdecimal() else need.total
    if 0 < reserved < need.total:
        yield (
            f"{name}: {RESERVED} is {reserved}, but the node needs {need.total} MiB: {need.services} for its services, "
            f"{need.backups} for backups and {need.overhead} for QEMU. Remove the variable; {EXTRA} adds to that need."
        )
    elif reserved >= memory_mb and (extra or fixed.isdecimal()):
        yield f"{name}: {RESERVED} or {EXTRA} leaves none of its {memory_mb} MiB for VMs."
