"""The tenants' views offer what oned permits, and nothing that it refuses."""

from typing import Any

import pytest

from tests.support.everyday.settings import GROUP
from tests.support.everyday.tenant import RefusedError, Tenant, to_xml

# The views' names of the actions, and their requests.
REFUSED: dict[str, tuple[str, dict[str, object]]] = {
    "migrate": ("migrate", {"host": 0}),
    "live-migrate": ("migrate", {"host": 0, "live": True}),
    "resched": ("action", {"action": "resched"}),
    "unresched": ("action", {"action": "unresched"}),
    "recover": ("recover", {"operation": 2}),
    "nic-update": ("updatenic", {"nic": 0, "template": to_xml({"NIC": {"INBOUND_AVG_BW": 1000}})}),
}
OFFERED = {"backup", "restore", "resize", "disk-attach-volatile", "disk-resize", "nic-attach", "snapshot-revert"}


def list_enabled(node: Any) -> set[str]:
    if not isinstance(node, dict):
        return set()
    return {name for name, value in node.items() if value is True}.union(*map(list_enabled, node.values()))


def list_offered(user: Tenant, view: str, resource: str) -> set[str]:
    (page,) = (page for page in user.send("GET", "sunstone/views")["views"][view] if page["resource_name"] == resource)
    return list_enabled(page)


@pytest.mark.parametrize(("fixture", "view"), [("tenant", "user"), ("group_admin", "groupadmin")])
def test_view_matches_the_rights_on_a_vm(request: pytest.FixtureRequest, fixture: str, view: str) -> None:
    user: Tenant = request.getfixturevalue(fixture)
    assert list_offered(user, view, "VM") & {*OFFERED, *REFUSED} == OFFERED
    vm = user.create("held", hold=True)
    for command, body in REFUSED.values():
        with pytest.raises(RefusedError, match=r"Not authorized|restricted attribute"):
            vm.send("PUT", command, **body)


def test_group_admin_is_not_offered_to_create_groups_or_admins(tenant: Tenant, group_admin: Tenant) -> None:
    assert not list_offered(group_admin, "groupadmin", "GROUP") & {"create_dialog", "edit_admins"}
    with pytest.raises(RefusedError, match="Not authorized"):
        group_admin.send("POST", "group/allocate", name="own")
    with pytest.raises(RefusedError, match="Not authorized"):
        group_admin.send("POST", f"group/addadmin/{tenant.find('group', GROUP)}", user=tenant.id)


def test_user_is_offered_reservations_but_no_snapshots_of_roles(tenant: Tenant) -> None:
    assert "reserve_dialog" in list_offered(tenant, "user", "VIRTUAL-NETWORK")
    assert list_offered(tenant, "user", "SERVICE") & {"scale", "snapshot-create", "disk-snapshot-revert"} == {"scale"}
