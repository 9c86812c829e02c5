"""Spare disks of a lab host: sparse files that it sees as /dev/disk/by-id/virtio-spare1 and so on."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from lab.hosts.plan import Host, LabError
from lab.hosts.run import run

DEFAULT_GIB = 12
BY_ID = "/dev/disk/by-id"


def path_of(number: int) -> str:
    """Return the name by which a host knows a spare disk."""
    return f"{BY_ID}/virtio-spare{number}"


def read_size() -> int:
    """Return the bytes of a new disk."""
    text = os.environ.get("LAB_DISK_GIB") or str(DEFAULT_GIB)
    if not text.isdecimal() or not int(text):
        raise LabError(f"LAB_DISK_GIB is {text!r}: set it to the size of a spare disk in GiB, such as {DEFAULT_GIB}.")
    return int(text) * 2**30


def create(host: Host) -> None:
    """Create the host's missing disks. Others keep their size, as an OSD may use them. Snapshots include them."""
    for number in range(1, host.spare_disks + 1):
        host.disk.mkdir(exist_ok=True)
        with (host.disk / f"spare{number}.img").open("ab") as file:
            file.truncate(file.tell() or read_size())


def files(host: Host) -> list[Path]:
    return sorted(host.disk.glob("spare*.img"))


def detach(host: Host) -> None:
    """Release the loop devices of a container that is off."""
    for file in files(host):
        for device in run(["losetup", "--noheadings", "--output=NAME", "--associated", file]).split():
            shutil.chown(device, "root")  # an OSD may have taken ownership
            run(["losetup", "--detach", device])


def nspawn_options(host: Host) -> list[str]:
    """Attach a container's disks to free loop devices, so their names may differ from boot to boot."""
    detach(host)
    links = host.folder / "by-id"
    shutil.rmtree(links, ignore_errors=True)
    links.mkdir()
    options = []
    for file in files(host):
        device = run(["losetup", "--find", "--show", file]).strip()
        # Present the disk as an SSD, which docs/ceph.md requires. A loop device inherits the rotational flag from the
        # lab server's disk, and Ceph selects its defaults by that flag.
        Path("/sys/block", Path(device).name, "queue/rotational").write_text("0\n")
        (links / f"virtio-{file.stem}").symlink_to(device)
        options.append(f"--bind={device}")
    return [*options, f"--bind-ro={links}:{BY_ID}"] if options else []


def qemu_options(host: Host) -> list[str]:
    return [
        word
        for file in files(host)
        for word in (
            *("-drive", f"file={file},format=raw,if=none,id={file.stem},cache=unsafe"),
            *("-device", f"virtio-blk-pci,drive={file.stem},serial={file.stem}"),
        )
    ]
