# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import evaluate_zone
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.health_table import health_table

from tests.unit.plugins.module_utils._api.zones import down, expected, up, zone

from ..clouds import DAY, NOW, Scenario, all_of, probe_fails, probe_returns
from .samples import CLOUDS, degraded_cloud

# Faults that give a report with a fatal problem, two warnings and one piece of advice.
OUTAGE = all_of(
    probe_fails("lb1", "haproxy"),
    probe_fails("cache1", "cache"),
    lambda scenario: scenario.unreachable("node2"),
    probe_returns("lb2", "certificate", not_after=NOW + 30 * DAY),
)


@pytest.mark.parametrize(("name", "inject"), [("cloud-healthy", all_of()), ("cloud-out-of-service", OUTAGE)])
def test_cloud_report_has_the_expected_text(fixtures, name, inject) -> None:
    scenario = Scenario()
    inject(scenario)
    assert health_table(scenario.evaluate().as_dict()) == (fixtures / f"reports/{name}.txt").read_text().splitlines()


def test_degraded_zone_report_has_the_expected_text() -> None:
    document = zone(3)
    responses = [
        up(0, ServerState.LEADER, document, index=1000),
        up(1, ServerState.FOLLOWER, document, index=998),
        down(2),
        down(3),
    ]
    health = evaluate_zone(responses, expected(4)).as_dict()
    assert health_table(health) == [
        (
            "Zone OpenNebula is degraded: fe1 leads 2 of 3 servers in term 5 at index 1000. fe3 "
            "(http://10.0.0.3:2633/RPC2) does not respond: connection refused. fe4 "
            "(http://10.0.0.4:2633/RPC2) is in the inventory but not in the zone OpenNebula."
        ),
        "",
        "  SERVER  ID  STATE                    TERM  INDEX  LAG  VERSION  ENDPOINT",
        "  fe1      0  leader                      5   1000    0  6.10.5   http://10.0.0.1:2633/RPC2",
        "  fe2      1  follower                    5    998    2  6.10.5   http://10.0.0.2:2633/RPC2",
        "  fe3      2  error                       -      -    -  -        http://10.0.0.3:2633/RPC2",
        "  fe4      -  error (not in the zone)     -      -    -  -        http://10.0.0.4:2633/RPC2",
        "",
        " ! fe3 (http://10.0.0.3:2633/RPC2) does not respond: connection refused.",
        "     oned is not running. On fe3: systemctl status opennebula [server_unreachable]",
        " ! fe4 (http://10.0.0.4:2633/RPC2) is in the inventory but not in the zone OpenNebula.",
        "     Run nebula.ha.site to add the server to the zone. [server_missing]",
    ]


def test_healthy_zone_report_ends_with_the_server_table() -> None:
    document = zone(3)
    lines = health_table(
        evaluate_zone(
            [up(0, ServerState.LEADER, document), *(up(i, ServerState.FOLLOWER, document) for i in (1, 2))]
        ).as_dict()
    )
    assert len(lines) == 6


def test_zone_without_responses_is_out_of_service() -> None:
    assert health_table(evaluate_zone([]).as_dict())[0].startswith("The zone is out of service")


def test_health_table_rejects_input_that_is_not_a_health_result() -> None:
    with pytest.raises(AnsibleFilterError, match="zone_health"):
        health_table({"changed": False})


def test_text_report_lists_hosts_problems_and_urls() -> None:
    lines = health_table(degraded_cloud())
    assert lines[3:7] == [
        "  HOST    ROLES           ADDRESS   HEALTH   STATUS",
        "  fe1     web, front-end  10.0.0.1  healthy  serves the web UI, leader",
        "  fe2     web, front-end  10.0.0.2  healthy  serves the web UI, follower",
        "  fe3     web, front-end  10.0.0.3  healthy  serves the web UI, follower",
    ]
    assert "  lb1     balancer        10.0.0.4  down     unreachable" in lines
    assert "  fe1      0  leader       5    100    0  6.10.5   http://10.0.0.1:2633/RPC2" in lines
    assert " ! memcached on cache1 does not respond: connection <refused>; its sessions are lost." in lines
    assert "     On cache1: systemctl status memcached [cache_dead]" in lines
    assert lines[-7:] == [
        "",
        "Web          https://10.0.0.100/",
        "API          https://10.0.0.100:2633/RPC2",
        "Reads        https://10.0.0.100:2643/RPC2",
        "OneFlow      https://10.0.0.100:2474/",
        "OneGate      http://10.0.0.100:5030/",
        "Leader       fe1",
    ]
    assert health_table(CLOUDS["healthy"])[-1] == "Active LB    lb1, at 10.0.0.100"
