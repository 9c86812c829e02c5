# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write a stream of data into an image, and record how far it has got."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from xml.etree.ElementTree import Element

from ....module_utils._api.client import MERGE
from ....module_utils._api.model import template_text
from . import diff_stream
from .ceph import is_in_ceph, rbd
from .config import ZoneConfig
from .model import ERROR, READY, RESTORE_ATTRIBUTE, Image, number
from .system import MIB, QUICK_S, CloudError, Command, is_reachable, remote, summarize
from .zone import Zone, wait_for

# The stages of an image. COPYING is followed by the position and by the run that writes.
COPYING, COPIED = "copying", "copied"
# The data that an interruption costs.
BATCH = 512 * MIB
# How often a step may fail without progress although the repository responds, and the pause after each failure.
ATTEMPTS, PAUSE_S = 4, 5.0
# oned probes a datastore after it has created an image there.
MONITOR_S = 60
LOCKS = "/run/lock"
# Read at once, because `site` may replace this program's files during a long copy.
STREAMER = Path(diff_stream.__file__).read_text(encoding="utf-8")


def set_stage(zone: Zone, image: int, *stage: object) -> None:
    """Record an image's stage. Without one, it becomes an ordinary image."""
    value = " ".join(map(str, (image, *stage))) if stage else ""
    zone.call("one.image.update", image, template_text({RESTORE_ATTRIBUTE: value}), MERGE)


def allocate_image(
    zone: Zone, attributes: Mapping[str, str], size: int, datastore: Element, error: type[Exception]
) -> Image:
    """Create an empty, persistent image, and disable it. Raise `error` if its driver fails."""
    values = {**attributes, "TYPE": "OS", "PERSISTENT": "YES", "SIZE": str(-(-size // MIB))}
    values["FORMAT"] = "raw" if is_in_ceph(datastore) else "qcow2"
    # The last argument skips oned's capacity check, which compares the free space with the virtual size.
    oid = int(zone.call("one.image.allocate", template_text(values), number(datastore, "ID"), True))
    wait_for(lambda: zone.image(oid).state in (READY, ERROR), f"the new image {oid}", QUICK_S)
    if (image := zone.image(oid)).state == ERROR:
        raise error(f"The image {image} was not created: {summarize(image.error)}")
    zone.call("one.image.enable", oid, False)
    return image


def build_writer(image: Image, datastore: Element) -> Command:
    """Return the command that writes the output of diff_stream's readers into an image."""
    lock = f"{LOCKS}/nebula-restore-{image.id}"
    if is_in_ceph(datastore):
        # Without the cache, each write has been acknowledged by the OSDs when rbd ends.
        importer = rbd(datastore, "--rbd-cache=false", *diff_stream.IMPORT_DIFF, image.source)
        arguments = ["rbd", lock, *importer.arguments]
    else:
        arguments = ["file", lock, "qcow2" if image.format == "qcow2" else "raw", image.source]
    return Command(["python3", "-I", "-c", STREAMER, *arguments], as_oneadmin=True, title="Writing the image")


def place_writer(config: ZoneConfig, zone: Zone, image: Image, datastore: Element) -> Command:
    """Write where OpenNebula's driver does: on a host of BRIDGE_LIST, or else on the leader."""
    bridges = datastore.findtext("TEMPLATE/BRIDGE_LIST", "").split() or ["localhost"]
    writer = build_writer(image, datastore)
    for host in (zone.frontend if one == "localhost" else one for one in bridges):
        if host == config.name:
            return writer
        if is_reachable(host):
            return replace(remote(host, f"exec {shlex.join(writer.arguments)}"), title=f"{writer.title} on {host}")
    raise CloudError(f"No host that writes to the datastore {datastore.findtext('NAME')} is reachable")
