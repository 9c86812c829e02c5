# SPDX-License-Identifier: Apache-2.0
"""VM group affinity rules in placement, and the migrations that restore a broken rule."""

from __future__ import annotations

import random
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    POWEROFF,
    RUNNING,
    Guest,
    Node,
    Plan,
    Role,
    VmGroup,
    after,
    find_conflicts,
    parse_groups,
    place,
    plan_repair,
)

NODES = [Node(number, f"node{number}", 0, True, memory, 100) for number, memory in ((1, 0), (2, 8), (3, 4))]


def vm(number: int, node: int = 1, memory: int = 1, priority: int = 0) -> Guest:
    return Guest(number, "vm", node, RUNNING, memory, 1, priority=priority)


def group(policy: str, *vms: int, strict: bool = False) -> list[VmGroup]:
    return [VmGroup(0, "shop", (Role("web", frozenset(vms), policy),), strict=strict)]


def targets(plan: Plan) -> dict[int, int]:
    return {guest.id: node.id for guest, node in plan.moves}


def test_vm_groups_are_parsed_and_overlapping_affinity_rules_are_merged() -> None:
    (found,) = parse_groups(
        "<VM_GROUP_POOL><VM_GROUP><ID>4</ID><NAME>shop</NAME><ROLES><ROLE><HOST_AFFINED>1, 2</HOST_AFFINED>"
        "<HOST_ANTI_AFFINED>3</HOST_ANTI_AFFINED><ID>0</ID><NAME>a</NAME><POLICY>Affined</POLICY><VMS>5,6</VMS></ROLE>"
        "<ROLE><NAME>d</NAME></ROLE></ROLES><TEMPLATE><AFFINED>a, b</AFFINED><AFFINED>b,c</AFFINED>"
        "<ANTI_AFFINED>a,d</ANTI_AFFINED><NEBULA_HA_STRICT>yes</NEBULA_HA_STRICT></TEMPLATE></VM_GROUP></VM_GROUP_POOL>"
    )
    assert found.roles[0] == Role("a", frozenset({5, 6}), "AFFINED", frozenset({1, 2}), frozenset({3}))
    assert (found.strict, found.together["a"], found.apart["d"]) == (True, {"a", "b", "c"}, {"a"})


def test_anti_affine_vm_goes_to_the_node_with_fewest_conflicts_unless_the_group_is_strict() -> None:
    residents = [vm(2, 2), vm(3, 2), vm(4, 3)]
    plan = place(NODES[0], NODES, [vm(1)], residents=residents, groups=group("ANTI_AFFINED", 1, 2, 3, 4))
    assert targets(plan) == {1: 3}
    plan = place(NODES[0], NODES, [vm(1)], residents=residents, groups=group("ANTI_AFFINED", 1, 2, 3, 4, strict=True))
    assert plan.causes == {vm(1): "group"}


def test_anti_affine_vm_prefers_the_node_whose_conflicting_vm_is_stopped() -> None:
    residents = [vm(2, 2), replace(vm(3, 3), vm_state=POWEROFF)]
    assert targets(place(NODES[0], NODES, [vm(1)], residents=residents, groups=group("ANTI_AFFINED", 1, 2, 3))) == {
        1: 3
    }


def test_affine_vms_move_together_and_join_their_partner() -> None:
    guests, groups = [vm(1, memory=5), vm(2, memory=3)], group("AFFINED", 1, 2)
    assert targets(place(NODES[0], NODES, guests, groups=groups)) == {1: 2, 2: 2}
    assert targets(place(NODES[0], NODES, [vm(1)], residents=[vm(2, 3)], groups=groups)) == {1: 3}


def test_affine_vms_that_fit_on_no_single_node_are_split_unless_the_group_is_strict() -> None:
    guests = [vm(1, memory=6), vm(2, memory=4)]
    assert targets(place(NODES[0], NODES, guests, groups=group("AFFINED", 1, 2))) == {1: 2, 2: 3}
    plan = place(NODES[0], NODES, guests, groups=group("AFFINED", 1, 2, strict=True))
    assert plan.causes == dict.fromkeys(guests, "group")


def test_affine_partner_does_not_take_the_capacity_of_a_higher_priority_vm() -> None:
    guests = [vm(1, priority=9), vm(2, memory=7), vm(3, memory=7, priority=5)]
    assert set(targets(place(NODES[0], NODES, guests, groups=group("AFFINED", 1, 2)))) == {1, 3}


@pytest.mark.parametrize("rule", [{"hosts": frozenset({1, 3})}, {"avoided_hosts": frozenset({2})}])
def test_host_affinity_is_respected_and_a_violation_is_reported_and_repaired(rule: dict[str, frozenset[int]]) -> None:
    groups = [VmGroup(0, "shop", (replace(Role("db", frozenset({1})), **rule),))]
    assert targets(place(NODES[0], NODES, [vm(1)], groups=groups)) == {1: 3}
    (conflict,) = find_conflicts(NODES, [vm(1, 2)], groups)
    assert conflict.message == "vm (1) runs on node2, which VM group shop excludes for the role db"
    assert plan_repair(NODES, [vm(1, 2)], groups, {1}) == (vm(1, 2), NODES[2])
    assert plan_repair(NODES, [vm(1, 2)], groups, set()) is None


@pytest.mark.parametrize("seed", range(40))
def test_each_affinity_repair_reduces_conflicts_and_strict_placement_adds_none(seed: int) -> None:
    rng = random.Random(seed)
    nodes = [Node(number, f"n{number}", 0, True, rng.randrange(12), 100) for number in range(4)]
    guests = [vm(number, rng.randrange(4), rng.randint(1, 3)) for number in range(9)]
    policies = ["", "AFFINED", "ANTI_AFFINED"]
    roles = tuple(Role(name, frozenset(range(i, 9, 3)), rng.choice(policies)) for i, name in enumerate("abc"))
    groups = [VmGroup(0, "g", roles, anti_affined=(frozenset("ab"),))]

    own, others = [one for one in guests if one.node == 0], [one for one in guests if one.node]
    plan = place(nodes[0], nodes, own, residents=others, groups=[replace(groups[0], strict=True)])
    shared = [one for one in find_conflicts(*after(nodes, others, plan), groups) if " share " in one.message]
    assert not any(guest.id in targets(plan) for one in shared for guest in one.guests)

    weight = sum(one.weight for one in find_conflicts(nodes, guests, groups))
    while move := plan_repair(nodes, guests, groups, range(9)):
        nodes, guests = after(nodes, guests, Plan((move,), {}))
        before, weight = weight, sum(one.weight for one in find_conflicts(nodes, guests, groups))
        assert weight < before and min(node.memory for node in nodes) >= 0
