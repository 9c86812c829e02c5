# SPDX-License-Identifier: Apache-2.0
"""Cluster states and helpers for the tests of the HA manager's rules."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import SHARE, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    Action,
    ClusterState,
    Decision,
    Policy,
    Step,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    POWEROFF,
    RUNNING,
    Guest,
    HistoryRecord,
    Node,
)

GIB = 1024 * 1024
ACT_POLICY = Policy(reports=False)
NODES = [Node(number, f"node{number}", 0, True, 8 * GIB, 800) for number in (1, 2, 3)]
NAMES = frozenset(node.name for node in NODES)
NOW = 100_000
ONEADMIN, USER, MANAGER = 0, 5, 7
# The codes of the actions in a VM's history records.
MIGRATE, LIVE_MIGRATE, RESUME, POWEROFF_HARD, MONITOR, BACKUP = 1, 2, 11, 20, 44, 50


def record(action: int = 0, user: int = -1, node: int = 1, ran: int = 5000, ago: int = 0) -> HistoryRecord:
    """Return a VM history record that lasted `ran` seconds (0: the VM never ran) and ended `ago` seconds ago."""
    return HistoryRecord(0, node, action, user, NOW - ago - ran, ran and NOW - ago - ran, NOW - ago)


def vm(number: int = 1, *history: HistoryRecord, state: int = RUNNING, **more: Any) -> Guest:
    """Return an active VM on the node of its last history record."""
    history = history or (record(),)
    before = history[-2].node if len(history) > 1 else -1
    guest = Guest(number, f"vm{number}", history[-1].node, state, GIB, 100, history=history, has_other_disks=True)
    return replace(guest, before=before, since=history[-1].began, **more)


def off(number: int, *history: HistoryRecord, **more: Any) -> Guest:
    return vm(number, *history, state=0, vm_state=POWEROFF, **more)


def report(share: float = 1000.0, **more: Any) -> Report:
    """Return a node agent's report. Sets of VMs may be given as lists."""
    values: dict[str, Any] = {key: frozenset(one) if isinstance(one, list) else one for key, one in more.items()}
    return Report(storage={SHARE: share}, **values)


def cloud(*guests: Guest, **given: Report | None) -> ClusterState:
    """Return a cluster of three responding nodes with BMCs. A keyword argument replaces that node's agent report."""
    reports = {name: one for name in sorted(NAMES) if (one := given.get(name, report()))}
    return ClusterState(
        NODES,
        guests,
        shared=frozenset({0}),
        bmcs=NAMES,
        clock=NOW,
        reports=reports,
        last_reports=reports,
        account=MANAGER,
    )


def make_unresponsive(state: ClusterState, mark: str = "", name: str = "node1", seconds: float = 9.0) -> ClusterState:
    """Make a node unresponsive for all front-ends. Its last report stays."""
    return replace(
        state,
        unresponsive={**state.unresponsive, name: seconds},
        confirmed=state.confirmed | {name},
        reports={other: one for other, one in state.reports.items() if other != name},
        marks={**state.marks, name: mark} if mark else state.marks,
    )


def steps(state: ClusterState, policy: Policy = ACT_POLICY) -> list[tuple[Action, str]]:
    """Return each step's action, with the name of its VM or node."""
    return [(step.action, (step.guest or step.node).name) for step in decide(state, policy).steps]


def only(found: Decision) -> Step:
    (step,) = found.steps
    return step


def messages(state: ClusterState, policy: Policy = ACT_POLICY) -> str:
    """Return the HA manager's messages for a cluster state, and assert that it plans no action."""
    found = decide(state, policy)
    assert found.steps == (), found
    return " ".join(found.messages)


def why_down(state: ClusterState, policy: Policy = ACT_POLICY) -> str:
    """Return the HA manager's reasons why VMs are down, and assert that it plans no action."""
    found = decide(state, policy)
    assert found.steps == (), found
    return " ".join(why for _guest, why in found.down)
