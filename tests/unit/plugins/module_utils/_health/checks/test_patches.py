# SPDX-License-Identifier: Apache-2.0
"""Health reports missing patches. The tests of the module `patches` run the probe."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import patches

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_returns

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


@pytest.mark.parametrize("case", CASES)
def test_missing_patch_degrades_its_host(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, patches.KINDS)
