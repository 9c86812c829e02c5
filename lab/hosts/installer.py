"""Build the disk of a host with its own kernel, configured as Debian's installer leaves a server."""

from __future__ import annotations

import shutil
from pathlib import Path

from lab.hosts import image, qemu
from lab.hosts.plan import BRIDGE, NFS, NODE, Host, Lab
from lab.hosts.run import run

# The hosts' domain. No DNS server knows it, as at many sites.
DOMAIN = "lab.invalid"
DISK_SIZE = "12G"
EXPORT = "/export/one"
ONEADMIN = 9869
SYSTEM = (
    *("linux-image-amd64", "initramfs-tools", "zstd", "udev", "kmod", "e2fsprogs"),
    *("apparmor", "systemd-timesyncd", "ifupdown", "ifenslave", "bridge-utils"),
)
# Limit the initramfs to the needed drivers: a full one is slow to build and to unpack.
SYSTEM_FILES = {
    "etc/initramfs-tools/conf.d/lab": "MODULES=list\nRESUME=none\nFSTYPE=ext4\n",
    "usr/share/initramfs-tools/modules.d/lab": "virtio_pci\nvirtio_blk\next4\ncrc32c\n",
}
# Packages that take minutes to install under emulation. site.yml installs all others, chrony among them.
PREINSTALLED = {
    "frontends": ("mariadb-server", "nodejs"),
    NODE: (
        *("libvirt-daemon-system", "libvirt-clients", "qemu-system-x86", "qemu-utils"),
        *("ruby-sqlite3", "python3-numpy", "glusterfs-client"),
    ),
    "ceph_hosts": ("ceph-mds", "ceph-mgr", "ceph-mon", "ceph-osd"),
    NFS: ("nfs-kernel-server", "chrony"),
}
FSTAB = f"""\
/dev/vda / ext4 errors=remount-ro 0 1
{qemu.REPOSITORY_TAG} /srv/one-repo 9p trans=virtio,version=9p2000.L,ro,msize=262144 0 0
"""


def stack(groups: frozenset[str], apt: image.Apt, mirrors: dict[str, str]) -> tuple[Path, ...]:
    """Return the layers of a host in these groups, newest first, and build those that are missing."""
    found = image.extend((image.base(apt),), f"system-{apt.suite}", mirrors, SYSTEM, files=SYSTEM_FILES)
    kinds = sorted(groups & PREINSTALLED.keys())
    if not kinds:
        return found
    packages = [package for kind in kinds for package in PREINSTALLED[kind]]
    return image.extend(found, f"{'+'.join(kinds)}-{apt.suite}", mirrors, packages)


def interfaces(lab: Lab, host: Host) -> str:
    """Render /etc/network/interfaces. A node has its address on a bridge over a bond of both NICs."""
    nics = qemu.nics(host)
    head = "source /etc/network/interfaces.d/*\n\nauto lo\niface lo inet loopback\n\n"
    address = f"inet static\n    address {host.address}/{lab.subnet.prefixlen}\n    gateway {lab.gateway}\n"
    if NODE not in host.groups or host.plain:
        return f"{head}allow-hotplug {nics[0]}\niface {nics[0]} {address}"
    return (
        f"{head}auto bond0\niface bond0 inet manual\n"
        f"    bond-slaves {' '.join(nics)}\n    bond-mode active-backup\n    bond-miimon 100\n\n"
        f"auto {BRIDGE}\niface {BRIDGE} {address}    bridge_ports bond0\n    bridge_stp off\n    bridge_fd 0\n"
    )


def configure_nas(lab: Lab, root: Path) -> None:
    """Export a directory of oneadmin with root_squash, and serve the time to the lab."""
    export = root / EXPORT.lstrip("/")
    export.mkdir(parents=True, exist_ok=True)
    shutil.chown(export, ONEADMIN, ONEADMIN)
    (root / "etc/exports").write_text(f"{EXPORT} {lab.subnet}(rw,sync,root_squash,no_subtree_check)\n")
    (root / "etc/chrony/conf.d/lab.conf").write_text(f"local stratum 8\nallow {lab.subnet}\n")


def install(lab: Lab, host: Host) -> None:
    """Turn the host's mounted root into a disk image, and copy its kernel out for QEMU."""
    root = host.root
    (root / "etc/fstab").write_text(FSTAB)
    (root / "etc/network/interfaces").write_text(interfaces(lab, host))
    # Turn off the systemd units that the base image enables only for containers.
    run(["systemctl", f"--root={root}", "disable", "--quiet", "systemd-networkd.service", "lab-cpu-groups.service"])
    if NFS in host.groups:
        configure_nas(lab, root)
    for name in ("vmlinuz", "initrd.img"):
        (built,) = (root / "boot").glob(f"{name}-*")
        shutil.copyfile(built, host.folder / name)
    host.image.unlink(missing_ok=True)
    run(["mke2fs", "-q", "-t", "ext4", "-d", root, host.image, DISK_SIZE])
