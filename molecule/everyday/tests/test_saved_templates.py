# SPDX-License-Identifier: Apache-2.0
"""A VM is saved as a template, by its owner and by an administrator."""

import pytest

from tests.support.everyday import storage
from tests.support.everyday.tenant import DONE, RefusedError, to_xml
from tests.support.guests.cloud import POWEROFF


@pytest.fixture(scope="module")
def mark(vm):
    """Write to the VM's disk, and power it off."""
    written = vm.write_mark("vda")
    vm.act("poweroff-hard", POWEROFF)
    return written


@pytest.fixture(scope="module")
def more_disks(site, vm, tenant, mark):
    """Add a CD and a volatile disk. The command waits for each copy before it turns to the next disk."""
    path = tenant.web.upload("setup.iso", storage.make_iso(site))
    iso = storage.create_image(tenant, "setup", TYPE="CDROM", PATH=path)
    for disk in (storage.describe_image(tenant, iso), {"TYPE": "fs", "SIZE": 8, "FORMAT": "raw"}):
        vm.change("PUT", "attach", until=POWEROFF, template=to_xml({"DISK": disk}))


@pytest.mark.usefixtures("mark")
def test_stranger_cannot_save_the_vm(vm, stranger):
    with pytest.raises(RefusedError, match="Not authorized"):
        stranger.send("POST", f"vm/save/{vm.id}", name=f"{stranger.name}-copy", persistent=False)


def test_user_chooses_the_network_of_a_template_that_an_administrator_saved_and_shared(site, vm, stranger, mark):
    name = f"{stranger.name}-shared"
    number = int(site.shell(site.leader().name, f"runuser -u oneadmin onevm save {vm.id} {name}").split()[-1])
    vm.wait_for_state(POWEROFF)
    site.call("one.template.chown", number, -1, int(stranger.read("user", stranger.id).findtext("GID")))
    site.call("one.template.chmod", number, 1, 1, 0, 1, 0, 0, 0, 0, 0)
    image = int(stranger.read("template", number).findtext("TEMPLATE/DISK/IMAGE_ID"))
    try:
        nic = {"NETWORK_ID": vm.read().findtext("TEMPLATE/NIC/NETWORK_ID")}
        copy = stranger.start("shared", name, NIC=[nic])
        assert copy.read_mark("vda") == mark
        copy.act("terminate-hard", DONE)
    finally:
        # They are deleted with that user.
        site.call("one.template.chown", number, stranger.id, -1)
        site.call("one.image.chown", image, stranger.id, -1)


@pytest.mark.usefixtures("more_disks")
@pytest.mark.parametrize("persistent", [False, True])
def test_owner_gets_a_template_that_starts_with_the_vms_data(vm, tenant, mark, persistent):
    name = f"{tenant.name}-saved-{persistent:d}"
    vm.change("POST", "save", until=POWEROFF, name=name, persistent=persistent)
    template = tenant.read("template", tenant.find("template", name))
    image = tenant.wait_for_image(int(template.findtext("TEMPLATE/DISK/IMAGE_ID")))
    assert [one.findtext("UNAME") for one in (template, image)] == [tenant.name] * 2
    assert image.findtext("PERSISTENT") == f"{persistent:d}"
    # A CD that is present at boot is on SATA, for which the guest has no driver. It reads a hot-plugged clone.
    cd = int(template.findtext("TEMPLATE/DISK[2]/IMAGE_ID"))
    clone = storage.describe_image(tenant, tenant.api.call("one.image.clone", cd, f"{name}-cd", -1))
    tenant.wait_for_image(cd)
    copy = tenant.start(f"copy-{persistent:d}", name)
    assert copy.read_mark("vda") == mark
    assert copy.read().findtext("TEMPLATE/DISK[TYPE='RBD_CDROM']/IMAGE_ID") == str(cd)
    with storage.attached(copy, clone) as device:
        copy.expect(storage.on_cd(device, "cat text"), storage.ISO_TEXT)
    assert "16384" in copy.run("cat /sys/block/?d?/size").split(), "the volatile disk is missing"
    copy.act("terminate-hard", DONE)
