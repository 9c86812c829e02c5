"""The page Services, in the order of a service's life."""

from __future__ import annotations

import json

import pytest

from tests.support.everyday.tenant import DONE, Tenant, Vm
from tests.support.guests.cloud import POWEROFF, TEMPLATE

SERVICE_RUNNING = 2


def describe_role(tenant: Tenant, name: str) -> dict[str, object]:
    return {
        "name": name,
        "type": "vm",
        "template_id": tenant.find("template", TEMPLATE),
        "cardinality": 1,
        "cooldown": 1,
    }


def wait_for_vms(tenant: Tenant, service: int, count: int) -> list[Vm]:
    """Wait until the service runs with this many VMs."""

    def list_vms(text: str) -> list[Vm]:
        body = json.loads(text)
        roles = body["roles"] if body["state"] == SERVICE_RUNNING else []
        return [Vm(tenant, int(node["deploy_id"])) for role in roles for node in role["nodes"]]

    found = tenant.wait("document", service, lambda found: len(list_vms(found.findtext("TEMPLATE/BODY", ""))) == count)
    return list_vms(found.findtext("TEMPLATE/BODY", ""))


@pytest.fixture(scope="module")
def service(tenant: Tenant) -> int:
    template = {"name": "shop", "deployment": "straight", "roles": [describe_role(tenant, "web")]}
    number = tenant.send("POST", "service_template", template=template)["DOCUMENT"]["ID"]
    action = {"perform": "instantiate", "params": {"merge_template": {"name": "shop"}}}
    return int(tenant.send("POST", f"service_template/action/{number}", action=action)["DOCUMENT"]["ID"])


def test_service_runs_a_vm_of_its_owner(tenant: Tenant, service: int) -> None:
    (vm,) = wait_for_vms(tenant, service, 1)
    assert (vm.run("echo up"), vm.read().findtext("UNAME")) == ("up", tenant.name)


def test_scaled_role_gets_another_vm(tenant: Tenant, service: int) -> None:
    tenant.send("POST", f"service/{service}/scale", action={"force": False, "cardinality": 2, "role_name": "web"})
    assert len({vm.boot_id() for vm in wait_for_vms(tenant, service, 2)}) == 2


def test_added_role_runs_and_obeys_an_action(tenant: Tenant, service: int) -> None:
    role = json.dumps(describe_role(tenant, "db"))
    tenant.send("POST", f"service/{service}/role_action", action={"perform": "add_role", "params": {"role": role}})
    vm = wait_for_vms(tenant, service, 3)[-1]
    assert vm.run("echo up") == "up"
    action = {"perform": "poweroff", "params": {"number": "", "period": ""}}
    tenant.send("POST", f"service/{service}/role/db/action", action=action)
    vm.wait_for_state(POWEROFF)


def test_deleted_service_leaves_no_vm(tenant: Tenant, service: int) -> None:
    guests = tenant.api.guests().values()
    assert guests
    tenant.send("DELETE", f"service/{service}")
    for guest in guests:
        Vm(tenant, guest.number).wait_for_state(DONE)
