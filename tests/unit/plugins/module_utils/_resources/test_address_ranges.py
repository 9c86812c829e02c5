# SPDX-License-Identifier: Apache-2.0
"""Declared address ranges beside the range that import_vm has added for a MAC address."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.import_mark import MARK
from ansible_collections.nebula.ha.plugins.module_utils._resources.address_ranges import RangePlan, plan_ranges

IMPORTED = {"AR_ID": "0", "TYPE": "ETHER", "SIZE": "1", "MAC": "bc:24:11:00:00:01", MARK: "key"}


@pytest.mark.parametrize("size", ["1", "20"])
def test_declared_range_is_added_beside_an_imported_one(size):
    declared = {"TYPE": "ETHER", "SIZE": size}
    assert plan_ranges(7, {"AR": [declared]}, [IMPORTED]) == RangePlan(add=[declared])


def test_declared_range_is_enlarged_instead_of_an_older_imported_one():
    own = {"AR_ID": "1", "TYPE": "ETHER", "SIZE": "10", "MAC": "02:00:00:00:00:01"}
    plan = plan_ranges(7, {"AR": [{"TYPE": "ETHER", "SIZE": "20"}]}, [IMPORTED, own])
    assert plan == RangePlan(update=[(own, {**own, "SIZE": "20"})])


def test_declared_range_at_an_imported_address_is_reported_without_advice_to_remove_that():
    plan = plan_ranges(7, {"AR": [{"TYPE": "ETHER", "SIZE": "20", "MAC": IMPORTED["MAC"]}]}, [IMPORTED])
    (warning,) = plan.warnings
    assert not plan.add and not plan.update
    assert "imported VM" in warning and "rmar" not in warning
