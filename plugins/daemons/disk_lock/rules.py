# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether an RBD image is free. No I/O.

A node claims an image in its pool before QEMU opens it. Ceph's own evidence is not enough: a watch expires when its
client is cut off, and the exclusive lock is taken only by a write, and given to whoever asks. That evidence covers
the writers without a claim, which are the programs outside libvirt.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from ...module_utils._fencing.ceph_blocklist import Blocklist, client_ip

# A killed QEMU's watch lasts for osd_client_watch_timeout, by default 30 s.
WATCH_S = 60


class InUseError(Exception):
    """A disk is open, or may be. The message names the node and the way out."""


@dataclass(frozen=True)
class Claim:
    """A node's record that a domain has an image open."""

    image: str
    node: str
    domain: str
    # The address from which the node reaches Ceph.
    address: str
    # The Unix time at which the claim ended, or 0.
    ended: float = 0.0

    def is_expired(self, now: float) -> bool:
        """Return whether the claim has ended so long ago that its QEMU has no watch left."""
        return bool(self.ended) and abs(now - self.ended) > WATCH_S


@dataclass(frozen=True)
class Fences:
    """What proves that a node's QEMUs can no longer write."""

    # The nodes that the HA manager reports as fenced, and the asking node if it has checked its own processes.
    nodes: Collection[str] = ()
    blocklist: Blocklist = field(default_factory=Blocklist)

    def void(self, claim: Claim) -> bool:
        """Return whether a claim's QEMU is gone or cut off from Ceph."""
        return bool(claim.ended or claim.node in self.nodes or self.blocklist.covering([claim.address]))


def select_writers(lockers: Collection[str], watchers: Collection[str], has_lock: bool) -> set[str]:
    """Return the clients that write to an image. Without the feature exclusive-lock, any that has it open may.

    A lock without a watch does not count: its holder is gone or cut off, and librbd blocklists it before it writes.
    """
    return {client for client in watchers if client in lockers or not has_lock}


def find_obstacle(image: str, claims: Collection[Claim], writers: Iterable[str], fences: Fences, now: float) -> str:
    """Return why an image with these claims and writers is not free; empty if it is."""
    for claim in claims:
        if not fences.void(claim):
            return (
                f"The disk is open on {claim.node}, in {claim.domain} ({image}). If the VM runs there, follow "
                f"nebula-ha status. If {claim.node} is down, power it off and run: nebula-vm-failover is-off "
                f"{claim.node}. If no QEMU of it is left, run on another node: nebula-disk-lock forget {claim.node}"
            )
    explained = {claim.address for claim in claims if not claim.is_expired(now)}
    for client in sorted(writers):
        if client_ip(client) not in explained and not fences.blocklist.blocks(client):
            return (
                f"The disk is open on {client_ip(client)}, in the Ceph client {client} ({image}). Stop that "
                "program. One that was killed counts for another 30 s"
            )
    return ""
