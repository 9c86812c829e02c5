# SPDX-License-Identifier: Apache-2.0
"""The gRPC port of oned is bound and restricted like its XML-RPC port."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import claims, collisions
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import rules

from tests.unit.plugins.plugin_utils._network.test_firewall import ADDRESSES, GROUPS, VIP, accepts
from tests.unit.plugins.plugin_utils._preflight.test_other_firewall import UFW, error_messages
from tests.unit.roles.simulated_hosts import role_play, run_play

TABLE = SERIES["7.4"].ports


@pytest.mark.parametrize("port", [2633, 2634])
def test_only_front_ends_balancers_and_web_hosts_reach_oned(port: int) -> None:
    policy = rules(TABLE, "fe1", GROUPS, ADDRESSES, {}, VIP)
    allowed = {name for name, address in ADDRESSES.items() if accepts(policy, address, port)}
    assert allowed == {"fe2", "fe3", "lb1", "lb2", "web1"}


def test_port_setting_that_collides_with_grpc_is_detected() -> None:
    found = collisions(claims(TABLE, {"frontends"}, "192.0.2.11", VIP, {"one_health_port": 2634}))
    assert [{claim.port.service for claim in pair} for pair in found] == [{"agent", "oned"}]


def test_preflight_does_not_require_the_grpc_port_to_be_open_in_the_hosts_own_firewall() -> None:
    (message,) = error_messages("fe1", UFW)
    assert "2633/tcp" in message
    assert "2634" not in message


def test_grpc_is_bound_to_the_address_of_xml_rpc(tmp_path: Path) -> None:
    cases = {
        "ipv4": {"one_version": "7.4", "frontend_listen_address": "192.0.2.1"},
        "ipv6": {"one_version": "7.4", "frontend_listen_address": "2001:db8::1"},
        "old": {"one_version": "6.10"},
        "unknown": {"one_version": ""},
    }
    hosts = {name: {"one_address": f"192.0.2.{n}", **given} for n, (name, given) in enumerate(cases.items(), 1)}
    calls = run_play(tmp_path, role_play("frontend"), hosts, {"all": {}}, "--tags=configure")
    settings = {host: given["files"][0]["settings"] for host, module, given in calls if module == "oned_conf"}
    bound = {host: values.get("GRPC_LISTEN_ADDRESS", "untouched") for host, values in settings.items()}
    assert bound == {"ipv4": "192.0.2.1", "ipv6": "[2001:db8::1]", "old": "untouched", "unknown": "untouched"}
    assert settings["ipv4"]["RAFT_LEADER_HOOK"] is None
