# SPDX-License-Identifier: Apache-2.0
"""Disks are listed once, under a stable name, from a copy of /sys and /dev."""

from __future__ import annotations

from plugins.module_utils._ceph.discovery import list_disks

PHYSICAL = {"device/model": "disk"}


def add(root, name, files, *links, bus="pci0000:00/ata1", node=True):
    directory = root / "sys/devices" / bus / name
    for path, text in {"ro": "0", **files}.items():
        (directory / path).parent.mkdir(parents=True, exist_ok=True)
        (directory / path).write_text(f"{text}\n")
    for path in ("sys/class/block", "dev/disk/by-id", "dev/disk/by-path"):
        (root / path).mkdir(parents=True, exist_ok=True)
    (root / "sys/class/block" / name).symlink_to(directory)
    if node:
        (root / "dev" / name).touch()
    for link in links:
        (root / "dev/disk" / link).symlink_to(f"../../{name}")
    return directory


def test_server_disks_get_their_most_stable_name(tmp_path):
    add(tmp_path, "nvme0n1", {**PHYSICAL, "wwid": "eui.01"}, "by-id/nvme-M_1", "by-id/nvme-eui.01", "by-path/pci-1")
    add(tmp_path, "sda", {**PHYSICAL, "queue/rotational": 1}, "by-id/lvm-pv-uuid-a", "by-id/ata-MODEL_SERIAL_1")
    add(tmp_path, "sdb", PHYSICAL, "by-id/usb-Stick", bus="pci0000:00/usb2/2-1")
    add(tmp_path, "sr0", PHYSICAL, "by-id/ata-DVD")
    add(tmp_path, "vda", {"device/wwid": "t10.QEMU"}, "by-path/virtio-pci-5")
    add(tmp_path, "zram0", {})
    assert [(disk.name, disk.wwid, disk.rotational, disk.removable) for disk in list_disks(tmp_path)] == [
        ("/dev/disk/by-id/nvme-eui.01", "eui.01", False, False),
        ("/dev/disk/by-id/ata-MODEL_SERIAL_1", "", True, False),
        ("/dev/disk/by-id/usb-Stick", "", False, True),
        ("/dev/disk/by-path/virtio-pci-5", "", False, False),
    ]


def test_multipath_device_replaces_its_paths(tmp_path):
    multipath = add(tmp_path, "dm-0", {"dm/uuid": "mpath-360", "dm/name": "mpatha"}, "by-id/wwn-0x60")
    add(tmp_path, "dm-1", {"dm/uuid": "LVM-a", "dm/name": "vg-root"}, "by-id/dm-name-vg-root")
    (multipath / "slaves").mkdir()
    for name in ("sda", "sdb"):
        path = add(tmp_path, name, {"device/wwid": "naa.60"})
        (path / "holders").mkdir()
        (path / "holders/dm-0").symlink_to(multipath)
        (multipath / "slaves" / name).symlink_to(path)
    assert [(disk.name, disk.wwid) for disk in list_disks(tmp_path)] == [("/dev/mapper/mpatha", "naa.60")]


def test_container_lists_only_its_own_loop_devices_with_an_id(tmp_path):
    add(tmp_path, "loop0", {}, "by-id/virtio-spare1")
    add(tmp_path, "loop1", {})
    add(tmp_path, "vda", PHYSICAL, node=False)
    assert [disk.name for disk in list_disks(tmp_path)] == ["/dev/disk/by-id/virtio-spare1"]


def test_sata_disk_in_a_hot_swap_bay_is_not_removable_media(tmp_path):
    flagged = {**PHYSICAL, "removable": 1}
    add(tmp_path, "sda", flagged, "by-id/ata-SSD_1")
    add(tmp_path, "sdb", flagged, "by-id/ata-SSD_2", bus="pci0000:00/usb2/2-1")
    add(tmp_path, "sdc", flagged, "by-id/scsi-CARTRIDGE", bus="pci0000:00/host0")
    assert [disk.removable for disk in list_disks(tmp_path)] == [False, True, True]


def test_partition_has_the_properties_of_its_disk(tmp_path):
    add(tmp_path, "sda", {**PHYSICAL, "wwid": "naa.50", "queue/rotational": 1}, "by-id/wwn-0x50")
    add(tmp_path, "sda3", {"partition": 3}, "by-id/wwn-0x50-part3", bus="pci0000:00/ata1/sda")
    assert [(disk.name, disk.wwid, disk.rotational, disk.whole) for disk in list_disks(tmp_path)] == [
        ("/dev/disk/by-id/wwn-0x50", "naa.50", True, True),
        ("/dev/disk/by-id/wwn-0x50-part3", "naa.50-part3", True, False),
    ]


def test_any_named_device_is_listed_with_that_name(tmp_path):
    add(tmp_path, "dm-1", {"dm/uuid": "LVM-a", "dm/name": "vg-osd"})
    (tmp_path / "dev/vg").mkdir()
    (tmp_path / "dev/vg/osd").symlink_to("../dm-1")
    (disk,) = list_disks(tmp_path, ["/dev/vg/osd", "/dev/missing"])
    assert (disk.aliases, disk.whole) == (["/dev/mapper/vg-osd", "/dev/vg/osd", "/dev/dm-1"], False)
