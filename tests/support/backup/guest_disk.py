"""Write a guest's disk with LVM, ext4, XFS and NTFS. Runs as a script on a host that has libguestfs."""

from __future__ import annotations

import importlib
import os
import random
import signal
import sys

MIB = 2**20
SECTORS = MIB // 512
FILESYSTEMS = {"/": ("/dev/vg/root", "ext4"), "/srv/xfs": ("/dev/vg/data", "xfs"), "/srv/ntfs": ("/dev/sda1", "ntfs")}
FILES = {
    path: random.Random(path).randbytes(300_000)
    for path in ("/srv/a $HOME ü.bin", "/srv/xfs/table", "/srv/ntfs/Report.doc")
}
# A file with the reparse point of Windows' deduplication.
DEDUPLICATED, REPARSE_POINT = "/srv/ntfs/Old.doc", "0x130000800400000000000000"


def write(path: str) -> None:
    guest = importlib.import_module("guestfs").GuestFS(python_return_dict=True)
    guest.disk_create(path, "raw", 400 * MIB)
    guest.add_drive_opts(path, format="raw")
    guest.launch()
    guest.part_init("/dev/sda", "mbr")
    guest.part_add("/dev/sda", "p", SECTORS, 16 * SECTORS - 1)
    guest.part_add("/dev/sda", "p", 16 * SECTORS, -1)
    guest.pvcreate("/dev/sda2")
    guest.vgcreate("vg", ["/dev/sda2"])
    guest.lvcreate("root", "vg", 32)
    guest.lvcreate("data", "vg", 320)
    fstab = ""
    for point, (device, kind) in FILESYSTEMS.items():
        guest.mkfs(kind, device)
        if point != "/":
            guest.mkdir_p(point)
        guest.mount(device, point)
        fstab += f"UUID={guest.vfs_uuid(device)} {point} {kind} defaults 0 0\n"
    # libguestfs recognizes a Linux root by these.
    guest.mkdir("/bin")
    guest.mkdir("/etc")
    for name, data in {**FILES, "/etc/fstab": fstab.encode()}.items():
        guest.write(name, data)
    guest.touch(DEDUPLICATED)
    # The binding's setxattr takes no zero bytes.
    guest.debug("sh", [f"setfattr -n system.ntfs_reparse_data -v {REPARSE_POINT} /sysroot{DEDUPLICATED}"])
    guest.sync()
    # Like the backup of a running VM, this leaves journals to replay.
    os.kill(guest.get_pid(), signal.SIGKILL)
    guest.set_autosync(False)


if __name__ == "__main__":
    write(sys.argv[1])
