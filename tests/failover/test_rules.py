# SPDX-License-Identifier: Apache-2.0
"""A virtual machine whose node dies comes back once, and never runs twice, whatever happens in between."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.rules import (
    BLOCKLISTED,
    BLOCKLISTING,
    FAILOVER_ATTRIBUTE,
    OFF,
    ON,
    START_TIMEOUT_S,
    Action,
    ClusterState,
    Decision,
    Policy,
    Step,
    decide,
)
from ansible_collections.nebula.ha.plugins.module_utils.zone.placement import (
    RUNNING,
    START_FAILED,
    STARTS,
    UNKNOWN,
    Guest,
    Node,
)
from hypothesis import given
from hypothesis import strategies as st

GIB = 1024 * 1024
ACTS = Policy(reports=False)
NODES = [Node(number, f"node{number}", 0, True, 8 * GIB, 800) for number in (1, 2, 3)]
GUESTS = [
    Guest(number, f"vm{number}", 1 + number % 3, RUNNING, GIB, 100, datastore=0, images=(f"one/{number}",))
    for number in range(6)
]
DEAD = ClusterState(
    NODES,
    GUESTS,
    shared=frozenset({0}),
    unresponsive={"node1": 9.0},
    confirmed=frozenset({"node1"}),
    bmcs=frozenset({"node1", "node2", "node3"}),
)


def told(look: ClusterState, policy: Policy = ACTS) -> str:
    found = decide(look, policy)
    assert found.steps == (), found
    return " ".join(found.messages)


def only(found: Decision) -> Step:
    (step,) = found.steps
    return step


def steps(look: ClusterState, policy: Policy = ACTS) -> list[tuple[Action, str]]:
    return [(step.action, (step.guest or step.node).name) for step in decide(look, policy).steps]


def test_a_node_that_is_surely_silent_is_switched_off() -> None:
    found = decide(DEAD, ACTS)
    assert (only(found).action, only(found).node.name) == (Action.FENCE, "node1")


@pytest.mark.parametrize(
    ("changes", "says"),
    [
        ({"unresponsive": {"node1": 7.0}}, ""),
        ({"unresponsive": {}}, ""),
        ({"disabled": frozenset({"node1"})}, ""),
        ({"confirmed": frozenset()}, "no other front-end confirms it"),
        ({"unresponsive": {"node1": 9.0, "node2": 9.0}}, "fencing none"),
        ({"unresponsive": {"node1": 9.0, "node2": 7.0}}, "fencing none"),
        ({"bmcs": frozenset()}, "nebula-vm-failover is-off node1"),
    ],
)
def test_nothing_is_done_without_certainty(changes: Mapping[str, object], says: str) -> None:
    assert says in told(replace(DEAD, **changes)), changes  # type: ignore[arg-type]
    assert bool(told(replace(DEAD, **changes))) == bool(says)  # type: ignore[arg-type]


def test_it_begins_by_saying_what_it_would_do() -> None:
    assert "it would be fenced and 2 of its 2 VMs restarted elsewhere" in told(DEAD, Policy())


def test_nothing_moves_before_the_node_is_proven_to_be_off() -> None:
    """Not even what OpenNebula no longer takes for running."""
    lost = [replace(guest, state=UNKNOWN) for guest in GUESTS]
    found = decide(replace(DEAD, guests=lost), ACTS)
    assert only(found).action is Action.FENCE


def test_who_does_not_want_or_cannot_stays() -> None:
    guests = [
        Guest(1, "shy", 1, UNKNOWN, GIB, 100, user_template={FAILOVER_ATTRIBUTE: "No"}),
        Guest(2, "local", 1, UNKNOWN, GIB, 100, datastore=100),
        Guest(3, "large", 1, UNKNOWN, 9 * GIB, 100),
        Guest(4, "keen", 1, UNKNOWN, GIB, 100, user_template={FAILOVER_ATTRIBUTE: "yes"}),
    ]
    look = replace(DEAD, guests=guests, marks={"node1": OFF})
    found = decide(look, replace(ACTS, default=False))
    assert (only(found).action, str(only(found).guest)) == (Action.MOVE, "keen (4)")
    end = decide(replace(look, guests=guests[:3]), ACTS)
    assert only(end).action is Action.START
    assert [sentence.split(": it ")[1][:20] for sentence in end.messages[:3]] == [
        "has failover disable",
        "has local disks on t",
        "needs 9216 MiB and 1",
    ]


def test_one_that_does_not_start_is_tried_again_until_it_is_hopeless() -> None:
    """The storage may keep its disks locked for the dead node."""
    failed = Guest(1, "web", 2, START_FAILED[0], GIB, 100, before=1, since=1000)
    look = replace(DEAD, guests=[failed], marks={"node1": OFF}, clock=1000.0 + START_TIMEOUT_S - 1)
    found = decide(look, ACTS)
    assert (only(found).action, only(found).guest) == (Action.RETRY, failed)
    assert told(replace(look, guests=[replace(failed, state=STARTS[0])])) == ""
    end = decide(replace(look, clock=1000.0 + START_TIMEOUT_S), ACTS)
    assert only(end).action is Action.START
    assert "web (1) did not start on its new node" in end.messages[0]


def test_without_a_board_a_node_is_shut_out_of_ceph() -> None:
    """What is not in Ceph alone stays: the node may still write to the rest."""
    look = replace(DEAD, bmcs=frozenset(), ceph=True)
    first = decide(look, ACTS)
    assert only(first).action is Action.BLOCKLIST
    guests = [
        Guest(1, "in", 1, UNKNOWN, GIB, 100, images=("one/1",)),
        Guest(2, "beside", 1, UNKNOWN, GIB, 100, has_other_disks=True),
    ]
    look = replace(look, guests=guests, marks={"node1": BLOCKLISTED})
    found = decide(look, ACTS)
    assert (only(found).action, only(found).guest) == (Action.MOVE, guests[0])
    rest = told(replace(look, guests=guests[1:]))
    assert "beside (2) cannot fail over from node1: it has disks outside Ceph" in rest and "stays blocklisted" in rest
    back = decide(replace(look, guests=guests[1:], unresponsive={}), ACTS)
    assert (only(back).action, only(back).waiting, only(back).stay) == (Action.CLEAR, (), (2,))


def test_a_node_that_cannot_be_cleared_holds_nobody_up() -> None:
    """One that hangs may still answer pings; and Ceph may not do what is asked."""
    look = replace(DEAD, bmcs=frozenset(), ceph=True, marks={"node2": BLOCKLISTED})
    assert steps(look) == [(Action.BLOCKLIST, "node1"), (Action.CLEAR, "node2")]
    other = replace(look, bmcs=frozenset({"node1"}), marks={"node2": BLOCKLISTING})
    assert steps(other) == [(Action.FENCE, "node1"), (Action.UNBLOCK, "node2")]
    assert steps(replace(look, unresponsive={})) == [(Action.CLEAR, "node2")]


def test_a_node_that_is_back_can_die_again() -> None:
    """But not one that boots. Whoever waited for it still does."""
    look = replace(DEAD, marks={"node1": ON}, waiting={"node1": (5,)})
    assert told(look) == ""
    again = decide(replace(look, back=frozenset({"node1"})), ACTS)
    assert only(again).action is Action.FENCE
    end = decide(replace(look, marks={"node1": OFF}, guests=[]), ACTS)
    assert (only(end).action, only(end).waiting) == (Action.START, (5,))
    assert "has not booted: check its console" in told(replace(look, unresponsive={"node1": 1000.0}))


def test_a_node_that_comes_back_before_it_was_shut_out_is_let_in() -> None:
    """The leader may have died in the middle."""
    look = replace(DEAD, bmcs=frozenset(), ceph=True, marks={"node1": BLOCKLISTING})
    again, back = decide(look, ACTS), decide(replace(look, unresponsive={}), ACTS)
    assert (only(again).action, only(back).action) == (Action.BLOCKLIST, Action.UNBLOCK)


def test_one_that_hangs_on_a_node_which_works_is_resumed() -> None:
    """Not on one that is silent, nor by a failover that only reports."""
    hangs = replace(GUESTS[0], state=UNKNOWN)
    look = ClusterState(NODES, [hangs, *GUESTS[1:]], hung=frozenset({0}))
    found = decide(look, ACTS)
    assert (only(found).action, only(found).guest) == (Action.UNPAUSE, hangs)
    assert "would be resumed" in told(look, Policy())
    for other in (replace(look, hung=frozenset()), replace(look, unresponsive={"node1": 3.0})):
        assert told(other) == ""


LOST = [Guest(number, f"vm{number}", 1, UNKNOWN, GIB, 100) for number in range(3)]
FENCED = replace(DEAD, guests=LOST, marks={"node1": OFF})


def test_no_virtual_machine_waits_for_another() -> None:
    assert steps(FENCED) == [(Action.MOVE, guest.name) for guest in LOST]
    failed = [replace(guest, node=2, before=1, state=START_FAILED[0]) for guest in LOST]
    assert steps(replace(FENCED, guests=failed)) == [(Action.RETRY, guest.name) for guest in LOST]
    assert steps(ClusterState(NODES, LOST, hung=frozenset({0, 1, 2}))) == [
        (Action.UNPAUSE, guest.name) for guest in LOST
    ]


def test_one_that_is_still_taken_for_running_is_not_forgotten() -> None:
    """As one whose snapshot failed after OpenNebula had given the host up."""
    look = replace(FENCED, guests=[LOST[0], replace(LOST[1], state=RUNNING)])
    assert steps(look) == [(Action.MOVE, "vm0"), (Action.FORCE_PROBE, "node1")]


def test_one_that_is_stuck_does_not_keep_its_node_off() -> None:
    hotplug = 17
    look = replace(FENCED, guests=[replace(LOST[0], state=hotplug)])
    assert "onevm show 0" in told(look)
    assert steps(replace(look, unresponsive={"node1": START_TIMEOUT_S})) == [(Action.START, "node1")]
    assert steps(replace(look, guests=[replace(LOST[0], state=START_FAILED[0])])) == [(Action.START, "node1")]


def test_a_node_that_is_silent_or_shut_out_gets_nothing() -> None:
    for look in (
        replace(FENCED, unresponsive={"node1": 20.0, "node2": 1.0}),
        replace(FENCED, marks={"node1": OFF, "node2": BLOCKLISTED}),
    ):
        assert {step.target.name for step in decide(look, ACTS).steps if step.target} == {"node3"}
    # The only other node is waited for, if it has only missed a ping.
    assert steps(replace(FENCED, nodes=NODES[:2], unresponsive={"node1": 20.0, "node2": 1.0})) == []


def test_nothing_leaves_a_node_that_was_off_and_answers() -> None:
    """Somebody has switched it on."""
    step = only(decide(replace(FENCED, unresponsive={}), ACTS))
    assert (step.action, step.waiting) == (Action.START, (0, 1, 2))


def test_a_node_that_came_back_broken_holds_nobody_up() -> None:
    """And stays disabled when a person has seen to that."""
    look = replace(DEAD, nodes=[NODES[0], replace(NODES[1], serves=False), NODES[2]], marks={"node2": ON})
    assert steps(look) == [(Action.FORCE_PROBE, "node2"), (Action.FENCE, "node1")]
    disabled = replace(look, disabled=frozenset({"node2"}))
    assert steps(disabled) == [(Action.FENCE, "node1")]
    assert steps(replace(disabled, offline=frozenset({"node2"}))) == steps(look)


def test_a_node_that_comes_back_by_itself_is_checked_for_what_it_lost() -> None:
    look = ClusterState(
        NODES, [*LOST[:2], replace(LOST[2], user_template={FAILOVER_ATTRIBUTE: "NO"})], returned=frozenset({"node1"})
    )
    step = only(decide(look, ACTS))
    assert (step.action, step.waiting) == (Action.CHECK, (0, 1))
    assert steps(look, Policy()) == steps(replace(look, disabled=frozenset({"node1"}))) == []


@dataclass
class World:
    """Nodes with power or without, and what really runs there: known to nobody but this test."""

    bmcs: bool = True
    blocklisted: set[int] = field(default_factory=set)

    powered: set[int] = field(default_factory=lambda: {1, 2, 3})
    cut: set[int] = field(default_factory=set)
    runs: dict[int, set[int]] = field(default_factory=lambda: {guest.id: {guest.node} for guest in GUESTS})
    guests: dict[int, Guest] = field(default_factory=lambda: {guest.id: guest for guest in GUESTS})
    marks: dict[int, str] = field(default_factory=dict)
    waiting: dict[int, tuple[int, ...]] = field(default_factory=dict)
    failed: set[int] = field(default_factory=set)
    memory: int = 8 * GIB
    unresponsive: dict[int, float] = field(default_factory=dict)

    def happen(self, event: str, number: int) -> None:
        """Something that nobody asked for."""
        if event == "power":
            self._off(number)
        elif event == "cut":
            self.cut.add(number)
        elif event == "heal":
            self.cut.discard(number)
        elif event == "leader":
            self.unresponsive.clear()

    def _off(self, number: int) -> None:
        self.powered.discard(number)
        for nodes in self.runs.values():
            nodes.discard(number)

    def build_state(self) -> ClusterState:
        """As the leader sees it, a few seconds later."""
        away = {node.id for node in NODES if node.id not in self.powered or node.id in self.cut}
        self.unresponsive = {number: self.unresponsive.get(number, 0.0) + 4.0 for number in away}
        names = {number: f"node{number}" for number in (1, 2, 3)}
        return ClusterState(
            [replace(node, serves=node.id not in away | self.failed, memory=self.memory) for node in NODES],
            list(self.guests.values()),
            marks={names[number]: mark for number, mark in self.marks.items()},
            waiting={names[number]: waiting for number, waiting in self.waiting.items()},
            shared=frozenset({0}),
            unresponsive={names[number]: seconds for number, seconds in self.unresponsive.items()},
            confirmed=frozenset(names[number] for number in away),
            bmcs=frozenset(names.values() if self.bmcs else ()),
            ceph=not self.bmcs,
        )

    def writers(self, guest: int) -> set[int]:
        """The nodes on which it runs and can write: all its disks are in Ceph."""
        return self.runs[guest] - self.blocklisted

    def obey(self, found: Decision, board_works: bool) -> None:
        """What OpenNebula and the board do."""
        for step in found.steps:
            self.take(step, board_works)

    def take(self, step: Step, board_works: bool) -> None:
        number = step.node.id
        if step.action is Action.FENCE and board_works:
            self._off(number)
            self.marks[number] = OFF
        elif step.action in (Action.BLOCKLIST, Action.UNBLOCK, Action.CLEAR):
            self.obey_ceph(step, board_works)
        elif step.action is Action.FORCE_PROBE and number in self.powered - self.cut:
            self.failed.discard(number)
        elif step.action is Action.FORCE_PROBE:
            self.failed.add(number)
            for guest in self.guests.values():
                if guest.node == number and guest.state == RUNNING:
                    self.guests[guest.id] = replace(guest, state=UNKNOWN)
        elif step.action is Action.MOVE:
            assert step.guest is not None and step.target is not None
            self.guests[step.guest.id] = replace(step.guest, node=step.target.id, state=RUNNING)
            if step.target.id in self.powered:
                self.runs[step.guest.id].add(step.target.id)
        elif step.action is Action.START:
            self.marks[number], self.waiting[number] = ON, step.waiting
            self.powered.add(number)
        elif step.action is Action.RESUME:
            guest = self.guests[step.waiting[0]]
            self.waiting[number] = step.waiting[1:]
            if guest.node == number and guest.state == UNKNOWN:
                self.guests[guest.id] = replace(guest, state=RUNNING)
                self.runs[guest.id].add(number)
        elif step.action is Action.DELETE_MARK:
            del self.marks[number]

    def obey_ceph(self, step: Step, whole: bool) -> None:
        """The leader may die in the middle of the first."""
        number = step.node.id
        if step.action is Action.BLOCKLIST:
            self.marks[number] = BLOCKLISTING
            if whole:
                self.blocklisted.add(number)
                self.marks[number] = BLOCKLISTED
        elif step.action is Action.UNBLOCK:
            self.blocklisted.discard(number)
            del self.marks[number]
        elif number in self.powered - self.cut:
            for nodes in self.runs.values():
                nodes.discard(number)
            for guest in self.guests.values():
                if guest.node == number:
                    self.guests[guest.id] = replace(guest, state=UNKNOWN)
            self.blocklisted.discard(number)
            self.marks[number], self.waiting[number] = ON, step.waiting


EVENTS = st.tuples(
    st.sampled_from(["power", "cut", "heal", "leader", "none", "none"]), st.integers(1, 3), st.booleans()
)


@pytest.mark.parametrize("bmcs", [True, False])
@given(events=st.lists(EVENTS, max_size=40))
def test_nothing_ever_writes_twice(bmcs: bool, events: list[tuple[str, int, bool]]) -> None:
    """With boards nothing even runs twice."""
    world = World(bmcs)
    for event, number, board_works in events:
        world.happen(event, number)
        world.obey(decide(world.build_state(), ACTS), board_works)
        assert [guest for guest in world.runs if len(world.writers(guest)) > 1] == []
        assert not bmcs or [guest for guest, nodes in world.runs.items() if len(nodes) > 1] == []


def test_all_are_back_after_a_power_cut_and_the_node_too() -> None:
    world = World()
    world.happen("power", 1)
    for _turn in range(20):
        world.obey(decide(world.build_state(), ACTS), True)
    assert {len(nodes) for nodes in world.runs.values()} == {1}
    assert (world.powered, world.marks) == ({1, 2, 3}, {})


def test_all_are_back_after_a_cut_without_boards() -> None:
    """First elsewhere, then the node serves again."""
    world = World(bmcs=False)
    world.happen("cut", 1)
    for _turn in range(20):
        world.obey(decide(world.build_state(), ACTS), True)
    assert {len(world.writers(guest)) for guest in world.runs} == {1}
    assert world.marks == {1: BLOCKLISTED}
    world.happen("heal", 1)
    for _turn in range(9):
        world.obey(decide(world.build_state(), ACTS), True)
    assert ({len(nodes) for nodes in world.runs.values()}, world.marks, world.blocklisted) == ({1}, {}, set())


def test_who_finds_no_room_comes_back_with_its_node() -> None:
    world = World(memory=GIB // 2)
    world.happen("power", 1)
    for _turn in range(20):
        world.obey(decide(world.build_state(), ACTS), True)
    assert world.runs == World().runs
