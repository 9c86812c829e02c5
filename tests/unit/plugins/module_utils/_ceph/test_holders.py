# SPDX-License-Identifier: Apache-2.0
"""The error for a disk in use by LVM, RAID, dm-crypt or multipath says how to release it. sysfs is simulated."""

import json
from dataclasses import asdict
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph import devices
from ansible_collections.nebula.ha.plugins.module_utils._ceph.disks import Cluster, Device, plan_disks

GROUP, VOLUME = "ceph-0b5e-41c2", "ceph--0b5e--41c2-osd--block--7d1f"


class Host:
    def __init__(self, root):
        self.root, self.mounted = root, set()
        (root / "sys/sdb").mkdir(parents=True)
        (root / "sdb").write_bytes(b"LABELONE")

    def stack(self, lower, upper, name="", uuid=""):
        (self.root / "sys" / lower / "holders" / upper).mkdir(parents=True)
        if name:
            (self.root / "sys" / upper / "dm").mkdir(parents=True, exist_ok=True)
            (self.root / "sys" / upper / "dm/name").write_text(f"{name}\n")
            (self.root / "sys" / upper / "dm/uuid").write_text(f"{uuid}\n")

    def partition(self, disk, name):
        (self.root / "sys" / disk / name).mkdir(parents=True)
        (self.root / "sys" / disk / name / "partition").touch()

    def is_busy(self, path):
        return Path(path).name in self.mounted or (self.root / "sys" / Path(path).name / "holders").exists()

    def refusal(self):
        device = Device.load(json.loads(json.dumps(asdict(devices.inspect(str(self.root / "sdb"))))))
        (refusal,) = plan_disks("one1", {"/dev/sdb": device}, [], Cluster("ours"), ["/dev/sdb"]).refusals
        return f"{refusal.problem}; {refusal.fix}"


@pytest.fixture
def host(tmp_path, monkeypatch):
    found = Host(tmp_path)
    monkeypatch.setattr(devices, "stat", SimpleNamespace(S_ISBLK=lambda _mode: True))
    monkeypatch.setattr(devices, "BLOCK_DEVICES", tmp_path / "sys")
    monkeypatch.setattr(devices, "is_busy", found.is_busy)
    return found


def test_disk_in_an_old_osds_volume_group_is_refused_with_a_command_that_frees_it(host):
    host.stack("sdb", "dm-0", VOLUME, "LVM-abc")
    assert host.refusal() == (
        f"it is held by the LVM volume group {GROUP}; if that data is obsolete, run `vgchange -an {GROUP}` as root on "
        "the host, then run once with -e one_ceph_wipe=one1:/dev/sdb"
    )


def test_command_that_frees_a_disk_stops_stacked_devices_from_the_top_down(host):
    host.partition("sdb", "sdb1")
    host.stack("sdb1", "md127")
    host.stack("md127", "dm-0", "data-plain", "LVM-abc")
    host.stack("md127", "dm-1", "data-secret", "LVM-abd")
    host.stack("dm-1", "dm-2", "old vault", "CRYPT-LUKS2-abc-old")
    assert "`cryptsetup close 'old vault' && vgchange -an data && mdadm --stop /dev/md127`" in host.refusal()


def test_path_of_a_multipath_device_is_refused_in_favour_of_that_device(host):
    host.stack("sdb", "dm-0", "mpatha", "mpath-3600a")
    host.stack("dm-0", "dm-1", VOLUME, "LVM-abc")
    assert host.refusal().endswith("multipath device mpatha; name that device instead, as in /dev/mapper/mpatha")


@pytest.mark.parametrize("mounted", ["dm-0", "dm-1", "dm-3"])
def test_no_command_to_free_a_disk_is_suggested_if_its_volume_group_has_a_mount(host, mounted):
    host.stack("sdb", "dm-0", "system-spare", "LVM-abc")
    host.stack("sda", "dm-1", "system-root", "LVM-abd")
    host.stack("sda", "dm-2", "system-home", "LVM-abe")
    host.stack("dm-2", "dm-3", "home", "CRYPT-LUKS2-abc-home")
    host.mounted = {mounted}
    assert host.refusal().endswith("name a spare disk")


def test_no_command_to_free_a_disk_is_suggested_if_it_has_a_mounted_partition(host):
    for name in ("sdb1", "sdb2"):
        host.partition("sdb", name)
    host.stack("sdb2", "dm-0", VOLUME, "LVM-abc")
    host.mounted = {"sdb1"}
    assert host.refusal().endswith("name a spare disk")


def test_error_names_an_unknown_device_that_holds_the_disk(host):
    host.stack("sdb", "bcache0")
    assert host.refusal().startswith("it is held by /dev/bcache0; if its data is obsolete, stop what holds it")
