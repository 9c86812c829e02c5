# SPDX-License-Identifier: Apache-2.0
"""A VM is saved as a template, by its owner and by an administrator."""

import pytest

from tests.support.everyday.tenant import RefusedError
from tests.support.guests.cloud import POWEROFF


@pytest.fixture(scope="module")
def mark(vm):
    """Write to the VM's disk, and power it off."""
    written = vm.write_mark("vda")
    vm.act("poweroff-hard", POWEROFF)
    return written


@pytest.mark.usefixtures("mark")
def test_stranger_cannot_save_the_vm(vm, stranger):
    with pytest.raises(RefusedError):
        stranger.send("POST", f"vm/save/{vm.id}", name=f"{stranger.name}-copy", persistent=False)


@pytest.mark.parametrize("persistent", [False, True])
def test_owner_gets_a_template_that_starts_with_the_vms_data(vm, tenant, mark, persistent):
    name = f"{tenant.name}-saved-{persistent:d}"
    vm.change("POST", "save", until=POWEROFF, name=name, persistent=persistent)
    template = tenant.read("template", tenant.find("template", name))
    image = tenant.wait_for_image(int(template.findtext("TEMPLATE/DISK/IMAGE_ID")))
    assert [one.findtext("UNAME") for one in (template, image)] == [tenant.name] * 2
    assert image.findtext("PERSISTENT") == f"{persistent:d}"
    assert tenant.start(f"copy-{persistent:d}", name).read_mark("vda") == mark


def test_user_chooses_the_network_of_a_template_that_an_administrator_saved_and_shared(site, vm, stranger, mark):
    name = f"{stranger.name}-shared"
    number = int(site.shell(site.leader().name, f"runuser -u oneadmin onevm save {vm.id} {name}").split()[-1])
    vm.wait_for_state(POWEROFF)
    site.call("one.template.chown", number, -1, int(stranger.read("user", stranger.id).findtext("GID")))
    site.call("one.template.chmod", number, 1, 1, 0, 1, 0, 0, 0, 0, 0)
    image = int(stranger.read("template", number).findtext("TEMPLATE/DISK/IMAGE_ID"))
    try:
        nic = {"NETWORK_ID": vm.read().findtext("TEMPLATE/NIC/NETWORK_ID")}
        assert stranger.start("shared", name, NIC=[nic]).read_mark("vda") == mark
    finally:
        # They are deleted with that user.
        site.call("one.template.chown", number, stranger.id, -1)
        site.call("one.image.chown", image, stranger.id, -1)
