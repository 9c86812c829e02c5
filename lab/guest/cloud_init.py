"""Build a small Debian guest that configures itself as Debian's cloud images do: cloud-init, netplan and resolved."""

from __future__ import annotations

from pathlib import Path

from lab.guest import debian
from lab.guest.image import cached

PACKAGES = (
    "cloud-init grub-pc-bin initramfs-tools iproute2 linux-image-cloud-amd64 netplan.io openssh-server sudo "
    "systemd-resolved systemd-sysv udev zstd"
)
# With those for the context CD.
MODULES = f"{debian.MODULES} ahci ata_piix isofs sr_mod"
SIZE_MIB = 1024
# Under emulation, each start of cloud-init and an RSA key take long. Its later stages set neither address nor key.
MASKED = ("cloud-config.service", "cloud-final.service", "getty.target", "timers.target", "ldconfig.service")
FILES = {
    "boot/grub/grub.cfg": debian.FILES["boot/grub/grub.cfg"],
    "etc/cloud/cloud.cfg.d/90-lab.cfg": "ssh_genkeytypes: [ed25519]\ncloud_init_modules: [users_groups, ssh]\n",
    "etc/systemd/system.conf.d/lab.conf": "[Manager]\nDefaultTimeoutStartSec=20min\n",
}


def built() -> Path:
    """Return the cached qcow2 image, building it if necessary."""
    return cached("cloud-init", ("debian.py", "cloud_init.py"), build) / "system.qcow2"


def build(scratch: Path, directory: Path) -> None:
    root = debian.install(scratch, PACKAGES, MODULES, FILES)
    for unit in MASKED:
        (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
    (root / "etc/resolv.conf").unlink(missing_ok=True)
    (root / "etc/resolv.conf").symlink_to("../run/systemd/resolve/stub-resolv.conf")
    debian.convert(debian.make_system_disk(root, SIZE_MIB), directory / "system.qcow2")
