"""Disks in Ceph and on shared storage: the leader's commands and the libvirt XML."""

from __future__ import annotations

import pytest

from lab.standin.oned import disks
from lab.standin.oned.cloud import IMAGE_DS, Datastore
from lab.standin.tests.zone import Oned, wait_for

CEPH = (
    'NAME = "ceph"\nTYPE = "IMAGE_DS"\nDS_MAD = "ceph"\nTM_MAD = "ceph"\nDISK_TYPE = "RBD"\nBRIDGE_LIST = "node1"\n'
    'POOL_NAME = "one"\nCEPH_HOST = "192.0.2.71 192.0.2.72"\nCEPH_USER = "cloud"\nCEPH_SECRET = "1"\nCEPH_CONF = "/c"'
)
FOLDER = "/var/lib/one/datastores/0/7"


def test_image_in_ceph_datastore_gets_rbd_source(solo: Oned) -> None:
    """The image's SOURCE has the same format as on a real 7.4.0, and new datastores get IDs from 100."""
    assert solo.call("one.datastore.allocate", CEPH, -1) == [True, 100, 0]
    assert solo.call("one.datastore.allocate", CEPH, -1)[0] is False
    number = solo.call("one.image.allocate", 'NAME = "b"\nPATH = "/a"', 100, False)[1]
    assert f"<SOURCE><![CDATA[one/one-{number}]]></SOURCE>" in solo.call("one.image.info", number, False)[1]


def test_cd_rom_image_is_not_cloned_for_a_vm(solo: Oned) -> None:
    number = solo.call("one.image.allocate", 'NAME = "iso"\nPATH = "/a"\nTYPE = "CDROM"', 1, False)[1]
    assert "<TYPE>1</TYPE>" in solo.call("one.image.info", number, False)[1]
    disk = {"DISK_ID": "1", "SOURCE": "one/one-3", "TM_MAD": "ceph", **disks.access("CDROM")}
    assert [act(disk, FOLDER) for act in (disks.own, disks.copy, disks.remove)] == ["one/one-3", "true", "true"]


def test_each_vm_gets_its_own_disk_copy() -> None:
    store = Datastore(100, "", "", "", "ceph", IMAGE_DS, [(name, name.lower()) for name in disks.INHERITED])
    disk = {"DISK_ID": "1", "SOURCE": "one/one-3", **disks.inherited(store)}
    rbd = "rbd --conf ceph_conf --id ceph_user --no-progress"
    assert disks.copy(disk, FOLDER).endswith(f"|| {rbd} cp one/one-3 one/one-3-7-1; }}")
    assert disks.remove(disk, FOLDER) == f"{rbd} rm one/one-3-7-1"
    assert "<source protocol='rbd' name='one/one-3-7-1'><host name='ceph_host'/></source>" in disks.libvirt(
        disk, FOLDER
    )
    file = {"DISK_ID": "0", "SOURCE": "/s", "TM_MAD": "shared"}
    assert (disks.copy(file, FOLDER), disks.remove(file, FOLDER)) == (f"cp /s {FOLDER}/disk.0", "true")
    assert "<source file='/var/lib/one/datastores/0/7/disk.0'/><target dev='vda'" in disks.libvirt(file, FOLDER)


@pytest.mark.parametrize(
    ("path", "refused"),
    [("/usr/lib/os-release", True), ("/var/tmp/../../etc/hosts", True), ("/var/tmp/a", False), ("/srv/iso/a", False)],  # noqa: S108
)
def test_safe_dirs_override_restricted_dirs(path: str, refused: bool) -> None:
    limits = [("RESTRICTED_DIRS", "/"), ("SAFE_DIRS", "/var/tmp /srv/iso")]  # noqa: S108
    assert disks.restricted(Datastore(1, "", "", "fs", "shared", IMAGE_DS, [*limits]), path) is refused


def test_image_import_from_a_restricted_directory_fails(solo: Oned) -> None:
    """one.image.allocate succeeds and the copy fails, in a default datastore and in a new one."""
    for store in (1, solo.call("one.datastore.allocate", CEPH, -1)[1]):
        made = solo.call("one.image.allocate", f'NAME = "in-{store}"\nPATH = "/usr/lib/os-release"', store, False)
        assert made[0] is True
    wait_for("both errors", lambda: solo.call("one.imagepool.info", -2, -1, -1)[1].count("<STATE>5</STATE>") == 2)
    assert (solo.root / "var/oned.log").read_text().count("RESTRICTED_DIRS") == 2
