# SPDX-License-Identifier: Apache-2.0
"""Which datastores the HA manager treats as shared."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.datastores import select_shared
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Datastore
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import Mount

MINIONE = {"SHARED": "YES", "TM_MAD": "qcow2"}


@pytest.mark.parametrize(
    ("attributes", "share", "shared"),
    [
        (MINIONE, "", {100, 101}),
        (MINIONE, "/var/lib/one/datastores", {0, 100, 101, 102}),
        ({**MINIONE, "BRIDGE_LIST": "node1"}, "", {0, 100, 101, 102}),
        ({**MINIONE, "TM_MAD": "ceph"}, "", {0, 100, 101, 102}),
        ({"SHARED": "NO", "TM_MAD": "local"}, "/var/lib/one/datastores", set()),
    ],
)
def test_shared_driver_on_a_local_disk_does_not_make_a_datastore_shared(
    tmp_path: Path, attributes: dict[str, str], share: str, shared: set[int]
) -> None:
    (tmp_path / "101").symlink_to("/mnt/nas/101")
    (tmp_path / "102").symlink_to("/mnt/ssd/102")
    nfs, disk = Mount("nfs4", "nas:/one"), Mount("ext4", "/dev/sda")
    mounts = {"/": disk, "/mnt/ssd": disk, "/mnt/nas": nfs, f"{tmp_path}/100": nfs}
    datastores = [Datastore(number, "system", attributes) for number in (0, 100, 101, 102)]
    assert select_shared(datastores, share, mounts, str(tmp_path)) == shared
