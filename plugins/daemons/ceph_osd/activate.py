# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Link an OSD's directory to its disk, whatever that is called after this boot.

`ceph-volume raw activate` cannot do this: in 16.2.15 it needs the device's name, keeps a link to a device that is
gone, and ignores logical volumes.
"""

from __future__ import annotations

from pathlib import Path

from ...module_utils.ceph import devices
from ...module_utils.ceph.client import CephError, run
from ..journal import ERROR, log


def find_device(uuid: str) -> str:
    """Return the free device with an OSD's label. The paths of a multipath device have the label too, but are busy."""
    paths = [device.path for device in devices.find_labelled() if device.label and device.label.uuid == uuid]
    return next((path for path in paths if not devices.is_busy(path)), "")


def main(arguments: list[str]) -> int:
    """Activate the OSD whose directory is given. Its file fsid holds the OSD's UUID."""
    directory = Path(arguments[0])
    try:
        uuid = (directory / "fsid").read_text(encoding="utf-8").strip()
        device = find_device(uuid)
        if not device:
            log(f"No free disk holds the OSD {uuid}. If the disk has failed, replace it and run site.yml.", ERROR)
            return 1
        (directory / "block").unlink(missing_ok=True)
        run(["ceph-bluestore-tool", "prime-osd-dir", "--no-mon-config", f"--dev={device}", f"--path={directory}"])
        (directory / "block").symlink_to(device)
        run(["chown", "--recursive", "ceph:ceph", str(directory), device])
    except (OSError, CephError) as error:
        log(f"Cannot activate {directory}: {error}", ERROR)
        return 1
    return 0
