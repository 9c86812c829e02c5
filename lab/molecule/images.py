"""python -m lab.molecule.images: prebuild the guest and own-kernel images, in parallel with other scenarios."""

from __future__ import annotations

import os

from lab.guest.image import built
from lab.hosts import image, installer
from lab.hosts.plan import DEBIAN, NODE, SUITES

if __name__ == "__main__":
    apt = image.machine_apt(SUITES[os.environ.get("LAB_DEBIAN") or DEBIAN])
    built()
    installer.stack(frozenset({NODE}), apt, image.resolve(apt.names))
