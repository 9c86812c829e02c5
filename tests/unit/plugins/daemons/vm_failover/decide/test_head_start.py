# SPDX-License-Identifier: Apache-2.0
"""The head start of a fenced node's most important VMs."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import BOOT, BOOT_FAILURE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.head_start import HEAD_START_S, HeadStarts
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import OFF, Action
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import RUNNING, UNKNOWN

from tests.support.ha_manager.states import ACT_POLICY, MANAGER, MIGRATE, cloud, make_unresponsive, record, vm

FIRST = vm(1, state=UNKNOWN, priority=9)
OTHERS = vm(2, state=UNKNOWN, priority=5), vm(3, state=UNKNOWN)


def arrived(state):
    return vm(1, record(MIGRATE, MANAGER), record(node=2, ran=0), state=state, priority=9)


@pytest.fixture
def moves():
    head_starts = HeadStarts()

    def list_moves(*guests, now=0, mark=OFF):
        state = make_unresponsive(cloud(*guests), mark)
        steps = head_starts.apply(decide(state, ACT_POLICY), state, now).steps
        assert Action.START not in [step.action for step in steps], "the node was released under its VMs"
        return [step.guest.id for step in steps if step.action is Action.MOVE]

    return list_moves


@pytest.mark.parametrize("end", [RUNNING, BOOT_FAILURE])
def test_others_move_together_once_the_first_start_has_ended(moves, end):
    assert moves(FIRST, *OTHERS) == [1]
    assert moves(arrived(BOOT), *OTHERS) == []
    assert moves(arrived(end), *OTHERS) == [2, 3]


@pytest.mark.parametrize("stuck", [FIRST, arrived(BOOT)], ids=["move", "boot"])
def test_stuck_vm_delays_the_others_only_until_the_deadline(moves, stuck):
    moves(FIRST, *OTHERS)
    assert 2 not in moves(stuck, *OTHERS, now=HEAD_START_S - 1)
    assert moves(stuck, *OTHERS, now=HEAD_START_S)[-2:] == [2, 3]


def test_vm_that_opennebula_notices_last_is_not_overtaken(moves):
    assert moves(vm(1, priority=9), *OTHERS) == []
    assert moves(FIRST, *OTHERS) == [1]


def test_equal_vms_wait_neither_for_each_other_nor_for_one_that_cannot_move(moves):
    local = vm(1, state=UNKNOWN, priority=9, datastore=7)
    assert moves(local, vm(2, state=UNKNOWN), vm(3, state=UNKNOWN)) == [2, 3]


def test_next_fencing_has_its_own_head_start(moves):
    moves(FIRST, *OTHERS)
    moves(mark="")
    assert moves(FIRST, *OTHERS, now=1000) == [1]
