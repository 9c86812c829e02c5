"""Build a variant of the guest that runs shell scripts, for tests of what a VM can see and send."""

from __future__ import annotations

from pathlib import Path

from lab.guest import image

# For the disks and CDs that a tenant attaches, and the random number generator.
MODULES = (*image.MODULES, "virtio_scsi", "ata_piix", "sd_mod", "sr_mod", "isofs", "virtio_rng")


def built() -> Path:
    """Return the cached directory with the files kernel, initrd and disk, building it if necessary."""
    files = {"www/cgi-bin/shell": (image.HERE / "shell").read_bytes()}
    return image.cached(
        "shell", ("shell", "shell.py"), lambda scratch, target: image.build(scratch, target, MODULES, files)
    )
