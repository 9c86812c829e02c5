# SPDX-License-Identifier: Apache-2.0
"""The room for new VMs, judged by the evaluation of their protection."""

from __future__ import annotations

import time
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import ClusterState, Policy
from ansible_collections.nebula.ha.plugins.module_utils._placement.host_pool import estimate_footprint
from ansible_collections.nebula.ha.plugins.module_utils._placement.room import SMALLEST, measure_room
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import RUNNING, Guest, Node, Role, VmGroup
from hypothesis import given
from hypothesis import strategies as st

from tests.support.pace import quickest, slowness

GIB = 1 << 20


def build(*sizes, **changes):
    """Return a cloud without VMs. As `site` sets it, a node has a tenth of its memory for QEMU."""
    nodes = [Node(n, f"node{n}", 0, True, size * GIB, 6400, headroom=size * GIB / 0.9) for n, size in enumerate(sizes)]
    reports = {node.name: Report() for node in nodes}
    state = ClusterState(nodes, [], shared=frozenset({0}), bmcs=frozenset(reports), reports=reports)
    return replace(state, last_reports=reports, **changes)


def alter(state, number, **changes):
    return replace(state, nodes=[replace(node, **changes) if node.id == number else node for node in state.nodes])


def start(state, memory, **changes):
    """Add a VM where OpenNebula's scheduler puts it, or return None if it would stay pending."""
    hosts = [node for node in state.nodes if node.serves and node.memory >= memory and node.cpu >= 1]
    if not hosts:
        return None
    node = max(hosts, key=lambda node: (-len(node.vms), node.id))
    guest = replace(Guest(len(state.guests), "vm", node.id, RUNNING, memory, 1), **changes)
    left = {"memory": node.memory - memory, "headroom": node.headroom - estimate_footprint(guest)}
    state = alter(state, node.id, cpu=node.cpu - guest.cpu, vms=node.vms | {guest.id}, **left)
    reports = {**state.reports, node.name: Report(running=node.vms | {guest.id})}
    return replace(state, guests=[*state.guests, guest], reports=reports, last_reports=reports)


def assess(state):
    return evaluate(state, Policy(reports=False), Setup(frozenset(state.nodes_by_name)))


def measure(state):
    found = assess(state)
    return measure_room(found.targets, found.plans, state.guests, state.groups)


def list_unprotected(state):
    return [vm.id for vm in assess(state).vms if vm.state != "protected"]


def count_gib(room):
    return sum(memory * count for memory, count in room.vms) / GIB


@given(
    st.lists(st.integers(2, 24), min_size=2, max_size=5),
    st.lists(st.tuples(st.integers(1, 48), st.sampled_from(["", "", "", "ID != 0", "ID = 1"])), max_size=8),
    st.sampled_from([{}, {"serves": False}, {"closed": True, "cpu": 0}]),
    st.booleans(),
)
def test_stated_room_is_protected_and_one_more_vm_is_not(sizes, vms, last, strict):
    apart = VmGroup(0, "pair", (Role("web", frozenset({0, 1}), "ANTI_AFFINED"),), strict=strict)
    state = alter(build(*sizes, groups=[apart]), len(sizes) - 1, **last)
    for steps, requirements in vms:
        state = start(state, steps * SMALLEST, requirements=requirements) or state
    # New VMs do not join the group.
    state = state if len(state.guests) > 1 else replace(state, groups=[])
    before, (room,) = list_unprotected(state), measure(state)
    if any(vm.cause == "capacity" for vm in assess(state).vms):
        assert (room.vms, room.largest, room.cpu) == ((), 0, 0)
        return

    def is_protected(changed):
        return changed is not None and set(list_unprotected(changed)) <= set(before)

    assert not room.largest or is_protected(start(state, room.largest))
    assert not is_protected(start(state, room.largest + SMALLEST))
    for memory, count in room.vms:
        for _vm in range(count):
            state = start(state, memory)
    assert is_protected(state)
    assert not is_protected(start(state, SMALLEST))


def test_fragments_of_three_nodes_hold_four_vms_and_not_five():
    (room,) = measure(build(10, 10, 10))
    assert (room.vms[0], room.largest, room.cpu) == ((4 * GIB, 4), 10 * GIB, 12800)


@pytest.mark.parametrize(
    "state",
    [
        alter(build(10, 10, 10, disabled=frozenset({"node2"})), 2, serves=False),
        alter(build(10, 10, 10), 2, closed=True, cpu=0),
        build(10, 10, 10, unresponsive={"node2": 60.0}),
        build(10, 10, 10, reports={"node0": Report(), "node1": Report(), "node2": Report(storage={"ceph": -90.0})}),
    ],
    ids=["disabled", "closed", "dead", "without storage"],
)
def test_node_that_takes_no_vms_is_no_spare(state):
    assert measure(state) == measure(build(10, 10))


def test_node_of_another_cluster_is_no_spare():
    pair, single = measure(alter(build(10, 10, 64), 2, cluster=1))
    assert ([pair], single.nodes, single.vms) == (measure(build(10, 10)), ["node2"], ())


def test_small_vms_leave_less_room_because_each_needs_a_qemu():
    small, large = (measure(start(build(64, 64, 64), size))[0] for size in (GIB // 2, 4 * GIB))
    assert count_gib(small) < 100 and count_gib(large) > 120


def test_vm_that_cannot_fail_over_takes_room_but_does_not_end_it():
    (room,) = measure(start(build(10, 10, 10), 4 * GIB, bound="uses a PCI device of the node", cpu=400))
    assert 12 <= count_gib(room) <= 16 and room.cpu == 12400


@pytest.mark.parametrize(
    ("changes", "causes"),
    [({}, ["", ""]), ({"paused": True}, ["paused"] * 2), ({"bmcs": frozenset({"node0"})}, ["", "no_fencing"])],
)
def test_new_vm_meets_the_obstacles_of_its_node(changes, causes):
    assert [vm.cause for vm in assess(build(10, 10, **changes)).newcomers] == causes


@pytest.mark.parametrize("size", [200, 512])
def test_room_beside_2000_vms_on_50_nodes_takes_under_two_seconds(size):
    guests = [Guest(n, "vm", n % 50, RUNNING, (1 << n % 7 // 2) * GIB, 100) for n in range(2000)]
    state = replace(build(*[size] * 50), guests=guests)
    for node, own in zip(state.nodes, state.guests_by_node.values(), strict=True):
        used = {"memory": node.memory - sum(vm.memory for vm in own), "vms": frozenset(vm.id for vm in own)}
        state = alter(state, node.id, headroom=node.headroom - sum(map(estimate_footprint, own)), **used)
    reports = {node.name: Report(running=node.vms) for node in state.nodes}
    found = assess(replace(state, reports=reports, last_reports=reports))

    def take():
        began = time.process_time()
        (room,) = measure_room(found.targets, found.plans)
        assert count_gib(room) > 0.9 * (49 * size - sum(vm.memory for vm in guests) / GIB)
        return time.process_time() - began

    assert quickest(take, 2 * slowness(), 2) < 2 * slowness()
