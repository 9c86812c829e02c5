"""Images and disks, as files on shared storage or in Ceph: the leader's commands and the libvirt XML."""

from __future__ import annotations

import contextlib
import os
import shlex
import uuid
from collections.abc import Mapping
from pathlib import Path

from .cloud import Datastore

# Attributes that a disk inherits from its image's datastore.
INHERITED = ("CEPH_CONF", "CEPH_HOST", "CEPH_SECRET", "CEPH_USER", "DISK_TYPE", "POOL_NAME")
FOLDER = "/var/lib/one/datastores"
Disk = Mapping[str, str]
_CDROM = {"TYPE": "CDROM", "CLONE": "NO", "READONLY": "YES"}


def inherited(store: Datastore) -> dict[str, str]:
    known = dict(store.template)
    return {"TM_MAD": store.tm_mad, **{name: str(known[name]) for name in INHERITED if name in known}}


def access(image_type: str) -> dict[str, str]:
    """Return a disk's CLONE and READONLY attributes. All VMs read a CD-ROM image in place."""
    return dict(_CDROM) if image_type == "CDROM" else {"CLONE": "YES", "READONLY": "NO"}


def image_format(store: Datastore, path: str) -> str:
    """Detect the format of a file to import. An unreadable file is reported later, by the copy."""
    if in_ceph(inherited(store)) or restricted(store, path):
        return "raw"
    with contextlib.suppress(OSError), Path(path).open("rb") as file:
        if file.read(4) == b"QFI\xfb":
            return "qcow2"
    return "raw"


def context_cd(context: Mapping[str, str], folder: str) -> Disk:
    return {**_CDROM, "DISK_ID": context["DISK_ID"], "SOURCE": f"{folder}/disk.{context['DISK_ID']}"}


def write_context(context: Mapping[str, str], folder: str) -> str:
    """Return the command that writes the context CD. It holds the variables as plain text, without a file system."""
    text = "".join(f"{name}={shlex.quote(value)}\n" for name, value in sorted(context.items()))
    path = context_cd(context, folder)["SOURCE"]
    return f"printf %s {shlex.quote(text)} >{path} && truncate --size %4096 {path}"


def _cloned(disk: Disk) -> bool:
    return disk.get("CLONE") != "NO"


def in_ceph(disk: Disk) -> bool:
    return disk.get("TM_MAD") == "ceph"


def _rbd(disk: Disk, *words: str) -> str:
    return shlex.join(["rbd", "--conf", disk["CEPH_CONF"], "--id", disk["CEPH_USER"], "--no-progress", *words])


def new_source(store: Datastore, image: int) -> str:
    """Return the location of a new image."""
    disk = inherited(store)
    return f"{disk['POOL_NAME']}/one-{image}" if in_ceph(disk) else f"{FOLDER}/{store.oid}/{uuid.uuid4().hex}"


def restricted(store: Datastore, path: str) -> bool:
    """Return whether the datastore refuses to import a file. Directories match as prefixes of the resolved path."""
    safe, closed = (str(dict(store.template).get(name, "")).split() for name in ("SAFE_DIRS", "RESTRICTED_DIRS"))
    resolved = os.path.realpath(path)
    return resolved.startswith(tuple(closed)) and not resolved.startswith(tuple(safe))


def fill(store: Datastore, path: str, source: str) -> str:
    """Return the command that imports a file as an image."""
    disk = inherited(store)
    return _rbd(disk, "import", path, source) if in_ceph(disk) else shlex.join(["cp", path, source])


def own(disk: Disk, folder: str) -> str:
    """Return the file or RBD image that a VM opens for a disk: its own clone, or the source image."""
    if not _cloned(disk):
        return disk["SOURCE"]
    number = disk["DISK_ID"]
    return f"{disk['SOURCE']}-{folder.rpartition('/')[2]}-{number}" if in_ceph(disk) else f"{folder}/disk.{number}"


def copy(disk: Disk, folder: str) -> str:
    """Return the command that clones the image for a VM. A retry can safely repeat it."""
    if not _cloned(disk):
        return "true"
    target = own(disk, folder)
    if not in_ceph(disk):
        return shlex.join(["cp", disk["SOURCE"], target])
    return f"{{ {_rbd(disk, 'info', target)} >/dev/null 2>&1 || {_rbd(disk, 'cp', disk['SOURCE'], target)}; }}"


def remove(disk: Disk, folder: str) -> str:
    """Return the command that deletes a VM's clone in Ceph. Files are deleted with the VM's directory."""
    return _rbd(disk, "rm", own(disk, folder)) if in_ceph(disk) and _cloned(disk) else "true"


def libvirt(disk: Disk, folder: str) -> str:
    device, prefix, bus = ("cdrom", "hd", "ide") if disk.get("TYPE") == "CDROM" else ("disk", "vd", "virtio")
    target = f"<target dev='{prefix}{chr(ord('a') + int(disk['DISK_ID']))}' bus='{bus}'/>"
    target += "<readonly/>" if disk.get("READONLY") == "YES" else ""
    driver = f"<driver name='qemu' type='{disk.get('DRIVER', 'raw')}' cache='none'/>"
    if not in_ceph(disk):
        return f"<disk type='file' device='{device}'>{driver}<source file='{own(disk, folder)}'/>{target}</disk>"
    hosts = "".join(f"<host name='{host}'/>" for host in disk.get("CEPH_HOST", "").split())
    return (
        f"<disk type='network' device='{device}'>{driver}"
        f"<source protocol='rbd' name='{own(disk, folder)}'>{hosts}</source>"
        f"<auth username='{disk['CEPH_USER']}'><secret type='ceph' uuid='{disk['CEPH_SECRET']}'/></auth>{target}</disk>"
    )
