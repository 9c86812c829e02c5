# SPDX-License-Identifier: Apache-2.0
"""Preflight's checks of vm_failover_watchdog."""

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.watchdog import Settings, check_watchdog, warn

ON = Settings(True, True, "Act")


def test_valid_watchdog_settings_pass() -> None:
    for hosts in ({"fe1": ON, "node1": ON}, {"fe1": Settings()}):
        assert (check_watchdog(hosts), warn(hosts)) == ([], [])


def test_watchdog_on_a_node_requires_it_on_the_front_ends_but_a_node_may_opt_out() -> None:
    assert check_watchdog({"fe1": ON, "node1": ON, "node2": Settings()}, ["fe1"]) == []
    (finding,) = check_watchdog({"fe1": Settings(), "node1": ON}, ["fe1"])
    assert "true for node1, but not for fe1" in finding.sentence


def test_watchdog_requires_shared_storage() -> None:
    (finding,) = check_watchdog({"fe1": Settings(True, False, "act")})
    assert "set one_datastore_source" in finding.sentence


def test_watchdog_in_report_mode_gets_a_warning() -> None:
    assert "no effect" in warn({"fe1": Settings(True, True, "report")})[0]
