# SPDX-License-Identifier: Apache-2.0
"""The manager tells the disk lock which nodes are fenced, and the API gate where the VMs run."""

from __future__ import annotations

import json
import os

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.service import HaManager

from tests.support.ha_manager.model.cloud import RUNNING, UNKNOWN


def listed(site):
    """Return the nodes whose disk locks are void according to the leader's next order to node2."""
    site.run(2)
    return site.orders.pop("node2").fenced


def fail_over(site):
    site.inject("link")
    site.until(lambda: site.node.mark == "on")


def test_node_is_listed_from_before_its_first_move_until_it_responds(site):
    site.inject("link")
    site.run(4)
    assert listed(site) == set()
    site.until(lambda: site.commands)
    assert site.orders["node2"].fenced == {"node1"}
    site.until(lambda: site.node.up)
    assert (site.mark, listed(site)) == ("on", {"node1"})
    site.repair()
    site.run(6)
    assert (site.node.template["NEBULA_HA_ABSENT"], listed(site)) == ("", set())


def test_node_that_an_operator_has_confirmed_as_off_is_listed_in_report_mode(start):
    site = start("bmc", "report")
    site.inject("power")
    site.run(20)
    assert listed(site) == set()
    # The confirmation permits a failover, which the model otherwise forbids in report mode.
    site.mark, site.cloud.reports = "off", False
    for _check in range(3):
        site.run(10)
        assert listed(site) == {"node1"}


def test_new_leader_lists_a_released_node_that_has_not_been_back(site):
    fail_over(site)
    site.restart()
    site.run(2)
    assert listed(site) == {"node1"}


@pytest.mark.parametrize("new_leader", [False, True])
def test_released_node_that_has_responded_is_not_listed_when_it_fails_again(site, new_leader):
    fail_over(site)
    # OpenNebula's probe fails without libvirt, so the node keeps its mark.
    site.inject("libvirt")
    site.repair("link")
    site.until(lambda: not site.node.template["NEBULA_HA_ABSENT"])
    site.inject("link")
    if new_leader:
        site.restart()
    site.run(4)
    assert (site.mark, listed(site)) == ("on", set())


@pytest.mark.parametrize("state", [RUNNING, UNKNOWN])
def test_new_leader_does_not_list_a_node_that_may_have_started_a_vm_unobserved(site, state):
    fail_over(site)
    site.run(2)
    unprotected = site.cloud.vms[0]
    unprotected.record(node=1, began=site.cloud.now, run_began=site.cloud.now)
    unprotected.state = state
    site.cloud.hosts[0].end(0, "migrated")
    site.restart()
    site.run(2)
    assert (listed(site), site.node.template["NEBULA_HA_ABSENT"]) == (set(), "")


def test_vm_that_stays_on_the_node_does_not_end_the_listing(site):
    site.vm.template["NEBULA_HA_FAILOVER"] = "NO"
    fail_over(site)
    assert (site.vm.state, listed(site)) == (UNKNOWN, {"node1"})
    site.restart()
    site.run(2)
    assert listed(site) == {"node1"}


def test_list_is_withdrawn_when_the_manager_stops_reading_the_zone(site):
    fail_over(site)
    site.watch(HaManager, "poll", hangs=True)
    assert listed(site) == {"node1"}
    site.run(14)
    assert listed(site) == set()


def test_running_vms_are_published_without_the_copies_on_fenced_nodes(start):
    site = start("report")
    path, others = site.config.running, {"0": ["node0"], "3": ["node0"]}
    site.stale["node1"] = {"running": frozenset({1, 2})}
    site.run(4)
    assert json.loads(path.read_text()) == {**others, "1": ["node1"], "2": ["node1", "node2"]}
    assert path.stat().st_mode & 0o777 == 0o644
    os.utime(path, (1, 1))
    site.run(2)
    assert path.stat().st_mtime > 1
    site.mark, site.rejecting = "off", {"host.update"}
    site.run(2)
    assert json.loads(path.read_text()) == {**others, "2": ["node2"]}


def test_vms_of_a_silent_node_stay_published_for_30_s(site):
    site.inject("agent")
    site.run(28)
    assert json.loads(site.config.running.read_text())["1"] == ["node1"]
    site.run(6)
    assert "1" not in json.loads(site.config.running.read_text())
