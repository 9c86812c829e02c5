"""The image of a restored disk is deleted with its VM, unless anything suggests that it is still wanted."""

import xml.etree.ElementTree as ET

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import disposal, vm_template
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm_template import set_text

from tests.unit.plugins.daemons.backup.documents import vm
from tests.unit.plugins.daemons.backup.restore.oned import Oned, element

ENDED = 1000
DISK = "<IMAGE_ID>50</IMAGE_ID><PERSISTENT>YES</PERSISTENT><NEBULA_HA_DISPOSABLE>YES</NEBULA_HA_DISPOSABLE>"


def build(mark="50 of-vm 8", disks=(DISK,), state=6, ended=ENDED, refers="<IMAGE_ID>3</IMAGE_ID>", **changes):
    oned = Oned(None)
    fields = {"ID": 50, "NAME": "disk", "UID": 5, "STATE": 1, "PERSISTENT": 1, "MODTIME": ENDED - 1, **changes}
    oned.image_pool[50] = element("IMAGE", **fields)
    oned.image_pool[50].append(element("TEMPLATE", NEBULA_HA_RESTORE=mark))
    oned.vm_pool[8] = vm(8, state=(state, 0), disks=disks, uid=5)
    set_text(oned.vm_pool[8], "ETIME", ended)
    oned.templates = [ET.fromstring(f"<VMTEMPLATE><TEMPLATE><DISK>{refers}</DISK></TEMPLATE></VMTEMPLATE>")]
    return oned


@pytest.mark.parametrize("other", ["3", "--50", "5" * 5000], ids=["valid", "two signs", "too long"])
def test_image_of_a_terminated_vm_is_deleted_whatever_id_a_template_has(other):
    disposal.dispose(oned := build(refers=f"<IMAGE_ID>{other}</IMAGE_ID>"))
    assert not oned.images()


@pytest.mark.parametrize(
    "case",
    [
        pytest.param({"disks": [], "state": 3}, id="detached"),
        pytest.param({"disks": ["<IMAGE_ID>50</IMAGE_ID>"]}, id="attached again"),
        pytest.param({"MODTIME": ENDED + 1}, id="reused"),
        pytest.param({"MODTIME": 1}, id="ended by a restore of the control plane"),
        pytest.param({"LOCK": ""}, id="locked"),
        pytest.param({"PERSISTENT": 0}, id="made non-persistent"),
        pytest.param({"STATE": 3}, id="disabled"),
        pytest.param({"UID": 6}, id="given away"),
        pytest.param({"refers": "<IMAGE_ID>50</IMAGE_ID>"}, id="in a template by ID"),
        pytest.param({"refers": "<IMAGE>disk</IMAGE>"}, id="in a template by name"),
        pytest.param({"mark": "49 of-vm 8"}, id="clone"),
    ],
)
def test_image_that_may_be_wanted_stays_and_is_backed_up(case):
    disposal.dispose(oned := build(**case))
    assert [image.wanted for image in oned.images()] == [True]


@pytest.mark.parametrize(
    "case", [{"state": 3}, {"ended": 2**33, "MODTIME": 2**33}, {"mark": "50 of-vm x"}, {"mark": f"50 of-vm {2**40}"}]
)
def test_image_of_a_living_just_terminated_or_invalid_vm_is_untouched(case):
    disposal.dispose(oned := build(**case))
    assert [image.restored for image in oned.images()] == [True]


def test_nothing_is_deleted_during_an_unconfirmed_restore():
    oned = build()
    oned.zone_attributes["NEBULA_HA_RESTORED"] = "abc"
    disposal.dispose(oned)
    assert oned.images()


def test_disk_stays_disposable_through_a_second_restore():
    record = vm(8, disks=[DISK, "<IMAGE_ID>51</IMAGE_ID><PERSISTENT>YES</PERSISTENT>"])
    template, _notes = vm_template.build(record, {0: 60, 1: 61}, [], True)
    assert [disk.findtext("NEBULA_HA_DISPOSABLE") for disk in template.findall("DISK")] == ["YES", None]
