# SPDX-License-Identifier: Apache-2.0
"""A failed disk-saveas leaves no locked image, and only an image without data is deleted."""

from __future__ import annotations

from unittest.mock import Mock

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import saved_images
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.vm_steps import VmSteps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action, Step
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import vms

from tests.support.ha_manager.states import NODES

RUNNING, SAVING = 3, 26
VM = (
    "<VM><ID>1</ID><STATE>3</STATE><LCM_STATE>{}</LCM_STATE>"
    "<HISTORY_RECORDS><HISTORY><HID>1</HID></HISTORY></HISTORY_RECORDS></VM>"
)


def image(number: int, state: int = 4, source: str = "", saving: str = "YES", vm: int = 1) -> str:
    template = f"<TEMPLATE><SAVE_AS_HOT>{saving}</SAVE_AS_HOT><SAVED_VM_ID>{vm}</SAVED_VM_ID></TEMPLATE>"
    return f"<IMAGE><ID>{number}</ID><STATE>{state}</STATE><SOURCE><![CDATA[{source}]]></SOURCE>{template}</IMAGE>"


class Oned:
    """A VM in a disk-saveas, its empty image 7, and images that differ from that in one attribute each."""

    def __init__(self) -> None:
        self.state = SAVING
        self.deleted: list[tuple[object, ...]] = []

    def call(self, method: str, *arguments: object) -> str:
        if method == "one.vm.recover":
            self.state = RUNNING
        elif method == "one.image.delete":
            self.deleted.append(arguments)
        elif method == "one.imagepool.info":
            others = image(3, state=5), image(4, source="one/one-4"), image(5, saving=""), image(6, vm=2)
            return f"<IMAGE_POOL>{''.join(others)}{image(7)}</IMAGE_POOL>"
        return VM.format(self.state)


def test_empty_image_is_deleted_when_its_disk_saveas_is_failed() -> None:
    oned = Oned()
    guest = vms.read(oned, 1)
    assert VmSteps(oned, Mock(), Mock()).execute(Step(Action.FAIL, NODES[0], guest), guest, fenced=True)
    assert oned.deleted == [(7, True)]


def test_empty_image_is_kept_while_its_vm_is_in_a_disk_saveas() -> None:
    oned = Oned()
    saved_images.delete_empty(oned, vms.read(oned, 1))
    assert oned.deleted == []
