"""libvirt's status file of a running VM."""

from __future__ import annotations

from pathlib import Path

SHARE = "/var/lib/one/datastores"


def write_status(directory: Path, vm: int, pid: int = 1, nvram: str = "", **files: str) -> None:
    """Write the status of a VM that has an RBD disk, an empty drive, and `files` by device. hda is a CD."""
    disks = "".join(
        f"<disk type='file' device='{'cdrom' if target == 'hda' else 'disk'}'>"
        f"<source file='{path}' index='1'/><target dev='{target}'/></disk>"
        for target, path in files.items()
    )
    (directory / f"one-{vm}.xml").write_text(
        f"<domstatus state='running' pid='{pid}'><domain><os>{nvram and f'<nvram>{nvram}</nvram>'}</os><devices>"
        "<disk type='network' device='disk'><source protocol='rbd' name='one/one-0'/><target dev='vda'/></disk>"
        f"<disk type='file' device='cdrom'><target dev='hdb'/></disk>{disks}</devices></domain></domstatus>"
    )
