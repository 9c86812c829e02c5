# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the empty image of a disk-saveas that was interrupted before its copy began.

oned links the new image to the VM's disk only once the datastore's driver has named its source. Until then,
`onevm recover --failure` does not find the image, which stays LOCKED and counts towards its owner's quota.
"""

from __future__ import annotations

from xml.etree import ElementTree

from ....module_utils._api.client import ALL_OWNERS, CallError, Client
from ....module_utils._placement.scheduler import Guest
from ...lib.journal import WARNING, log
from ..observe import vms

LOCKED = "4"


def is_saving(guest: Guest) -> bool:
    """Return whether a VM is in a disk-saveas."""
    return guest.lcm.name.startswith("HOTPLUG_SAVEAS")


def delete_empty(oned: Client, guest: Guest) -> None:
    """Delete the images without a source that a VM's failed disk-saveas has left."""
    try:
        pool = ElementTree.fromstring(oned.call("one.imagepool.info", ALL_OWNERS, vms.ALL, vms.ALL))
        # The VM is read after the images, so that the image of a new disk-saveas is never taken for an abandoned one.
        if (current := vms.read(oned, guest.id)) and is_saving(current):
            return
        for number in (int(image.findtext("ID", "")) for image in pool if _is_empty(image, guest)):
            oned.call("one.image.delete", number, True)
            log(f"Deleted the empty image {number} of the interrupted disk-saveas of {guest}", WARNING)
    except CallError as error:
        log(f"The disk-saveas of {guest} may have left a locked image (oneimage delete --force): {error}", WARNING)


def _is_empty(image: ElementTree.Element, guest: Guest) -> bool:
    wanted = {"STATE": LOCKED, "SOURCE": "", "TEMPLATE/SAVE_AS_HOT": "YES", "TEMPLATE/SAVED_VM_ID": str(guest.id)}
    return all(image.findtext(path) == value for path, value in wanted.items())
