# SPDX-License-Identifier: Apache-2.0
"""Which database tables are searched for objects that users created."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._database.divergence import pools


def test_database_comparison_queries_only_tables_of_user_created_objects() -> None:
    """The database tables are those of OpenNebula 7.4.0, where plan_pool has no ID column."""
    tables = ["logdb", "pool_control", "group_vlans", "marketplaceapp_pool", "plan_pool", "zone_pool", "host_pool"]
    assert pools(tables) == ["host_pool", "zone_pool"]
