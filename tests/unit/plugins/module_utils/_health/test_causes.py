# SPDX-License-Identifier: Apache-2.0
"""Health begins with the hosts and units that have cost a quorum, and advises nothing for what waits for them."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import causes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import KINDS
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import cloud_lines

from .._api.zones import down, up, zone
from .checks.test_gray import LOSSY, OWN, measures
from .clouds import Scenario, login_fails, probe_returns

FRONTENDS = ("fe1", "fe2", "fe3")


def list_causes(health):
    return [(one.code, one.machine) for one in health.problems if not one.effect_of]


def stop_oned(scenario, *names):
    for name in names:
        scenario.responses[FRONTENDS.index(name)] = down(FRONTENDS.index(name), FailureKind.REFUSED)
        probe_returns(name, "processes", abandoned=["opennebula"])(scenario)


@pytest.fixture
def survivor():
    """A hyperconverged host has booted alone. Its oned waits for a quorum, and other units wait for oned."""
    scenario = Scenario(dict.fromkeys(FRONTENDS, ("balancers", "sunstones", "frontends", "nodes")))
    scenario.groups = {name: (*groups, "ceph_hosts") for name, groups in scenario.groups.items()}
    scenario.cloud = replace(scenario.cloud, share="CephFS")
    scenario.responses = [down(0, FailureKind.REFUSED), *(down(n, FailureKind.UNREACHABLE) for n in (1, 2))]
    for probe in ("web", "web_zone", "ceph", "ceph_cluster"):
        scenario.fail("fe1", probe)
    probe_returns("fe1", "share", mounted=False)(scenario)
    probe_returns("fe1", "processes", stopped=["nebula-vm-filter-sync"])(scenario)
    probe_returns("fe1", "ha_manager", mode="act", state="inactive")(scenario)
    login_fails("connect", "fe1")(scenario)
    scenario.unreachable("fe2", "fe3")
    return scenario


def test_tables_have_only_known_codes():
    assert KINDS.keys() >= {*causes.UNITS, *causes.ZONE_EFFECTS, *causes.CEPH_EFFECTS, *causes.CEPHFS_EFFECTS}


def test_two_dead_hosts_come_first_and_nothing_is_to_be_restarted(survivor):
    health = survivor.evaluate()
    assert list_causes(health) == [("machine_unreachable", "fe2"), ("machine_unreachable", "fe3")]
    assert [one.machine for one in health.problems[:2]] == ["fe2", "fe3"]
    assert (health.state.value, len(health.problems) > 8) == ("no_service", True)
    assert "systemctl" not in "\n".join(cloud_lines(health.as_dict()))


def test_dead_hosts_explain_no_stopped_unit_and_no_other_storage(survivor):
    survivor.cloud = replace(survivor.cloud, share="nas:/one")
    probe_returns("fe1", "processes", abandoned=["opennebula-fireedge"])(survivor)
    assert list_causes(survivor.evaluate())[2:] == [("web_down", "fe1"), ("share_missing", "fe1")]


@pytest.mark.parametrize("dead", [["fe3"], ["fe2", "fe3"]])
def test_unreachable_hosts_explain_nothing_while_the_zone_serves(dead):
    scenario = Scenario()
    scenario.fail("fe1", "web")
    scenario.unreachable(*dead)
    assert ("web_down", "fe1") in list_causes(scenario.evaluate())


def test_stopped_oned_is_the_cause_of_an_outage_during_a_link_fault():
    scenario = Scenario()
    measures(LOSSY, *OWN)(scenario)
    stop_oned(scenario, *FRONTENDS)
    health = scenario.evaluate()
    assert list_causes(health) == [*(("server_unreachable", name) for name in FRONTENDS), ("link_faulty", "node1")]
    assert {one.code: one.effect_of for one in health.problems}["no_zone"] == health.problems[0].fault


def test_dead_host_and_stopped_oned_cost_the_quorum_together():
    scenario = Scenario()
    scenario.responses = [up(0, ServerState.CANDIDATE, zone(3)), down(1), down(2, FailureKind.UNREACHABLE)]
    stop_oned(scenario, "fe2")
    scenario.unreachable("fe3")
    expected = [("server_unreachable", "fe2"), ("machine_unreachable", "fe3"), ("no_quorum", None)]
    assert list_causes(scenario.evaluate()) == expected
