# SPDX-License-Identifier: Apache-2.0
"""What a group's administrator manages, and what moves between groups. No VM boots."""

import dataclasses
import secrets

import pytest

from tests.support.client.fireedge import FireEdgeUser
from tests.support.everyday.settings import GROUP, OTHER_GROUP
from tests.support.everyday.storage import create_image
from tests.support.everyday.tenant import DONE, RefusedError, Tenant, Vm, to_xml
from tests.support.guests.cloud import Site
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for_user


def test_group_admin_manages_an_account(group_admin: Tenant, site: Site) -> None:
    name, password, group = f"member-{secrets.token_hex(2)}", secrets.token_hex(16), group_admin.find("group", GROUP)
    number = group_admin.send(
        "POST", "user/allocate", username=name, password=password[::-1], driver="core", group=[group]
    )
    try:
        group_admin.send("PUT", f"user/passwd/{number}", password=password)
        group_admin.send("PUT", f"user/quota/{number}", template=to_xml({"VM": {"VMS": 0}}))
        wait_for_user(site.endpoints.values(), f"{name}:{password}", 60)
        member = Tenant(dataclasses.replace(site, session=f"{name}:{password}"), number)
        with pytest.raises(RefusedError, match="quota"):
            member.create("refused", hold=True)
        group_admin.send("PUT", f"user/enable/{number}", enable=False)
        assert FireEdgeUser(member.url, site.ca, timeout=site.timeout).login(member.api.session) == 401
    finally:
        group_admin.send("DELETE", f"user/delete/{number}")
    assert name not in list_ids(site, "user")


def test_vm_joins_a_new_vm_group(group_admin: Tenant) -> None:
    template = to_xml({"NAME": "apart", "ROLE": {"NAME": "web", "POLICY": "ANTI_AFFINED"}})
    number = group_admin.send("POST", "vmgroup/allocate", template=template)
    vm = group_admin.create("apart", hold=True, VMGROUP={"VMGROUP_ID": number, "ROLE": "web"})
    assert group_admin.read("vmgroup", number).findtext("ROLES/ROLE/VMS") == str(vm.id)
    vm.act("terminate-hard", DONE)
    group_admin.send("DELETE", f"vmgroup/delete/{number}")
    assert "apart" not in list_ids(group_admin.api, "vmgroup")


def test_only_a_group_admin_creates_a_virtual_router(tenant: Tenant, group_admin: Tenant) -> None:
    router = to_xml({"NAME": "router", "NIC": {"NETWORK_ID": tenant.find("vn", "lan"), "FLOATING_IP": "YES"}})
    with pytest.raises(RefusedError, match="Not authorized"):
        tenant.send("POST", "vrouter/allocate", template=router)
    appliance = to_xml({"NAME": "appliance", "CPU": 0.1, "MEMORY": 96, "VROUTER": "YES"})
    template = group_admin.send("PUT", "template/allocate", template=appliance)
    number = group_admin.send("POST", "vrouter/allocate", template=router)
    try:
        group_admin.send("PUT", "vrouter/instantiate", id=number, templateId=template, pending=True)
        vm = Vm(group_admin, int(group_admin.read("vrouter", number).findtext("VMS/ID", "")))
        assert vm.read().findtext("TEMPLATE/NIC/VROUTER_IP")
    finally:
        group_admin.send("DELETE", f"vrouter/delete/{number}")
    vm.wait_for_state(DONE)


def test_image_is_shared_with_its_owners_second_group(tenant: Tenant, stranger: Tenant, site: Site) -> None:
    group = stranger.find("group", OTHER_GROUP)
    site.call("one.user.addgroup", tenant.id, group)
    image = create_image(tenant, "prices", TYPE="DATABLOCK", SIZE=1)
    tenant.send("PUT", f"image/chmod/{image}", groupUse=1)
    assert "prices" not in list_ids(stranger.api, "image")
    tenant.send("PUT", f"image/chown/{image}", group=group)
    assert stranger.find("image", "prices") == image
