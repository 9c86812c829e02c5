"""A service acts only on what its owner owns, and consoles reach none of a host's files."""

import json
import time
from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.api_gate import oneflow

from tests.support.client.rpc import request
from tests.support.everyday.tenant import DONE, HOLD, POLL_S, RefusedError, Tenant, Vm
from tests.support.guests.cloud import TEMPLATE, Site
from tests.support.zone.api import wait_for

Body = dict[str, Any]
RUNNING = 2
# OneFlow evaluates policies every 90 s.
POLICY_S = 400


def read_body(site: Site, service: int) -> Body:
    found = site.call("one.document.info", service)
    return dict(json.loads(found.partition("<BODY><![CDATA[")[2].partition("]]></BODY>")[0]))


def wait_for_vms(site: Site, service: int, count: int) -> list[int]:

    def has_them(body: Body) -> bool:
        return bool(body["state"] == RUNNING and len(body["roles"][0]["nodes"]) == count)

    body = wait_for(lambda: read_body(site, service), has_them, POLICY_S, POLL_S)
    assert has_them(body), body["log"]
    return [node["deploy_id"] for node in body["roles"][0]["nodes"]]


def edit_role(site: Site, owner: Tenant, service: int, change: Callable[[Body], Body]) -> None:
    """Edit the role as its owner can."""
    (role,) = read_body(site, service)["roles"]
    body = json.dumps({"append": True, "template": json.dumps({"roles": [role | change(role)]})}).encode()
    headers = {"Content-Type": "application/json", **oneflow.write_session(owner.api.session)}
    response = request("PUT", f"{owner.url}:2474/service/{service}", 60, body, headers, site.ca)
    assert response.status == 204, response.body


def prepend_vm(vm: Vm) -> Callable[[Body], Body]:
    return lambda role: {"nodes": [{"deploy_id": vm.id}, *role["nodes"]], "cardinality": role["cardinality"] + 1}


def schedule(count: int) -> Callable[[Body], Body]:
    policy = {"type": "CARDINALITY", "adjust": count, "start_time": str(int(time.time())), "last_eval": 1}
    return lambda _role: {"scheduled_policies": [policy]}


def act(user: Tenant, service: int, perform: str, **params: object) -> None:
    user.send("POST", f"service/action/{service}", action={"perform": perform, "params": params})


def scale(user: Tenant, service: int, count: int) -> None:
    user.send("POST", f"service/{service}/scale", action={"force": False, "cardinality": count, "role_name": "web"})


@pytest.fixture(scope="module")
def admin(site: Site) -> Tenant:
    return Tenant(site, 0)


@pytest.fixture(scope="module")
def service(site: Site, tenant: Tenant) -> int:
    """A service with one VM, and a network of its own."""
    role = {"name": "web", "type": "vm", "template_id": tenant.find("template", TEMPLATE), "cardinality": 1}
    role |= {"cooldown": 1, "min_vms": 1, "max_vms": 3}
    networks = [{"own": {"reserve_from": tenant.find("vn", "lan"), "extra": "SIZE=1"}}]
    found = tenant.start_service("shop", {"roles": [role]}, networks_values=networks)
    wait_for_vms(site, found, 1)
    return found


@pytest.fixture
def marker(stranger: Tenant) -> Vm:
    """Another user's VM, which never starts."""
    return stranger.create("marker", hold=True)


def is_untouched(marker: Vm) -> bool:
    return marker.guest.state == HOLD and marker.read().findtext("UNAME") == marker.owner.name


def test_policy_spares_another_users_vm(site: Site, tenant: Tenant, service: int, marker: Vm) -> None:
    own = wait_for_vms(site, service, 1)
    edit_role(site, tenant, service, lambda role: prepend_vm(marker)(role) | schedule(1)(role))
    assert wait_for_vms(site, service, 1) == own
    assert is_untouched(marker)


def test_change_of_owner_takes_no_other_users_vm(
    site: Site, tenant: Tenant, admin: Tenant, service: int, marker: Vm
) -> None:
    edit_role(site, tenant, service, prepend_vm(marker))
    try:
        with pytest.raises(RefusedError, match="does not own"):
            act(admin, service, "chown", owner_id=tenant.id)
        assert is_untouched(marker)
    finally:
        scale(admin, service, 1)
        wait_for_vms(site, service, 1)
    assert is_untouched(marker)


def test_user_who_may_only_see_a_service_cannot_scale_it(
    site: Site, tenant: Tenant, stranger: Tenant, service: int
) -> None:
    act(tenant, service, "chmod", octet="604")
    with pytest.raises(RefusedError, match="Not authorized"):
        scale(stranger, service, 2)
    assert len(tenant.api.guests()) == len(wait_for_vms(site, service, 1))


def test_service_scales_for_its_new_owner_and_leaves_nothing(
    site: Site, admin: Tenant, group_admin: Tenant, service: int
) -> None:
    act(admin, service, "chown", owner_id=group_admin.id)
    network = read_body(site, service)["networks_values"][0]["own"]["id"]
    assert admin.read("vn", network).findtext("UNAME") == group_admin.name
    scale(admin, service, 2)
    wait_for_vms(site, service, 2)
    edit_role(site, group_admin, service, schedule(3))
    vms = [Vm(group_admin, number) for number in wait_for_vms(site, service, 3)]
    assert {vm.read().findtext("UNAME") for vm in vms} == {group_admin.name}
    scale(group_admin, service, 2)
    wait_for_vms(site, service, 2)
    edit_role(site, group_admin, service, schedule(1))
    wait_for_vms(site, service, 1)
    admin.send("DELETE", f"service/{service}")
    for vm in vms:
        vm.wait_for_state(DONE)
    pool = lambda: site.call("one.vnpool.info", group_admin.id, -1, -1)  # noqa: E731
    assert "<VNET>" not in wait_for(pool, lambda found: "<VNET>" not in found, site.timeout, POLL_S)


def test_guacd_sees_none_of_oneadmins_files(site: Site) -> None:
    script = """
        marker=$(runuser -u oneadmin -- mktemp /var/lib/one/marker.XXXXXX)
        trap 'rm "$marker"' EXIT; chmod 644 "$marker"
        pid=$(systemctl show --value -p MainPID opennebula-guacd)
        test "$(stat -c %u /proc/$pid)" != "$(id -u oneadmin)" && echo own account
        test -e "/proc/$pid/root/etc/hosts" && test ! -e "/proc/$pid/root$marker" && echo no marker
        true
    """
    assert site.shell(site.leader().name, script).splitlines() == ["own account", "no marker"]
