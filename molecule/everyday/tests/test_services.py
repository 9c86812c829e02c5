"""The page Services, in the order of a service's life."""

import json

import pytest

from tests.support.everyday.tenant import DONE, Tenant, Vm
from tests.support.guests.cloud import POWEROFF, TEMPLATE, Site

SERVICE_RUNNING, FAILED_DEPLOYING = 2, 7


def describe_role(tenant: Tenant, name: str) -> dict[str, object]:
    return {
        "name": name,
        "type": "vm",
        "template_id": tenant.find("template", TEMPLATE),
        "cardinality": 1,
        "cooldown": 1,
    }


def wait_for_vms(tenant: Tenant, service: int, count: int) -> list[Vm]:

    def list_vms(text: str) -> list[Vm]:
        body = json.loads(text)
        roles = body["roles"] if body["state"] == SERVICE_RUNNING else []
        return [Vm(tenant, int(node["deploy_id"])) for role in roles for node in role["nodes"]]

    found = tenant.wait("document", service, lambda found: len(list_vms(found.findtext("TEMPLATE/BODY", ""))) == count)
    return list_vms(found.findtext("TEMPLATE/BODY", ""))


@pytest.fixture(scope="module")
def service(tenant: Tenant) -> int:
    return tenant.start_service("shop", {"roles": [describe_role(tenant, "web")]})


def test_service_runs_a_vm_of_its_owner(tenant: Tenant, service: int) -> None:
    (vm,) = wait_for_vms(tenant, service, 1)
    assert (vm.run("echo up"), vm.read().findtext("UNAME")) == ("up", tenant.name)


def test_service_is_renamed_and_shared(tenant: Tenant, service: int) -> None:
    for perform, params in (("rename", {"name": "old shop"}), ("chmod", {"octet": "640"})):
        tenant.send("POST", f"service/action/{service}", action={"perform": perform, "params": params})
    found = tenant.read("document", service)
    assert (found.findtext("NAME"), found.findtext("PERMISSIONS/GROUP_U")) == ("old shop", "1")


def test_snapshot_of_a_role_would_report_success_and_fail(tenant: Tenant, service: int) -> None:
    """This is why the views do not offer it."""
    (vm,) = wait_for_vms(tenant, service, 1)
    action = {"perform": "snapshot-create", "params": {"number": "", "period": ""}}
    tenant.send("POST", f"service/{service}/role/web/action", action=action)
    tenant.wait("vm", vm.id, lambda found: "ARGS" in found.findtext("TEMPLATE/SCHED_ACTION/MESSAGE", ""))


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


def test_service_over_quota_is_recovered_and_deleted(tenant: Tenant, site: Site) -> None:
    site.call("one.user.quota", tenant.id, "VM = [VMS = 0]")
    number = tenant.start_service("late", {"roles": [describe_role(tenant, "web")]})
    tenant.wait(
        "document", number, lambda it: json.loads(it.findtext("TEMPLATE/BODY", ""))["state"] == FAILED_DEPLOYING
    )
    site.call("one.user.quota", tenant.id, "VM = [VMS = -1]")
    tenant.send("POST", f"service/action/{number}", action={"perform": "recover"})
    (vm,) = wait_for_vms(tenant, number, 1)
    assert vm.run("echo up") == "up"
    tenant.send("POST", f"service/action/{number}", action={"perform": "recover", "params": {"delete": True}})
    vm.wait_for_state(DONE)
