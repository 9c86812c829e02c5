# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check before a VM restarts that no other client can write to its disks in Ceph."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from ...module_utils._fencing.ceph_blocklist import client_ip
from .ceph import Ceph


def find_unexplained(ceph: Ceph, images: Iterable[str], fenced: Collection[str], alive: Collection[str]) -> str:
    """Describe a writer that fencing has not stopped, as the predicate of a sentence about the VM; empty if none.

    Clients at the `fenced` addresses are known to be gone. A lock without a watcher at an `alive` address is left over
    from an earlier crash, and librbd breaks it. At any other address its owner may only be cut off, and come back.
    """
    for image in images:
        lockers = {client for client in ceph.lockers(image) if client_ip(client) not in alive}
        clients = sorted(client for client in lockers | ceph.watchers(image) if client_ip(client) not in fenced)
        if clients:
            blocklist = ceph.blocklist()
            for client in clients:
                if not blocklist.blocks(client):
                    return (
                        f"has an unexplained writer on its disk {image}, the Ceph client {client}. Stop that client, "
                        f"or if it is gone run: ceph osd blocklist add {client}"
                    )
    return ""
