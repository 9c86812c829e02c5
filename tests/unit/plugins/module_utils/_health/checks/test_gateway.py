# SPDX-License-Identifier: Apache-2.0
"""Health checks of the gateways."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import gateway

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns

NETWORKS = [{"id": 1, "address": "192.0.2.100", "public": ["192.0.2.101"]}]
HEALTHY, DEGRADED = ("fe3", "healthy", ""), ("fe3", "degraded", "gateway")


def gateways(first="MASTER", **third):
    def inject(scenario):
        for name, values in {"fe1": {"state": first}, "fe2": {}, "fe3": third}.items():
            probe_returns(name, "gateway", **{"state": "BACKUP", "networks": NETWORKS, **values})(scenario)

    return inject


CASES = {
    "no master": Case(gateways("BACKUP"), {"gateway_none": [None]}, "degraded", HEALTHY, ["No front-end"]),
    "two masters": Case(gateways(state="MASTER"), {"gateway_split": [None]}, "degraded", HEALTHY, ["fe1 and fe3"]),
    "no keepalived": Case(gateways(state="STOP"), {"gateway_stopped": ["fe3"]}, "degraded", DEGRADED, ["STOP"]),
    "no bridge": Case(gateways(failed={"1": "no br0"}), {"gateway_failed": ["fe3"]}, "degraded", DEGRADED, ["no br0"]),
    "a tenant's mistake": Case(
        gateways(rejected=["No range."]), {"gateway_rejected": [None]}, "healthy", HEALTHY, ["range"]
    ),
    "no peers": Case(
        probe_fails("node1", "segments", "it is stopped"),
        {"segments_stopped": ["node1"]},
        "degraded",
        HEALTHY,
        ["stopped"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_gateway_state_gives_the_expected_health_and_problems(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, gateway.KINDS)


def test_report_names_the_active_host():
    report = Case(gateways(), {}, "healthy", HEALTHY).evaluate().as_dict()
    assert (report["codes"], report["gateways"]["host"], report["gateways"]["networks"]) == ([], "fe1", NETWORKS)
