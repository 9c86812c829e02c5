"""Build the files of an ISO that boots the shell guest. It also boots from a disk, so copying it there installs it."""

from __future__ import annotations

import shutil
from pathlib import Path

from lab.guest import image, shell

LOADER = {
    "isolinux": ("usr/lib/ISOLINUX/isolinux.bin", "usr/lib/ISOLINUX/isohdpfx.bin"),
    "syslinux-common": ("usr/lib/syslinux/modules/bios/ldlinux.c32",),
}
CONFIG = "DEFAULT guest\nLABEL guest\nLINUX kernel\nINITRD initrd\nAPPEND quiet no_timer_check\n"
# For `xorriso -as mkisofs`, in the directory with the files.
BOOT_OPTIONS = "-b isolinux.bin -no-emul-boot -boot-load-size 4 -boot-info-table -isohybrid-mbr isohdpfx.bin"


def built() -> Path:
    """Return the cached directory with the ISO's files, building it if necessary."""
    return image.cached("installer", ("shell", "shell.py", "installer.py"), build)


def build(scratch: Path, target: Path) -> None:
    for package, paths in LOADER.items():
        root = image.unpack(package, scratch)
        for path in paths:
            shutil.copy(root / path, target)
    for name in ("kernel", "initrd"):
        shutil.copy(shell.built() / name, target)
    (target / "isolinux.cfg").write_text(CONFIG)
