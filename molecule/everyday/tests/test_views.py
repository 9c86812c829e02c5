"""The tenants' views offer what oned permits, and nothing that it refuses."""

from __future__ import annotations

from typing import Any

import pytest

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


@pytest.mark.parametrize(("fixture", "view"), [("tenant", "user"), ("group_admin", "groupadmin")])
def test_view_matches_the_rights_on_a_vm(request: pytest.FixtureRequest, fixture: str, view: str) -> None:
    user: Tenant = request.getfixturevalue(fixture)
    (page,) = (page for page in user.send("GET", "sunstone/views")["views"][view] if page["resource_name"] == "VM")
    assert list_enabled(page) & {*OFFERED, *REFUSED} == OFFERED
    vm = user.create("held", hold=True)
    for command, body in REFUSED.values():
        with pytest.raises(RefusedError, match=r"Not authorized|restricted attribute"):
            vm.send("PUT", command, **body)
