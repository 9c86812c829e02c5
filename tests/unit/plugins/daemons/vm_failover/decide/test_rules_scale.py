# SPDX-License-Identifier: Apache-2.0
"""One decision for 50 nodes and 2,000 VMs takes less than a second of CPU time."""

from __future__ import annotations

import time
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import OFF, Action, ClusterState, Decision
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN, Guest, Node, Role, VmGroup

from tests.support.ha_manager.states import (
    ACT_POLICY,
    GIB,
    MANAGER,
    POWEROFF_HARD,
    cloud,
    make_unresponsive,
    off,
    record,
    report,
    vm,
)
from tests.support.pace import slowness

HOSTS = [Node(number, f"node{number}", 0, True, 64 * GIB, 6400) for number in range(50)]
REQUIREMENTS = "CLUSTER_ID = 100 | CLUSTER_ID = 0"
GUESTS = [
    vm(number, record(node=number % 50), priority=number % 3, images=(f"one/{number}",), requirements=REQUIREMENTS)
    for number in range(2000)
]
GROUPS = [
    VmGroup(first, f"group{first}", (Role("web", frozenset(range(first, first + 4)), "ANTI_AFFINED"),))
    for first in range(0, 2000, 4)
]


def build(guests: list[Guest], outcome: str) -> ClusterState:
    reports = {node.name: report(1000.0, **{outcome: list(range(node.id, 2000, 50))}) for node in HOSTS}
    return replace(cloud(*guests), nodes=HOSTS, reports=reports, last_reports=reports, groups=GROUPS)


def decide_in_time(state: ClusterState) -> Decision:
    began = time.process_time()
    found = decide(state, ACT_POLICY)
    assert time.process_time() - began < slowness()
    return found


def test_failover_in_a_large_cloud_is_decided_within_a_second() -> None:
    guests = [replace(guest, state=UNKNOWN) if guest.node == 1 else guest for guest in GUESTS]
    found = decide_in_time(make_unresponsive(build(guests, "running"), OFF))
    assert [step.action for step in found.steps] == [Action.MOVE] * 40


def test_cold_start_of_a_large_cloud_is_decided_within_a_second() -> None:
    assert [step.action for step in decide_in_time(build(GUESTS, "failed")).steps] == [Action.CLAIM] * 2000
    claimed = [off(guest.id, record(POWEROFF_HARD, MANAGER, guest.node)) for guest in GUESTS]
    assert [step.action for step in decide_in_time(build(claimed, "failed")).steps] == [Action.RESUME] * 2000


def test_large_cold_start_without_storage_is_decided_within_a_second() -> None:
    claimed = [off(guest.id, record(POWEROFF_HARD, MANAGER, guest.node)) for guest in GUESTS]
    found = decide_in_time(replace(build(claimed, "failed"), reports={node.name: report(-900.0) for node in HOSTS}))
    assert (len(found.steps), len(found.down)) == (0, 2000)


def test_large_idle_cloud_with_vm_groups_is_evaluated_within_a_second() -> None:
    assert decide_in_time(build(GUESTS, "running")) == Decision()
