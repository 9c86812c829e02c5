# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unmount the shared storage, and erase the cloud's images and Ceph cluster."""

from __future__ import annotations

import os
import re
from pathlib import Path

from .._ceph import devices
from .._system.shared_storage import SENTINEL, acting_as, read_sentinel
from . import files
from .host import DATASTORES, ONEADMIN, UPLOADS, Host

GIB = 1024**3
# Ceph 19 keeps copies of an OSD's label at these offsets, and ceph-volume skips a disk that has one.
LABEL_COPIES = (GIB, 10 * GIB, 100 * GIB, 1000 * GIB)
_CEPH_FILES = (
    *(f"var/lib/ceph/{daemon}/ceph-*" for daemon in ("mon", "mgr", "mds", "osd")),
    *("var/lib/ceph/bootstrap-osd/ceph.keyring", "etc/ceph/ceph.client.admin.keyring"),
    "var/lib/ceph/crash/*Z_*",  # a new cluster would report these crashes as its own
)


def _list_datastores(top: Path) -> list[Path]:
    return sorted(path for path in top.iterdir() if re.fullmatch(r"[0-9]+|\.nebula-ha", path.name))


def erase_shared(host: Host, cloud: str) -> None:
    """Delete the datastores on the mounted shared storage, if its sentinel names this cloud."""
    top, mounts = Path(host.locate(DATASTORES)), host.read_mounts()
    if str(top) not in mounts:
        return
    with acting_as(ONEADMIN):
        owner = read_sentinel(top / SENTINEL)
        if owner and owner != cloud:
            raise OSError(f'The shared storage belongs to the cloud "{owner}", and this one is "{cloud}"')
        if not owner:
            return
        # The export may also have other users' directories with a number as their name, such as a year.
        user = (top / SENTINEL).stat().st_uid
        own = [path for path in _list_datastores(top) if path.lstat().st_uid == user]
        # The sentinel goes last, so that the next run finishes an interrupted one.
        for path in [*own, top / SENTINEL]:
            if host.act(f"Delete {path} from the shared storage"):
                files.delete(path, mounts, check_mode=False)


def unmount(host: Host) -> None:
    """Unmount the uploads and the shared storage. Lazily, so that an unresponsive server does not block."""
    storage, uploads = host.locate(DATASTORES), host.locate(UPLOADS)
    if host.shared:
        host.edit("etc/fstab", lambda text: files.remove_mount(text, f"/{DATASTORES}"))
    for point, mount in host.read_mounts().items():
        if (host.shared and point == storage) or (point.startswith(f"{uploads}/") and mount.fstype == "fuse.sshfs"):
            host.change(f"Unmount {point}", "umount", "--lazy", "--no-canonicalize", point)
    # The role datastore has write-protected the mount point, which would break a later cloud with local storage.
    empty = storage not in host.read_mounts() and os.path.isdir(storage) and not os.listdir(storage)
    if host.shared and empty:
        host.delete([Path(storage)])


def erase_local(host: Host) -> None:
    """Delete the datastores on the host's own file system."""
    top = Path(host.locate(DATASTORES))
    if str(top) not in host.read_mounts() and not top.is_symlink() and top.is_dir():
        host.delete(_list_datastores(top))


def erase_osd(path: str) -> None:
    """Make an OSD's disk blank. Its label goes last, so that the next run finds a disk that is partly erased."""
    with open(os.open(path, os.O_WRONLY | os.O_EXCL), "wb", buffering=0) as device:
        size = device.seek(0, os.SEEK_END)
        extents = [(offset, devices.LABEL_SIZE) for offset in LABEL_COPIES if offset + devices.LABEL_SIZE <= size]
        extents += [(size - devices.EDGE, devices.EDGE), (devices.LABEL_SIZE, devices.EDGE), (0, devices.LABEL_SIZE)]
        for offset, length in extents:
            os.pwrite(device.fileno(), bytes(length), offset)
            os.fsync(device.fileno())


def erase_ceph(host: Host, named: list[str]) -> None:
    """Erase the disks and the daemons' data of the cloud's own cluster. `named` is the host's one_ceph_disks."""
    match = re.search(r"(?m)^fsid = (\S+)", host.read(files.CEPH_CONF))
    if not match or not files.has_header(host.root / files.CEPH_CONF):
        return
    paths: dict[str, list[str]] = {}
    for device in devices.find_labelled():
        # The label of an OSD whose creation was interrupted names no cluster.
        listed = os.path.realpath(device.path) in map(os.path.realpath, named)
        if device.label and (device.label.fsid == match[1] or (listed and not device.label.fsid)):
            paths.setdefault(device.label.uuid, []).append(device.path)
    for same in paths.values():
        # The paths of a multipath device have its label too, but are busy.
        path = next((path for path in same if not devices.is_busy(path)), same[0])
        if host.act(f"Erase Ceph's disk {path}"):
            erase_osd(path)
    host.delete(host.glob(*_CEPH_FILES, files.CEPH_CONF))
