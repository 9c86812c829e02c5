# SPDX-License-Identifier: Apache-2.0
"""Health checks of the nodes' VM filter. The tests of its program run the probe."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import isolation

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns
from .test_vms import status

CASES = {
    "the rules are missing": Case(
        probe_fails("node1", "vm_filter", "its rules were flushed"),
        {"vm_filter_down": ["node1"]},
        "degraded",
        ("node1", "degraded", "VMs can spoof addresses"),
        ["were flushed", "nebula-vm-filter load"],
    ),
    "a bridge was created again without the VMs' ports": Case(
        probe_returns("node1", "vm_filter", disconnected=[3, 8]),
        {"vm_disconnected": ["node1"]},
        "degraded",
        ("node1", "degraded", "lost their network"),
        ["3 and 8", "onevm migrate --live 3,8 "],
    ),
    "VMs started before the filter": Case(
        probe_returns("node1", "vm_filter", unfiltered=[3, 8]),
        {"vm_unfiltered": ["node1"]},
        "healthy",
        ("node1", "healthy", "MONITORED"),
        ["3 and 8", "Migrate each VM"],
    ),
    "a DHCP server has failed": Case(
        probe_returns("node1", "vm_filter", dhcp_failure="nebula-dhcp@0 is failed"),
        {"vm_dhcp_down": ["node1"]},
        "degraded",
        ("node1", "degraded", "no DHCP"),
        ["nebula-dhcp@0 is failed", "journalctl"],
    ),
    "the leader does not call": Case(
        probe_returns("node1", "vm_filter", stale=True),
        {"vm_filter_stale": ["node1"]},
        "healthy",
        ("node1", "healthy", "MONITORED"),
        ["nebula-vm-filter-sync"],
    ),
    "a guest has a wrong address": Case(
        probe_returns("node1", "vm_filter", drops={"7": "The guest must use 192.0.2.100."}),
        {"vm_wrong_address": ["node1"]},
        "healthy",
        ("node1", "healthy", "MONITORED"),
        ["VM 7 on node1", "192.0.2.100"],
    ),
    "the driver ignores security groups": Case(
        status(ineffective_groups=[{"vm": "web (7)", "nics": [["0", "driver"]]}]),
        {"vm_security_groups_ineffective": [None]},
        "healthy",
        ("node1", "healthy", "MONITORED"),
        ["web (7)", "nic-attach"],
    ),
    "a group admits everything": Case(
        status(ineffective_groups=[{"vm": "web (7)", "nics": [["1", "open_group"]]}]),
        {"vm_security_groups_ineffective": [None]},
        "healthy",
        ("node1", "healthy", "MONITORED"),
        ["NIC 1", "sg-detach"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_filter_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, isolation.KINDS)
