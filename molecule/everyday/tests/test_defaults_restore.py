# SPDX-License-Identifier: Apache-2.0
"""An interrupted save leaves no template. A restore revives no credential, and finds the VMs that came later.

The restores replace the cloud's database, so nothing may run beside them.
"""

import re
import secrets
import xml.etree.ElementTree as ET
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.client.rpc import call
from tests.support.everyday.backups import back_up
from tests.support.everyday.tenant import DONE, HOLD, RefusedError, Tenant, Vm, to_xml
from tests.support.guests.cloud import POWEROFF, RUNNING
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

USERS_GROUP = 1


@pytest.fixture(scope="module")
def stopped(vm):
    """The VM, off. After the copy of its first disk has begun, a save waits two seconds for each further disk."""
    vm.act("poweroff-hard", POWEROFF)
    for _disk in range(4):
        vm.change(
            "PUT", "attach", until=POWEROFF, template=to_xml({"DISK": {"TYPE": "fs", "SIZE": 8, "FORMAT": "raw"}})
        )
    return vm


def await_copy(site, name):
    image = wait_for(lambda: list_ids(site, "image").get(f"{name}-disk-0"), bool, 60, 0.2)
    assert image, f"the save of {name} has copied no disk"
    return image


def test_killed_onevm_save_leaves_no_template(site, stopped):
    name, host = f"{stopped.owner.name}-killed", site.leader().name
    site.shell(host, f"systemd-run --collect --unit={name} --uid=oneadmin onevm save {stopped.id} {name}")
    image = await_copy(site, name)
    try:
        site.shell(host, f"kill -KILL $(systemctl show --value --property=MainPID {name} | grep -vx 0)")
        assert name not in list_ids(site, "template")
    finally:
        stopped.wait_for_state(POWEROFF)
        site.wait_for_image(image)
        site.call("one.image.delete", image)


def test_web_interface_shows_the_template_only_with_the_new_disks(tenant, stopped):
    name = f"{tenant.name}-saved"
    with ThreadPoolExecutor() as pool:
        saving = pool.submit(stopped.send, "POST", "save", name=name, persistent=False)
        image = await_copy(tenant.api, name)
        assert name not in list_ids(tenant.api, "template")
        saving.result()
    assert tenant.read("template", tenant.find("template", name)).findtext("TEMPLATE/DISK/IMAGE_ID") == str(image)
    with pytest.raises(RefusedError, match="already have a template"):
        stopped.send("POST", "save", name=name, persistent=False)


def list_rules(site):
    """oned lists the rules that it has loaded in another order than those that it has created."""
    return {rule.findtext("STRING") for rule in ET.fromstring(site.call("one.acl.info"))}


@pytest.fixture
def restore(backups, operator, site):
    """Yield a function that makes a backup, and returns its ID and the function that restores it."""

    def save():
        site.shell(site.leader().name, "nebula-backup run", 1800)
        listed = site.shell(site.leader().name, "nebula-backup list", 180)
        backup = re.findall(r"(?m)^  ([0-9a-f]{8})  .* images: ", listed)[-1]

        def go_back():
            operator.run("restore", f"--extra-vars=restore_control_plane=true restore_backup={backup}").must_succeed()
            site.wait_for_api()

        return backup, go_back

    yield save
    operator.run("restore", "--extra-vars=restore_confirm=true").must_succeed()


@pytest.mark.soak
def test_restore_revives_no_credential(site, restore):
    prefix, (old, new, token) = f"restored-{secrets.token_hex(2)}", (secrets.token_hex(16) for _ in range(3))
    group = site.call("one.group.allocate", prefix)
    users = {
        fate: site.call("one.user.allocate", f"{prefix}-{fate}", old, "core", [USERS_GROUP, group])
        for fate in ("changed", "disabled", "deleted", "demoted")
    }
    # oned gives a token for all groups only to a caller who has the same groups.
    site.call("one.user.login", f"{prefix}-changed", token, -1, USERS_GROUP)
    site.call("one.group.addadmin", group, users["demoted"])
    _backup, go_back = restore()
    site.call("one.user.passwd", users["changed"], new)
    site.call("one.user.enable", users["disabled"], False)
    site.call("one.user.delete", users["deleted"])
    site.call("one.user.delgroup", users["demoted"], group)
    rules = list_rules(site)
    go_back()

    def admits(fate, secret):
        return call(site.api, "one.user.info", (f"{prefix}-{fate}:{secret}", -1), 20, site.ca).outcome == "acknowledged"

    assert [admits("changed", secret) for secret in (new, old, token)] == [True, False, False]
    assert [admits(fate, old) for fate in ("demoted", "disabled", "deleted")] == [True, False, False]
    assert site.read("group", group).find(f"*[ID='{users['demoted']}']") is None
    assert list_rules(site) == rules
    site.call("one.user.enable", users["deleted"], True)
    assert wait_for(lambda: admits("deleted", old), bool, 60)
    for user in users.values():
        site.call("one.user.delete", user)
    site.call("one.group.delete", group)


@pytest.mark.soak
def test_vm_newer_than_the_control_plane_returns_to_its_owner(site, tenant, restore):
    """The VM and the database are lost. The last step of a whole cloud's restore needs no new hosts."""
    backup, go_back = restore()
    # The tenant's web session may be older than the previous restore.
    newer = Tenant(tenant.api, tenant.id).start("newer")
    mark, address = newer.write_mark(), newer.guest.address
    back_up(site, newer)
    newer.act("terminate-hard", DONE)
    for host in site.lab.of("frontends"):
        site.shell(host.name, "systemctl stop opennebula; mariadb -e 'DROP DATABASE opennebula'", 180)
    go_back()
    finish = f"nebula-backup restore-zone finish --whole --backup={backup}"
    assert f"({newer.id}) of " in site.shell(site.leader().name, finish, 900)
    returned = Vm(tenant, site.guests()[f"{tenant.name}-newer"].number)
    assert (returned.read().findtext("UID"), returned.guest.state) == (str(tenant.id), HOLD)
    tenant.api.call("one.vm.action", "release", returned.id)
    returned.wait_for_state(RUNNING)
    assert (returned.guest.address, returned.read_mark()) == (address, mark)
    assert "was restored" not in site.shell(site.leader().name, finish, 900)
