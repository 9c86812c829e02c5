# SPDX-License-Identifier: Apache-2.0
"""Health reports missing patches. The tests of the module `patches` run the probe."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import patches

from ..clouds import Case, Scenario, assert_catalog_is_covered, assert_reported, probe_returns

CASES = {
    host: Case(
        probe_returns(host, "patches", missing=["backup_ids", "ceph_export"]),
        {"patch_missing": [host]},
        "degraded",
        (host, "degraded", "lacks a patch"),
        ["backup_ids, ceph_export"],
    )
    for host in ("fe2", "node2")
}
CASES["no drivers"] = Case(
    probe_returns("node1", "patches", missing=[], no_drivers="/drivers"),
    {"guard_ineffective": ["node1"]},
    "degraded",
    ("node1", "degraded", "guard has no effect"),
    ["/drivers", "onehost sync --force node1"],
)
CASES["FireEdge"] = Case(
    probe_returns("fe1", "patches", missing=[], fireedge=["The script consoles.js does not fit."]),
    {"guard_ineffective": ["fe1"]},
    "degraded",
    ("fe1", "degraded", "guard has no effect"),
    ["consoles.js", "opennebula-fireedge on fe1"],
)


@pytest.mark.parametrize("case", CASES)
def test_missing_patch_degrades_its_host(case):
    assert_reported(CASES[case])


def test_dedicated_web_host_is_reported_too():
    scenario = Scenario()
    scenario.groups["cache1"] += ("sunstones",)
    probe_returns("cache1", "patches", missing=["saved_templates"])(scenario)
    assert "patch_missing" in [problem.code for problem in scenario.evaluate().problems]


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, patches.KINDS)
