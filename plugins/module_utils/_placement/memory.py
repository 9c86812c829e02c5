# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much of a node's memory is not for guests. All sizes are in MiB. No I/O."""

from __future__ import annotations

from dataclasses import dataclass

# The host attribute with Reserve.host. It tells placement how much of RESERVED_MEM is left for QEMU.
NEED_ATTRIBUTE = "NEBULA_HA_HOST_MB"
# What a VM needs besides its MEMORY: QEMU with librbd, and the page tables and reverse maps of the host and of KVM.
QEMU_MB, PAGE_TABLE_SHARE = 256, 1 / 128
# OpenNebula's scheduler counts only MEMORY, so a share of the node is set aside for that overhead.
OVERHEAD_SHARE = 1 / 10
# restic holds a repository's whole index in memory.
BACKUP_MB, BACKUP_SHARE = 4096, 1 / 16
# The limit for the services of a small host, which has few VMs to serve. Ceph takes what it is configured to.
SERVICE_SHARE = 1 / 4
# A kernel update changes a host's total a little, which must not change the reserve.
STEP_MB = 256


@dataclass(frozen=True)
class Services:
    """What the inventory says about a node's own needs."""

    estimate: int
    # Whether the cloud has its own Ceph.
    ceph: bool = False
    # kvm_node_extra_reserved_memory_mb
    extra: int = 0

    @property
    def minimum(self) -> int:
        """The reserve that applies whatever the size of the node and its VMs."""
        return (self.estimate if self.ceph else 0) + self.extra


@dataclass(frozen=True)
class Reserve:
    """The parts of a node's reserve."""

    services: int
    backups: int
    overhead: int

    @property
    def host(self) -> int:
        """The part that VMs may not use even for their overhead."""
        return self.services + self.backups

    @property
    def total(self) -> int:
        """The value for RESERVED_MEM."""
        return self.host + self.overhead


def compute_reserve(memory: int, services: Services) -> Reserve:
    """Return the reserve of a node with that much memory."""
    memory -= memory % STEP_MB
    own = max(services.minimum, min(services.estimate, int(memory * SERVICE_SHARE)) + services.extra)
    rest = max(memory - own, 0)
    return Reserve(own, min(BACKUP_MB, int(rest * BACKUP_SHARE)), int(rest * OVERHEAD_SHARE))


def estimate_need(memory: float, vms: int = 1) -> float:
    """Return what VMs with that total MEMORY take from their node once the guests have used all of it."""
    return memory * (1 + PAGE_TABLE_SHARE) + vms * QEMU_MB
