# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Link an OSD's directory to its disk, whatever that is called after this boot.

`ceph-volume raw activate` cannot do this: in 16.2.15 it needs the device's name, keeps a link to a device that is
gone, and ignores logical volumes.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from ...module_utils._ceph import devices
from ...module_utils._ceph.client import CephError, run
from ..lib.journal import ERROR, log


def find_device(uuid: str) -> str:
    """Return the free device with an OSD's data.

    The paths of a multipath device have its label too, but are busy. A DB or WAL device has the UUID, but no ID.
    """
    labels = {device.path: device.label for device in devices.find_labelled()}
    paths = [path for path, label in labels.items() if label and label.uuid == uuid and label.osd is not None]
    return next((path for path in paths if not devices.is_busy(path)), "")


def remove_stale_link(link: Path, uuid: str) -> None:
    """Remove an OSD's link to a device name that now belongs to another disk.

    systemd keeps restarting the OSD, which opens that disk exclusively and so blocks ceph-volume or another OSD.
    """
    with suppress(OSError):
        label = devices.read_label(str(link))
        if link.is_symlink() and (label is None or label.uuid != uuid):
            log(f"Removing {link}, because {link.readlink()} does not have the OSD's label.", ERROR)
            link.unlink()


def main(arguments: list[str]) -> int:
    """Activate the OSD whose directory is given. Its file fsid holds the OSD's UUID."""
    directory = Path(arguments[0])
    try:
        uuid = (directory / "fsid").read_text(encoding="utf-8").strip()
        device = find_device(uuid)
        if not device:
            # The file fsid is empty while ceph-volume creates the OSD.
            if uuid:
                remove_stale_link(directory / "block", uuid)
            log(f"No free disk holds the OSD {uuid}. If the disk has failed, replace it and run nebula.ha.site.", ERROR)
            return 1
        (directory / "block").unlink(missing_ok=True)
        run(["ceph-bluestore-tool", "prime-osd-dir", "--no-mon-config", f"--dev={device}", f"--path={directory}"])
        (directory / "block").symlink_to(device)
        run(["chown", "--recursive", "ceph:ceph", str(directory), device])
    except (OSError, CephError) as error:
        log(f"Cannot activate {directory}: {error}", ERROR)
        return 1
    return 0
