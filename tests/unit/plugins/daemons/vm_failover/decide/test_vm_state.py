# SPDX-License-Identifier: Apache-2.0
"""The table of VM states: an example of what leads to each state, and its other columns against simulated runs."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide import rules
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import (
    BOOT_FAILURE,
    MIGRATING,
    MOVING,
    SHUTDOWN_POWEROFF,
)
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.operations import GROW_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import OFF, ON, Action
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.vm_state import VmState, classify
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN

from tests.support.ha_manager.model.faults import Event, draw
from tests.support.ha_manager.model.run import Run
from tests.support.ha_manager.states import (
    ACT_POLICY,
    LIVE_MIGRATE,
    MANAGER,
    MIGRATE,
    ONEADMIN,
    POWEROFF_HARD,
    USER,
    cloud,
    make_unresponsive,
    off,
    record,
    report,
    steps,
    vm,
)

# The actions that the words in the table's column "The manager" stand for.
VERBS = {
    "waits": set(),
    "migrates": {Action.MIGRATE},
    "resizes": {Action.GROW},
    "unpauses": {Action.UNPAUSE},
    "powers off": {Action.CLAIM, Action.ABANDON, Action.RECORD_STOP, Action.STOP},
    "evacuates": {Action.MOVE_STOPPED, Action.STOP},
    "moves": {Action.MOVE},
    "starts": {Action.RESUME},
    "recovers": {Action[name] for name in ["RETRY", "FINISH", "FAIL", "RESET", "RECREATE", "STOP_AGAIN", "DESTROY"]},
    "fixes the record": {Action.CLAIM, Action.FOLLOW, Action.ADOPT},
}
DUE = {VmState.WAITING, VmState.BLOCKED, VmState.NO_STORAGE, VmState.RELOCATING, VmState.READY}
AT_ANY_TIME = {VmState.STRANDED, VmState.FENCED, VmState.MISRECORDED, VmState.BUSY, VmState.MIGRATING}
# An operation can begin and end between two decisions.
BRIEF = {VmState.RESTARTING, VmState.MOVING, VmState.BUSY}

RUNS = report(running=[1])
CLAIMED, STOPPED = record(POWEROFF_HARD, MANAGER), record(POWEROFF_HARD, USER)
EXAMPLES = {
    VmState.RUNNING: cloud(vm(), node1=RUNS),
    VmState.PAUSED: replace(cloud(vm(state=UNKNOWN), node1=RUNS), unchanged={1: 60.0}),
    VmState.CRASHED: cloud(vm(), node1=report(failed=[1])),
    VmState.SHUT_DOWN: cloud(vm(), node1=report(stopped=[1])),
    VmState.STOPPED: make_unresponsive(cloud(off(1, STOPPED)), OFF),
    VmState.WAITING: replace(cloud(off(1, CLAIMED)), paused=True),
    VmState.BLOCKED: replace(cloud(off(1, CLAIMED)), blocked={1: "has an unexplained writer"}),
    VmState.NO_STORAGE: cloud(off(1, CLAIMED), node1=report(-5.0)),
    VmState.RELOCATING: cloud(off(1, CLAIMED), node1=report(shutting_down=True)),
    VmState.READY: cloud(off(1, CLAIMED)),
    VmState.RESTARTING: cloud(vm(1, CLAIMED, state=SHUTDOWN_POWEROFF)),
    VmState.RESTART_FAILED: cloud(vm(1, record(MIGRATE, MANAGER, ran=5), state=BOOT_FAILURE)),
    VmState.MOVING: replace(
        cloud(vm(1, STOPPED, record(MIGRATE, ONEADMIN, node=2), state=MOVING[0])), marks={"node1": ON}
    ),
    VmState.MIGRATING: cloud(vm(1, record(LIVE_MIGRATE, USER), record(node=2), state=MIGRATING), node1=RUNS),
    VmState.BUSY: cloud(vm(1, STOPPED, state=SHUTDOWN_POWEROFF), node1=RUNS),
    VmState.FAILED: cloud(vm(1, record(ran=0), state=BOOT_FAILURE)),
    VmState.STRANDED: make_unresponsive(cloud(vm())),
    VmState.FENCED: make_unresponsive(cloud(vm(state=UNKNOWN)), OFF),
    VmState.MISRECORDED: cloud(vm(), node2=RUNS),
}


def list_actions(state):
    return set().union(*(VERBS[verb] for verb in state.value[1].split(", ")))


def list_successors(state):
    return set().union(*(DUE if name == "due" else {VmState[name]} for name in state.value[2].split()))


@pytest.mark.parametrize("expected", VmState)
def test_example_has_its_state_and_gets_only_the_steps_of_its_row(expected):
    state = EXAMPLES[expected]
    assert classify(state.guests[0], state, ACT_POLICY).state is expected
    assert {action for action, name in steps(state) if name == "vm1"} <= list_actions(expected)


def test_simulated_runs_follow_the_table(monkeypatch):
    apply_rules, transitions = rules.apply_rules, set()

    def check(vms, state, policy):
        found = apply_rules(vms, state, policy)
        planned = {step.guest.id: step for step in found.steps if step.guest}
        for one in vms:
            step, (before, had_step, clock) = planned.get(one.guest.id), last.get(one.guest.id, (None, False, 0))
            if step and not step.corrects:
                assert step.action in list_actions(one.state), f"seed {seed}: {one.state.name} gets {step.action.name}"
            # Between two leaders, a VM can pass through any number of states.
            if before and before is not one.state and state.clock - clock <= 4:
                transitions.add((before, one.state))
                listed = list_successors(before)
                allowed = listed.union(AT_ANY_TIME, *map(list_successors, listed & BRIEF))
                assert one.state in allowed or not had_step, f"seed {seed}: {one.state.name} follows {before.name}"
            last[one.guest.id] = one.state, bool(step), state.clock
        return found

    monkeypatch.setattr(rules, "apply_rules", check)
    outages = [Event(8, "route", seconds=20), Event(40, "nas", seconds=40), Event(42, "crash")]
    outages += [Event(90, "broken", 2, 20), Event(90, "crash", 2), Event(130, "route", seconds=20)]
    outages += [Event(134, "crash"), Event(160, "end")]
    for seed in range(24):
        last = {}
        Run(seed, *(draw(seed) if seed > 2 else (("bmc",), outages))).play()
    for state in (VmState.RUNNING, VmState.WAITING, VmState.NO_STORAGE, VmState.STRANDED):
        assert {(state, successor) for successor in list_successors(state)} <= transitions


@pytest.mark.parametrize("own", [RUNS, None], ids=["agent reports", "agent is silent"])
def test_paused_vm_is_not_resumed_while_another_node_runs_it(own):
    paused = replace(cloud(vm(state=UNKNOWN), node1=own), unchanged={1: 60.0})
    assert steps(paused) == [(Action.UNPAUSE, "vm1")]
    assert steps(replace(paused, reports={**paused.reports, "node2": RUNS})) == []


def test_disk_is_not_resized_while_its_vm_runs_twice():
    guest = vm(user_template={GROW_ATTRIBUTE: "0 2048"})
    assert steps(cloud(guest, node1=RUNS)) == [(Action.GROW, "vm1")]
    assert steps(cloud(guest, node1=RUNS, node2=RUNS)) == []
