"""Build a variant of the guest with Debian's QEMU guest agent, which mounts ext4 on its second disk."""

from __future__ import annotations

import gzip
import re
from pathlib import Path

from lab.guest import image
from lab.hosts.run import run

INIT = "agent-init"
# The contents of the file that INIT leaves in the page cache.
UNSYNCED = b"written without sync"
MODULES = (*image.MODULES, "virtio_console")


def built() -> Path:
    """Return the cached directory with the files kernel and initrd, building it if necessary."""
    return image.cached(
        "agent",
        (INIT, "shell", "agent.py"),
        lambda scratch, target: image.build(scratch, target, MODULES, collect_files(scratch)),
    )


def collect_files(scratch: Path) -> dict[str, bytes]:
    """Return the additional files. The lab server has the agent's libraries, because QEMU needs the same ones."""
    agent = image.unpack("qemu-guest-agent", scratch) / "usr/sbin/qemu-ga"
    libraries = re.findall(r"/(\S+) \(0x", run(["ldd", agent]))
    run(["mke2fs", "-q", "-t", "ext4", scratch / "ext4", f"{image.DISK_MIB}M"])
    return {
        INIT: (image.HERE / INIT).read_bytes(),
        "www/cgi-bin/shell": (image.HERE / "shell").read_bytes(),
        "bin/qemu-ga": agent.read_bytes(),
        "ext4.gz": gzip.compress((scratch / "ext4").read_bytes()),
        **{name: Path("/", name).read_bytes() for name in libraries},
    }
