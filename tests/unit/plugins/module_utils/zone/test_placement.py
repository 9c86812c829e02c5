# SPDX-License-Identifier: Apache-2.0
"""Who leaves a node for which other one."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.zone.placement import (
    UNKNOWN,
    Guest,
    Lock,
    Node,
    evacuate,
    parse_guests,
    parse_nodes,
)
from hypothesis import given
from hypothesis import strategies as st

GIB = 1024 * 1024
OLD = Node(1, "old", 0, True, 0, 0)
LARGE = Node(2, "large", 0, True, 8 * GIB, 400)
SMALL = Node(3, "small", 0, True, 4 * GIB, 400)
WEB = Guest(7, "web", 1, 3, 3 * GIB, 100)


def test_each_goes_where_most_room_is_left() -> None:
    found = evacuate("old", [OLD, SMALL, LARGE], [WEB, replace(WEB, id=8, memory=GIB), replace(WEB, id=9, node=2)])
    assert [(guest.id, target.name) for guest, target in found.moves] == [(7, "large"), (8, "large")]
    full = evacuate("old", [OLD, SMALL, LARGE], [replace(WEB, id=number, memory=5 * GIB) for number in (7, 8)])
    assert [(guest.id, target.name) for guest, target in full.moves] == [(7, "large")]
    assert full.sentence == ("web (8) needs 5120 MiB and 1 CPU, and no other node in its cluster has that capacity")


@pytest.mark.parametrize("change", [{"serves": False}, {"cluster": 100}, {"cpu": 50}])
def test_a_node_that_cannot_take_it_is_no_target(change: dict[str, int]) -> None:
    assert evacuate("old", [OLD, replace(LARGE, **change)], [WEB]).moves == ()


def test_who_is_bound_or_silent_stays() -> None:
    silent, bound = replace(WEB, state=UNKNOWN), replace(WEB, id=8, bound="uses a PCI device of the node")
    found = evacuate("old", [OLD, LARGE], [silent, bound])
    assert (found.moves, set(found.stays)) == ((), {silent, bound})


def test_a_locked_one_stays(fixtures: Path) -> None:
    lock = "<LOCK><LOCKED>2</LOCKED><OWNER>4</OWNER><TIME>1</TIME><REQ_ID>1</REQ_ID></LOCK>"
    (guest,) = parse_guests((fixtures / "zone/placement/vmpool.xml").read_text().replace("</VM>", f"{lock}</VM>"))
    assert guest.lock == Lock(2, 4)
    assert evacuate("old", [replace(OLD, id=5), LARGE], [guest]).sentence == "tiny-4 (3) is locked (onevm unlock 3)"


ROOM = st.integers(0, 9)


@given(
    st.lists(st.builds(Node, st.integers(2, 9), st.just("n"), st.integers(0, 1), st.booleans(), ROOM, ROOM)),
    st.lists(st.builds(Guest, st.integers(), st.just("g"), st.integers(1, 2), st.just(3), ROOM, ROOM)),
)
def test_no_node_gets_more_than_it_has_room_for(nodes: list[Node], guests: list[Guest]) -> None:
    nodes = [OLD, *{node.id: node for node in nodes}.values()]
    guests = list({guest.id: guest for guest in guests}.values())
    found = evacuate("old", nodes, guests)
    assert {guest for guest, _ in found.moves} | set(found.stays) == {guest for guest in guests if guest.node == 1}
    for node in nodes:
        come = [guest for guest, target in found.moves if target.id == node.id]
        assert not come or (node.serves and node.cluster == OLD.cluster)
        assert sum(guest.memory for guest in come) <= node.memory
        assert sum(guest.cpu for guest in come) <= node.cpu


def test_what_a_zone_answered_is_read(fixtures: Path) -> None:
    (node,) = parse_nodes((fixtures / "zone/placement/hostpool.xml").read_text())
    assert node == Node(5, "kvm1", 0, True, 24684096 - 32768, 190)
    pool = (fixtures / "zone/placement/vmpool.xml").read_text()
    assert parse_guests(pool) == [Guest(3, "tiny-4", 5, 3, 32768, 10)]
    for template, bound in (
        ("<PCI><ADDRESS>0</ADDRESS></PCI>", "uses a PCI device of the node"),
        ("<TOPOLOGY><PIN_POLICY>CORE</PIN_POLICY></TOPOLOGY>", "is pinned to CPUs of the node"),
        ("<TOPOLOGY><PIN_POLICY>NONE</PIN_POLICY></TOPOLOGY>", ""),
    ):
        assert parse_guests(pool.replace("</TEMPLATE>", f"{template}</TEMPLATE>"))[0].bound == bound
    assert parse_guests(pool.replace("<STATE>3<", "<STATE>8<")) == []


@pytest.mark.parametrize(("attribute", "pool"), [("<POOL_NAME>fast</POOL_NAME>", "fast"), ("", "one")])
def test_a_volatile_ceph_disk_is_found_in_its_pool(fixtures: Path, attribute: str, pool: str) -> None:
    disk = f"<DISK><DISK_ID>9</DISK_ID><TM_MAD>ceph</TM_MAD>{attribute}</DISK>"
    text = (fixtures / "zone/placement/vmpool.xml").read_text().replace("</TEMPLATE>", f"{disk}</TEMPLATE>")
    assert parse_guests(text)[0].own_images == (f"{pool}/one-sys-3-9",)
