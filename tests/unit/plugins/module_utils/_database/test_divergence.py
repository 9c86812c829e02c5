# SPDX-License-Identifier: Apache-2.0
"""Which database tables are searched for objects that users created."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._database.divergence import find_difference, pools


def test_database_comparison_queries_only_tables_of_user_created_objects() -> None:
    """The database tables are those of OpenNebula 7.4.0, where plan_pool has no ID column."""
    tables = ["logdb", "pool_control", "group_vlans", "marketplaceapp_pool", "plan_pool", "zone_pool", "host_pool"]
    assert pools(tables) == ["host_pool", "zone_pool"]


def test_health_agents_test_write_is_not_a_change_by_a_user():
    def is_users_change(name):
        statement = f"UPDATE user_pool SET name = '{name}', body = '<USER/>' WHERE oid = 1".encode()
        return find_difference([("logdb", "2", "7")], [("logdb", "2", "8")], [(2, statement)]).acted

    assert (is_users_change("serveradmin"), is_users_change("alice")) == (False, True)


def test_monitoring_of_a_running_vm_is_not_a_change_by_a_user():
    """OpenNebula 7.4.0 updates the history for each report of a VM's state (InformationManager.cc)."""

    def is_users_change(table):
        statement = f"UPDATE {table} SET body = '<BODY/>' WHERE vid = 21".encode()
        return find_difference([("logdb", "2", "7")], [("logdb", "2", "8")], [(2, statement)]).acted

    assert (is_users_change("history"), is_users_change("vm_pool")) == (False, True)
