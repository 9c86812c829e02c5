# SPDX-License-Identifier: Apache-2.0
"""The table of operating systems covers what preflight accepts."""

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.distributions import SYSTEMS, find_system


def test_every_accepted_operating_system_has_a_table_entry_and_opennebula_packages():
    for series in SERIES.values():
        for system, releases in (*series.tried.items(), *series.untested.items()):
            assert {(system, release) for release in releases} <= set(SYSTEMS)
            assert set(releases) <= set(series.systems[system])


def test_operating_system_is_looked_up_by_ansible_facts():
    assert find_system("Debian", "13.2") is SYSTEMS["debian", "13"]
    assert find_system("Ubuntu", "24.04") is SYSTEMS["ubuntu", "24.04"]
    assert find_system("Ubuntu", "22.04") is SYSTEMS["debian", "12"]
