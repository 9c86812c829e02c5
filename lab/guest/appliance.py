"""A kernel for libguestfs, which builds its VM from the host's. The lab's containers have none."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from lab.guest import image


def built() -> Path:
    """Return a cached directory to copy to /usr/lib/modules. It still needs depmod."""

    def extract(scratch: Path, target: Path) -> None:
        depends = subprocess.check_output(["apt-cache", "depends", "--important", image.KERNEL], text=True)
        package = image.unpack(depends.partition("Depends: ")[2].split()[0], scratch)
        (kernel,), (modules,) = package.glob("boot/vmlinuz-*"), package.glob("lib/modules/*")
        kernel.rename(modules / "vmlinuz")
        shutil.move(modules, target)

    return image.cached("appliance", (), extract)
