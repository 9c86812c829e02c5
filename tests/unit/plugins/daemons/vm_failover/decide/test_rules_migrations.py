# SPDX-License-Identifier: Apache-2.0
"""Live migrations: those that restore VM groups, and those that lose a node or the leader."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import MIGRATING
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import OFF, Action, Policy
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    UNKNOWN,
    HistoryRecord,
    Role,
    VmGroup,
)

from tests.support.ha_manager.states import (
    ACT_POLICY,
    LIVE_MIGRATE,
    MANAGER,
    NODES,
    POWEROFF_HARD,
    USER,
    cloud,
    make_unresponsive,
    off,
    only,
    record,
    report,
    steps,
    vm,
    why_down,
)

PAIR = VmGroup(0, "web", (Role("web", frozenset({1, 2}), "ANTI_AFFINED"),))
TOGETHER = replace(cloud(vm(1), vm(2), node1=report(running=[1, 2])), groups=[PAIR])
ATTEMPT = record(LIVE_MIGRATE, USER), record(node=2, ran=0)
IN_FLIGHT = vm(1, *ATTEMPT, state=MIGRATING)


def test_violated_vm_group_rule_is_repaired_by_one_migration() -> None:
    step = only(decide(TOGETHER, ACT_POLICY))
    assert (step.action, step.guest, step.target) == (Action.MIGRATE, vm(1), NODES[1])
    assert steps(replace(TOGETHER, migrated=frozenset({1}))) == [(Action.MIGRATE, "vm2")]


def test_vm_group_rule_violation_is_repaired_only_while_the_cluster_is_stable() -> None:
    fresh = {**TOGETHER.reports, "node2": report(5.0), "node3": report(5.0)}
    assert steps(TOGETHER, Policy()) == []
    assert steps(replace(TOGETHER, paused=True)) == []
    assert steps(make_unresponsive(TOGETHER, name="node3", seconds=1.0)) == []
    assert steps(replace(TOGETHER, reports=fresh)) == []
    assert steps(replace(TOGETHER, guests=[*TOGETHER.guests, replace(IN_FLIGHT, id=3)])) == []


def test_failover_may_violate_a_vm_group_rule_unless_the_rule_is_strict() -> None:
    state = make_unresponsive(cloud(vm(1, state=UNKNOWN), vm(2, record(node=2)), node2=report(running=[2])), OFF)
    state = replace(state, nodes=NODES[:2], groups=[PAIR])
    assert steps(state) == [(Action.MOVE, "vm1")]
    assert steps(replace(state, groups=[replace(PAIR, strict=True)])) == [(Action.START, "node1")]


def test_fenced_node_is_not_powered_on_while_a_vm_is_migrating_from_it() -> None:
    assert steps(make_unresponsive(cloud(IN_FLIGHT), OFF)) == []


def test_vm_whose_migration_was_reverted_fails_over_only_if_it_does_not_run_on_the_target() -> None:
    guest = vm(1, *ATTEMPT, record(ran=10), state=UNKNOWN)
    assert steps(make_unresponsive(cloud(guest), OFF)) == [(Action.MOVE, "vm1")]
    assert steps(make_unresponsive(cloud(guest, node2=report(running=[1])), OFF)) == [(Action.FOLLOW, "vm1")]
    assert "may be running on node2" in why_down(make_unresponsive(cloud(guest, node2=None), OFF))
    assert "may be running on node2" in why_down(cloud(guest, node1=report(failed=[1]), node2=None))


@pytest.mark.parametrize(
    ("source", "target", "action"),
    [
        pytest.param(report(running=[1]), report(running=[1]), None, id="in progress"),
        pytest.param(report(running=[1]), report(), Action.RETRY, id="not begun"),
        pytest.param(report(), report(running=[1]), Action.FINISH, id="arrived"),
        pytest.param(report(), report(failed=[1]), Action.FINISH, id="crashed on the target"),
        pytest.param(report(failed=[1]), report(), Action.RETRY, id="crashed on the source"),
        pytest.param(None, report(running=[1]), None, id="source unknown"),
        pytest.param(report(running=[1]), None, None, id="target unknown"),
    ],
)
def test_interrupted_migration_is_finished_or_retried(
    source: Report | None, target: Report | None, action: Action | None
) -> None:
    state = cloud(IN_FLIGHT, node1=source, node2=target)
    assert steps(state) == []
    assert steps(replace(state, interrupted=frozenset({1}))) == ([(action, "vm1")] if action else [])


BACKUP = 50
# A migration from node1 to node2 whose leader failed after it had stored the record.
UNBEGUN = HistoryRecord(1, 2)
ON_SOURCE = {"node1": report(running=[1])}


@pytest.mark.parametrize(
    "history",
    [
        pytest.param((record(BACKUP, USER), UNBEGUN), id="after a backup whose record was lost"),
        pytest.param((record(), replace(UNBEGUN, action=BACKUP), record(node=2, ran=10)), id="before a backup"),
    ],
)
def test_vm_returns_to_the_source_of_a_migration_that_never_began(history) -> None:
    claim = only(decide(cloud(vm(1, *history), **ON_SOURCE), ACT_POLICY))
    assert (claim.action, claim.node.name) == (Action.CLAIM, "node2")

    claimed = off(1, *history[:-1], replace(history[-1], action=POWEROFF_HARD, user=MANAGER))
    follow = only(decide(cloud(claimed, **ON_SOURCE), ACT_POLICY))
    assert (follow.action, follow.target.name) == (Action.FOLLOW, "node1")


def test_migration_that_is_about_to_begin_is_left_alone() -> None:
    assert steps(replace(cloud(vm(1, record(), UNBEGUN), **ON_SOURCE), unchanged={1: 10.0})) == []


def test_vm_whose_migration_never_began_fails_over_only_if_it_does_not_run_on_the_source() -> None:
    guest = vm(1, record(BACKUP, USER), UNBEGUN, state=UNKNOWN)
    assert steps(make_unresponsive(cloud(guest), OFF, "node2")) == [(Action.MOVE, "vm1")]
    assert "may be running on node1" in why_down(make_unresponsive(cloud(guest, node1=None), OFF, "node2"))
