# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the datastores whose VMs another node can start."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from pathlib import PurePosixPath

from ....module_utils._api.model import Datastore
from ....module_utils._placement.vm_pool import IN_PLACE_DRIVERS
from ....module_utils._system.mounts import Mount

DIRECTORY = "/var/lib/one/datastores"
LOCAL_TYPES = ("bcachefs", "btrfs", "ext2", "ext3", "ext4", "f2fs", "overlay", "tmpfs", "xfs", "zfs")


def select_shared(
    datastores: Iterable[Datastore], share: str, mounts: Mapping[str, Mount], directory: str = DIRECTORY
) -> frozenset[int]:
    """Return the IDs of the shared datastores. `share` is the cloud's shared storage, and `mounts` are a front-end's.

    oned derives SHARED from the driver alone, and miniONE uses the driver qcow2 on a local disk. Without shared
    storage of the cloud, such a datastore therefore needs a mount of the operator's, or a BRIDGE_LIST, with which it
    is mounted on nodes only.
    """

    def is_local(datastore: Datastore) -> bool:
        if share or datastore.attributes.get("TM_MAD") not in IN_PLACE_DRIVERS:
            return False
        return not datastore.attributes.get("BRIDGE_LIST") and _is_on_local_disk(f"{directory}/{datastore.id}", mounts)

    return frozenset(
        one.id for one in datastores if one.attributes.get("SHARED", "").upper() == "YES" and not is_local(one)
    )


def _is_on_local_disk(path: str, mounts: Mapping[str, Mount]) -> bool:
    """Follow a datastore's symbolic link without touching a network mount, which may hang."""
    if not _has_local_type(path, mounts):
        return False
    if os.path.islink(path):
        return _has_local_type(os.path.normpath(os.path.join(os.path.dirname(path), os.readlink(path))), mounts)
    return _has_local_type(os.path.realpath(path), mounts)


def _has_local_type(path: str, mounts: Mapping[str, Mount]) -> bool:
    points = (str(one) for one in (PurePosixPath(path), *PurePosixPath(path).parents))
    return next((mounts[point].fstype in LOCAL_TYPES for point in points if point in mounts), True)
