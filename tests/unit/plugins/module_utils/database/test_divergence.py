# SPDX-License-Identifier: Apache-2.0
"""Which tables of a zone's database are asked for what people made."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils.database.divergence import pools


def test_only_objects_of_people_are_asked_for() -> None:
    """As a zone of 7.4.0 has them: plan_pool has no id at all."""
    tables = ["logdb", "pool_control", "group_vlans", "marketplaceapp_pool", "plan_pool", "zone_pool", "host_pool"]
    assert pools(tables) == ["host_pool", "zone_pool"]
