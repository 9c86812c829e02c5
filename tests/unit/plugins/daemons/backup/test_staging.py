"""The measurement of a VM's data, and the space in which it may be staged."""

import json
import xml.etree.ElementTree as ET
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import staging
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

from .documents import FILE, RBD, vm
from .test_driver_scripts import run_script
from .test_sparse_copy import MIB, TIB, write_qcow2

FAKE_RBD = """
case "$*" in
*one_backup_4) echo '[{"offset":0,"length":4194304,"exists":"false"}]' ;;
*one_backup_*) exit 2 ;;
"--id=one "*" one/one-0-1-0") echo '[{"offset":0,"length":4194304},{"offset":8388608,"length":4294967296}]' ;;
*" one/one-5") echo '[]' ;;
*) exit 2 ;;
esac
"""
CLONE, PERSISTENT = f"{RBD}<CEPH_USER>one</CEPH_USER>", RBD.replace("one-0", "one-5").replace("YES", "NO")


def measure(directory, disks, increment=-1):
    record = vm(1, disks=disks)
    config = f"<BACKUPS><BACKUP_CONFIG><LAST_INCREMENT_ID>{increment}</LAST_INCREMENT_ID></BACKUP_CONFIG></BACKUPS>"
    record.append(ET.fromstring(config))
    done = run_script(directory, staging.write_script(record, str(directory), volatile=False), rbd=FAKE_RBD)
    return [int(size) // MIB for size in done.stdout.split()]


@pytest.mark.parametrize(
    ("disks", "increment", "sizes"),
    [
        ([CLONE, PERSISTENT, "<TYPE>fs</TYPE>", "<TYPE>RBD_CDROM</TYPE>"], -1, [4100, 4100]),
        ([CLONE], 4, [4100, 4]),
        ([CLONE], 3, [4100, 4100]),
        ([PERSISTENT, CLONE], -1, []),
    ],
    ids=["full", "increment", "base snapshot is lost", "image is missing"],
)
def test_ceph_disks_are_measured_by_their_objects(tmp_path, disks, increment, sizes):
    assert measure(tmp_path, disks, increment) == sizes


def test_thin_file_is_measured_by_its_data(tmp_path):
    write_qcow2(tmp_path / "disk.0", 2 * TIB, "1T 3M", "-z 0 1G")
    assert measure(tmp_path, [f"{FILE}<DRIVER>qcow2</DRIVER>"]) == [3, 3]


@pytest.mark.parametrize("used", [0, 0.3, 0.7, 0.8, 0.95, 1])
def test_staging_never_makes_ceph_near_full(used):
    capacity_mb = 10**6
    free_mb = max(int((0.95 - used) * capacity_mb), 0)
    spare_mb = staging.compute_spare_mb(free_mb, free_mb, used)
    assert spare_mb / capacity_mb == pytest.approx(max(0.8 - used, 0), abs=0.001)


@pytest.mark.parametrize(
    ("mount", "disk", "needed_mb", "error"),
    [
        ("/share nfs4", RBD, 90000, ""),
        ("/share nfs4", RBD, 90001, "can spare 90000 MiB"),
        ("/share fuse.ceph-fuse", RBD, 90000, "can spare 57142 MiB"),
        ("/ ext4", RBD, 50000, ""),
        ("/ ext4", RBD, 50001, "can spare 50000 MiB.*mount a larger file system"),
        ("/ ext4", FILE, 50001, "root file system"),
    ],
)
def test_staging_is_refused_where_it_would_do_harm(monkeypatch, mount, disk, needed_mb, error):
    def run(command):
        usage = json.dumps({"stats": {"total_used_raw_ratio": 0.6}})
        return (usage if command.arguments[-1].startswith("ceph") else f"{mount}\n{MIB} 100000 100000").encode()

    monkeypatch.setattr(staging, "run", run)
    zone = SimpleNamespace(datastores=lambda: {1: ET.fromstring("<D><DS_MAD>ceph</DS_MAD><TEMPLATE/></D>")})
    arguments = zone, Vm.parse(vm(1, disks=[disk])), needed_mb
    if error:
        with pytest.raises(CloudError, match=error):
            staging.require_capacity(*arguments)
    else:
        assert staging.require_capacity(*arguments) is None
