# SPDX-License-Identifier: Apache-2.0
"""Range checks of the roles' variables."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.ranges import ORDERED, RANGES
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import check_role_variables, options


@pytest.mark.parametrize(
    ("name", "good", "bad", "fix"),
    [
        ("balancer_vrrp_id", "255", "256", "from 1 to 255"),
        ("balancer_vrrp_id", 1, 0, "from 1 to 255"),
        ("balancer_vrrp_id", 1, None, "integer"),
        ("balancer_vrrp_interval", "0.01", 500, "from 0.01 to 40.95"),
        ("balancer_stats_port", 65535, 65536, "from 1 to 65535"),
        ("firewall_ssh_ports", [22, "2222"], [22, 0], "from 1 to 65535"),
        ("health_console_port", 0, -1, "from 0 to 65535"),
        ("health_agent_min_free_percent", 100, 101, "from 0 to 100"),
        ("balancer_api_connections", 0, -1, "at least 0"),
        ("frontend_stop_timeout_s", 0, -1, "at least 0"),
        ("frontend_xmlrpc_timeout_ms", 0, -1, "at least 0"),
        ("leader_services_stop_timeout_s", 0, -1, "at least 0"),
        ("loopback_proxy_oned_timeout_s", 0, -1, "at least 0"),
        ("sunstone_console_port", "", "https", "from 1 to 65535"),
        ("sunstone_console_port", 443, 65536, "from 1 to 65535"),
        ("datastore_tm_mad", "qcow2", "ssh", "shared or qcow2"),
        ("datastore_timeout_s", 1, 0, "at least 1"),
        ("vm_failover_max_failed_nodes", 1, True, "number"),
        ("balancer_certificate_days", 61, 60, "less than balancer_certificate_days (60)"),
    ],
)
def test_out_of_range_role_variable_is_rejected(name, good, bad, fix):
    assert check_role_variables("fe1", {name: good}) == []
    (finding,) = check_role_variables("fe1", {name: bad})
    assert name in finding.sentence and fix in finding.fix


def test_every_role_default_is_within_its_allowed_range():
    defaults = {name: option.get("default") for name, option in options().items()}
    assert (
        check_role_variables("fe1", {name: value for name, value in defaults.items() if isinstance(value, int | float)})
        == []
    )


def test_every_range_rule_names_an_existing_variable():
    assert {*RANGES, *(name for rule in ORDERED for name in rule[:2])} <= set(options())
