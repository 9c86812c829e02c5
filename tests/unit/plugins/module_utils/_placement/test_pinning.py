# SPDX-License-Identifier: Apache-2.0
"""VMs with pinned CPUs fail over to the hosts that have the cores for them."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import OFF, Action
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    BOUND,
    CAPACITY,
    UNKNOWN,
    Guest,
    Node,
    after,
    parse_guests,
    parse_nodes,
    place,
)

from tests.support.ha_manager.states import ACT_POLICY, GIB, NAMES, NODES, cloud, make_unresponsive, report, steps, vm

FREE, HALF, ISOLATED = ("0:-1,1:-1", 2), ("0:9,1:-1", 1), ("0:-2,1:-2", 0)


def host(*numa_nodes: list[tuple[str, int]]) -> Node:
    """Return node2 with 4 GiB and the given cores in each NUMA node."""
    cells = "".join(
        f"<NODE><NODE_ID>{number}</NODE_ID><MEMORY><TOTAL>{4 * GIB}</TOTAL><USAGE>0</USAGE></MEMORY>"
        + "".join(f"<CORE><CPUS>{cpus}</CPUS><FREE>{free}</FREE></CORE>" for cpus, free in cores)
        + "</NODE>"
        for number, cores in enumerate(numa_nodes)
    )
    share = f"<MAX_MEM>{8 * GIB}</MAX_MEM><MAX_CPU>800</MAX_CPU><NUMA_NODES>{cells}</NUMA_NODES>"
    head = "<ID>2</ID><NAME>node2</NAME><STATE>2</STATE><CLUSTER_ID>0</CLUSTER_ID>"
    return parse_nodes(f"<HOST>{head}<HOST_SHARE>{share}</HOST_SHARE></HOST>")[0]


def pinned(policy: str, threads: int, *cpus: int, gib: int = 1) -> Guest:
    """Return vm1 on node1, with a NUMA node for each number of CPUs."""
    cells = "".join(
        f"<NUMA_NODE><TOTAL_CPUS>{one}</TOTAL_CPUS><MEMORY>{gib * GIB}</MEMORY></NUMA_NODE>" for one in cpus
    )
    topology = f"<TOPOLOGY><PIN_POLICY>{policy}</PIN_POLICY><THREADS>{threads}</THREADS></TOPOLOGY>"
    history = "<HISTORY_RECORDS><HISTORY><HID>1</HID></HISTORY></HISTORY_RECORDS>"
    head = "<ID>1</ID><STATE>3</STATE><LCM_STATE>3</LCM_STATE>"
    (parsed,) = parse_guests(f"<VM>{head}<TEMPLATE>{topology}{cells}</TEMPLATE>{history}</VM>")
    return vm(pinning=parsed.pinning, bound=parsed.bound)


@pytest.mark.parametrize(
    ("guest", "target", "fits"),
    [
        (pinned("CORE", 1, 2), host([FREE, FREE]), True),
        (pinned("CORE", 1, 2), host([FREE, HALF, ISOLATED]), False),
        (pinned("THREAD", 1, 3), host([FREE, HALF]), True),
        (pinned("THREAD", 2, 2), host([HALF, HALF]), False),
        (pinned("THREAD", 2, 4), host([FREE], [FREE]), False),
        (pinned("THREAD", 2, 2, 2), host([FREE], [FREE]), True),
        (pinned("THREAD", 2, 2, 2), host([FREE], [HALF]), False),
        (pinned("THREAD", 2, 2, gib=5), host([FREE], [FREE]), False),
    ],
)
def test_pinned_vm_needs_free_cpus_and_memory_on_the_numa_nodes(guest: Guest, target: Node, fits: bool) -> None:
    assert bool(place(NODES[0], [target], [guest]).moves) == fits


def test_pinned_vms_do_not_get_the_same_cores() -> None:
    first, target = pinned("CORE", 1, 1), host([FREE])
    plan = place(NODES[0], [target], [first, replace(first, id=2)])
    assert (len(plan.moves), list(plan.causes.values())) == (1, [CAPACITY])
    assert not place(NODES[0], after([target], [], plan)[0], [replace(first, id=3)]).moves


def test_pinned_vm_is_not_live_migrated() -> None:
    assert list(place(NODES[0], [host([FREE])], [pinned("CORE", 1, 1)], live=True).causes.values()) == [BOUND]


def test_pinned_vm_is_protected_and_fails_over_only_if_another_node_has_the_cores() -> None:
    guest = pinned("CORE", 1, 1)
    for core, cause, action in ((FREE, "", Action.MOVE), (HALF, CAPACITY, Action.START)):
        state = replace(cloud(guest, node1=report(running=[1])), nodes=[NODES[0], host([core])])
        assert [one.cause for one in evaluate(state, ACT_POLICY, Setup(NAMES)).vms] == [cause]
        assert steps(make_unresponsive(replace(state, guests=[replace(guest, state=UNKNOWN)]), OFF))[0][0] is action
