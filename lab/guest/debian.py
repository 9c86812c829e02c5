"""Build the system disk of a Debian guest with its own bootloader, as another hypervisor would have run it.

The guest takes its network settings from a data disk, keeps its records there, and serves that disk over HTTP.
"""

from __future__ import annotations

import os
import struct
from pathlib import Path

from lab.guest.image import HERE, cached
from lab.hosts.image import machine_apt
from lab.hosts.run import run

SUITE = "trixie"
# Under emulation, the generic kernel and systemd need more than a minute of CPU time to boot.
PACKAGES = "busybox grub-pc-bin initramfs-tools linux-image-cloud-amd64 mount sysvinit-core udev zstd"
MODULES = "ext4 sd_mod virtio_blk virtio_net virtio_pci virtio_scsi"
MIB, SYSTEM_MIB, DATA_MIB = 2**20, 512, 32
CMDLINE = "root=LABEL=system rw console=ttyS0 quiet no_timer_check net.ifnames=0"
FILES = {
    "boot/grub/grub.cfg": f"linux /vmlinuz {CMDLINE}\ninitrd /initrd.img\nboot\n",
    "etc/inittab": "id:2:initdefault:\nsv:2:respawn:/usr/local/bin/serve >/dev/console 2>&1\n",
}


def built() -> Path:
    """Return the cached directory with system.vmdk and system.qcow2, building it if necessary."""
    return cached("debian", ("debian.py", "debian-serve"), build)


def build(scratch: Path, directory: Path) -> None:
    root = install(scratch, PACKAGES, MODULES, {**FILES, "usr/local/bin/serve": (HERE / "debian-serve").read_text()})
    (root / "usr/local/bin/serve").chmod(0o755)
    disk = make_system_disk(root, SYSTEM_MIB)
    for name in ("system.vmdk", "system.qcow2"):
        convert(disk, directory / name)


def install(scratch: Path, packages: str, modules: str, files: dict[str, str]) -> Path:
    """Return a root directory with these packages and files, and these kernel modules in its initramfs."""
    apt, root = machine_apt(SUITE), scratch / "root"
    (scratch / "sources.list").write_text("".join(f"{line}\n" for line in apt.sources))
    scratch.chmod(0o755)  # apt downloads as an unprivileged user
    settings = '"$1"/etc/initramfs-tools/conf.d'
    options = [
        *(f"--aptopt={line}" for line in apt.options),
        *(f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "locale", "man")),
        f"--setup-hook=mkdir -p {settings} && echo MODULES=list > {settings}/lab",
        f"--setup-hook=printf '%s\\n' {modules} > {settings}/../modules",
        f"--include={packages}",
    ]
    command = [
        "mmdebstrap",
        "--mode=root",
        "--variant=essential",
        *options,
        SUITE,
        str(root),
        f"{scratch}/sources.list",
    ]
    run(command, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"})
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def make_system_disk(root: Path, size_mib: int) -> Path:
    """Write a bootable raw disk beside the root directory."""
    disk = root.with_name("system.raw")
    modules = ("biosdisk", "part_msdos", "ext2", "linux", "normal")
    image = ("grub-mkimage", "--format=i386-pc", "--prefix=(,msdos1)/boot/grub", "--output=/boot/grub/core.img")
    run(["chroot", root, *image, *modules])
    disk.write_bytes(render_boot_sectors(root, size_mib))
    layout = ("-t", "ext4", "-E", f"offset={MIB},nodiscard", "-L", "system")
    run(["mke2fs", "-qF", *layout, "-d", root, disk, f"{size_mib}M"])
    return disk


def render_boot_sectors(root: Path, size_mib: int) -> bytes:
    """Return an MBR with one partition, followed by GRUB's core. grub-install would need a mounted block device."""
    code = (root / "usr/lib/grub/i386-pc/boot.img").read_bytes()[:440]
    partition = struct.pack("<B3xB3xII", 0x80, 0x83, MIB // 512, size_mib * MIB // 512)
    return (code + bytes(6) + partition).ljust(510, b"\0") + b"\x55\xaa" + (root / "boot/grub/core.img").read_bytes()


def convert(raw: Path, target: Path) -> None:
    """Write a raw disk in the format of the target's suffix. A VMDK is streamOptimized, as in VMware's exports."""
    options = ["-o", "subformat=streamOptimized"] if target.suffix == ".vmdk" else []
    run(["qemu-img", "convert", "-f", "raw", "-O", target.suffix[1:], *options, raw, target])


def make_data_disk(disk: Path, mac: str, interface: str, payload: str) -> None:
    """Create a raw data disk. The guest sets the address `interface` only on a NIC that has this MAC address."""
    content = disk.with_suffix(".content")
    (content / "cgi-bin").mkdir(parents=True)
    (content / "network").write_text(f"{mac} {interface}\n")
    scripts = {name: (HERE / name).read_text().replace("/dev/vda", "/srv/records") for name in ("record", "records")}
    scripts["payload"] = "#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\ncat /srv/payload\n"
    for name, text in scripts.items():
        (content / "cgi-bin" / name).write_text(text.replace("usleep", "busybox usleep"))
        (content / "cgi-bin" / name).chmod(0o755)
    (content / "payload").write_text(payload)
    (content / "records").touch()
    run(["mke2fs", "-q", "-t", "ext4", "-L", "data", "-d", content, disk, f"{DATA_MIB}M"])
