# SPDX-License-Identifier: Apache-2.0
"""The manager tells the disk lock which nodes are fenced, and the API gate where the VMs run."""

import json
import os
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import RUNNING, UNKNOWN

site = simulated_site.site


def listed(site):
    order = site.manager._order("node1", None)
    assert order.leads
    return order.fenced


def fail_over(site):
    site.fail_node0()
    site.until(lambda: site.cloud.marks.get(0, "").startswith("on"))
    site.poll(1)


def test_node_is_listed_from_before_its_first_move_until_it_responds(site):
    site.fail_node0()
    site.poll(1)
    assert listed(site) == set()
    site.until(lambda: site.cloud.commands)
    assert listed(site) == {"node0"}
    site.poll()
    assert (site.cloud.marks, listed(site)) == ({0: "on"}, {"node0"})
    site.reconnect()
    site.poll(1)
    assert (site.cloud.absent, listed(site)) == ({0: ""}, set())


def test_node_that_an_operator_has_confirmed_as_off_is_listed_in_report_mode(site):
    site.restart(policy=replace(site.config.policy, reports=True))
    site.fail_node0()
    site.poll()
    assert listed(site) == set()
    site.cloud.marks[0] = "off"
    for _poll in range(6):
        site.poll(1)
        assert listed(site) == {"node0"}


def test_new_leader_lists_a_released_node_that_has_not_been_back(site):
    fail_over(site)
    site.restart()
    site.poll(1)
    assert listed(site) == {"node0"}


@pytest.mark.parametrize("new_leader", [False, True])
def test_released_node_that_has_responded_is_not_listed_when_it_fails_again(site, new_leader):
    fail_over(site)
    site.reconnect()
    site.poll(1)
    site.fail_node0()
    if new_leader:
        site.restart()
    site.poll(1)
    assert (site.cloud.marks, listed(site)) == ({0: "on"}, set())


@pytest.mark.parametrize("state", [RUNNING, UNKNOWN])
def test_new_leader_does_not_list_a_node_that_may_have_started_a_vm_unobserved(site, state):
    fail_over(site)
    site.cloud.begin(7, state, 0, 0, -1)
    site.restart()
    site.poll(2)
    assert (site.cloud.absent, listed(site)) == ({0: ""}, set())


def test_vm_that_stays_on_the_node_does_not_end_the_listing(site):
    site.cloud.templates[7] = {"NEBULA_HA_FAILOVER": "NO"}
    fail_over(site)
    assert (site.cloud.guests[7], listed(site)) == ((UNKNOWN, 0), {"node0"})
    site.restart()
    site.poll(1)
    assert listed(site) == {"node0"}


def test_list_is_withdrawn_when_the_manager_stops_reading_the_zone(site):
    fail_over(site)
    site.clock += 16
    assert listed(site) == set()


def test_running_vms_are_published_without_the_copies_on_fenced_nodes(site):
    path = site.config.running
    site.stale["node0"] = Report(running=frozenset({7, 8}))
    site.poll(1)
    assert (json.loads(path.read_text()), path.stat().st_mode & 0o777) == (
        {"7": ["node0"], "8": ["node0", "node1"]},
        0o644,
    )
    os.utime(path, (1, 1))
    site.poll(1)
    assert path.stat().st_mtime > 1
    site.cloud.marks[0] = "off"
    site.poll(1)
    assert json.loads(path.read_text()) == {"8": ["node1"]}


def test_vms_of_a_silent_node_stay_published_for_30_s(site):
    site.poll(1)
    site.without_agent = {"node0"}
    site.poll(2)
    assert json.loads(site.config.running.read_text())["7"] == ["node0"]
    site.poll(1)
    assert "7" not in json.loads(site.config.running.read_text())
