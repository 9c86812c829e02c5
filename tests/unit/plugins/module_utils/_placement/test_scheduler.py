# SPDX-License-Identifier: Apache-2.0
"""Selection of target nodes for the VMs of an evacuated or failed node."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import REMEDIES
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    UNKNOWN,
    Guest,
    HistoryRecord,
    Lock,
    Node,
    evacuate,
    parse_guests,
    parse_nodes,
    place,
)
from hypothesis import given
from hypothesis import strategies as st

GIB = 1024 * 1024
SOURCE = Node(1, "old", 0, True, 0, 0)
LARGE = Node(2, "large", 0, True, 8 * GIB, 400)
SMALL = Node(3, "small", 0, True, 4 * GIB, 400)
WEB = Guest(7, "web", 1, 3, 3 * GIB, 100)


def test_vm_goes_to_node_with_most_free_capacity() -> None:
    found = evacuate("old", [SOURCE, SMALL, LARGE], [WEB, replace(WEB, id=8, memory=GIB), replace(WEB, id=9, node=2)])
    assert [(guest.id, target.name) for guest, target in found.moves] == [(7, "large"), (8, "large")]
    full = evacuate("old", [SOURCE, SMALL, LARGE], [replace(WEB, id=number, memory=5 * GIB) for number in (7, 8)])
    assert [(guest.id, target.name) for guest, target in full.moves] == [(7, "large")]
    assert full.sentence == ("web (8) needs 5120 MiB and 1 CPU, and no other node in its cluster has that capacity")


@pytest.mark.parametrize("change", [{"serves": False}, {"cluster": 100}, {"cpu": 50}])
def test_unsuitable_node_is_not_a_migration_target(change: dict[str, int]) -> None:
    assert evacuate("old", [SOURCE, replace(LARGE, **change)], [WEB]).moves == ()


def test_vm_with_pci_passthrough_or_in_unknown_state_is_not_evacuated() -> None:
    unresponsive, bound = replace(WEB, state=UNKNOWN), replace(WEB, id=8, bound="uses a PCI device of the node")
    found = evacuate("old", [SOURCE, LARGE], [unresponsive, bound])
    assert (found.moves, set(found.stays)) == ((), {unresponsive, bound})


def test_locked_vm_is_not_moved(fixtures: Path) -> None:
    lock = "<LOCK><LOCKED>2</LOCKED><OWNER>4</OWNER><TIME>1</TIME><REQ_ID>1</REQ_ID></LOCK>"
    (guest,) = parse_guests((fixtures / "zone/placement/vmpool.xml").read_text().replace("</VM>", f"{lock}</VM>"))
    assert guest.lock == Lock(2, 4)
    assert evacuate("old", [replace(SOURCE, id=5), LARGE], [guest]).sentence == "tiny-4 (3) is locked (onevm unlock 3)"


CAPACITY = st.integers(0, 9)


@given(
    st.lists(st.builds(Node, st.integers(2, 9), st.just("n"), st.integers(0, 1), st.booleans(), CAPACITY, CAPACITY)),
    st.lists(st.builds(Guest, st.integers(), st.just("g"), st.integers(1, 2), st.just(3), CAPACITY, CAPACITY)),
)
def test_placement_never_exceeds_node_capacity(nodes: list[Node], guests: list[Guest]) -> None:
    nodes = [SOURCE, *{node.id: node for node in nodes}.values()]
    guests = list({guest.id: guest for guest in guests}.values())
    found = evacuate("old", nodes, guests)
    assert {guest for guest, _ in found.moves} | set(found.stays) == {guest for guest in guests if guest.node == 1}
    for node in nodes:
        arriving = [guest for guest, target in found.moves if target.id == node.id]
        assert not arriving or (node.serves and node.cluster == SOURCE.cluster)
        assert sum(guest.memory for guest in arriving) <= node.memory
        assert sum(guest.cpu for guest in arriving) <= node.cpu


def test_parse_recorded_host_and_vm_pools(fixtures: Path) -> None:
    (node,) = parse_nodes((fixtures / "zone/placement/hostpool.xml").read_text())
    assert node == Node(5, "kvm1", 0, True, 24684096 - 32768, 190)
    pool = (fixtures / "zone/placement/vmpool.xml").read_text()
    assert parse_guests(pool) == [Guest(3, "tiny-4", 5, 3, 32768, 10)]
    for template, bound in (
        ("<PCI><ADDRESS>0</ADDRESS></PCI>", "uses a PCI device of the node"),
        ("<TOPOLOGY><PIN_POLICY>CORE</PIN_POLICY></TOPOLOGY>", ""),
        ("<TOPOLOGY><PIN_POLICY>NONE</PIN_POLICY></TOPOLOGY>", ""),
    ):
        assert parse_guests(pool.replace("</TEMPLATE>", f"{template}</TEMPLATE>"))[0].bound == bound
    assert parse_guests(pool.replace("<STATE>3<", "<STATE>8<")) == []


@pytest.mark.parametrize(("attribute", "pool"), [("<POOL_NAME>fast</POOL_NAME>", "fast"), ("", "one")])
def test_rbd_image_of_a_volatile_disk_is_named_with_its_pool(fixtures: Path, attribute: str, pool: str) -> None:
    disk = f"<DISK><DISK_ID>9</DISK_ID><TM_MAD>ceph</TM_MAD>{attribute}</DISK>"
    text = (fixtures / "zone/placement/vmpool.xml").read_text().replace("</TEMPLATE>", f"{disk}</TEMPLATE>")
    assert parse_guests(text)[0].own_images == (f"{pool}/one-sys-3-9",)


@pytest.mark.parametrize(("disk_type", "images"), [("RBD", ("fast/one-sys-3-9",)), ("FILE", ())])
def test_volatile_disk_in_a_shared_datastore_is_a_ceph_image_only_with_the_disk_type_rbd(
    fixtures: Path, disk_type: str, images: tuple[str, ...]
) -> None:
    disk = f"<DISK_ID>9</DISK_ID><TYPE>FS</TYPE><TM_MAD>shared</TM_MAD><DISK_TYPE>{disk_type}</DISK_TYPE>"
    disk = f"<DISK>{disk}<POOL_NAME>fast</POOL_NAME></DISK>"
    text = (fixtures / "zone/placement/vmpool.xml").read_text().replace("</TEMPLATE>", f"{disk}</TEMPLATE>")
    assert parse_guests(text)[0].own_images == images


def test_vm_with_fireedge_default_requirements_is_placed(fixtures: Path) -> None:
    hosts = (fixtures / "zone/placement/hostpool.xml").read_text()
    (node,) = parse_nodes(hosts.replace("<TEMPLATE>", "<TEMPLATE><HYPERVISOR>kvm</HYPERVISOR>"))
    pool = (fixtures / "zone/placement/vmpool.xml").read_text()
    pool = pool.replace("<USER_TEMPLATE>", "<USER_TEMPLATE><SCHED_REQUIREMENTS>HYPERVISOR=kvm</SCHED_REQUIREMENTS>")
    # The VM's automatic requirements still name a cluster that its host has left.
    (guest,) = parse_guests(pool.replace("CLUSTER_ID = 0", "CLUSTER_ID = 100"))
    assert place(SOURCE, [node], [guest]).moves == ((guest, node),)
    assert node.vms == {3}
    (pinned,) = parse_nodes(
        hosts.replace("<TEMPLATE>", "<TEMPLATE><HYPERVISOR>kvm</HYPERVISOR><PIN_POLICY>PINNED</PIN_POLICY>")
    )
    assert "has AUTOMATIC_REQUIREMENTS that no other node" in place(SOURCE, [pinned], [guest]).sentence


@pytest.mark.parametrize(
    ("requirements", "reason"),
    [
        ("NAME = old", "has SCHED_REQUIREMENTS that no other node in its cluster meets (NAME = old)"),
        ("NAME =", "has SCHED_REQUIREMENTS that cannot be evaluated (NAME =): expected a value at the end"),
    ],
)
def test_reason_for_an_unplaced_vm_quotes_its_requirements(requirements: str, reason: str) -> None:
    plan = place(SOURCE, [LARGE], [replace(WEB, requirements=requirements)])
    assert (plan.stays, plan.causes) == ({WEB: reason}, {WEB: "requirements"})


def test_vm_with_a_current_vms_requirement_goes_to_that_vms_new_node() -> None:
    guests = [replace(WEB, requirements="CURRENT_VMS = 8"), replace(WEB, id=8, memory=GIB, requirements="ID = 3")]
    assert [node for _guest, node in place(SOURCE, [LARGE, SMALL], guests).moves] == [SMALL, SMALL]


def test_higher_priority_vm_gets_scarce_capacity() -> None:
    urgent = replace(WEB, id=8, memory=2 * GIB, priority=1)
    plan = place(SOURCE, [SMALL], [WEB, urgent])
    assert (plan.moves, plan.causes) == (((urgent, SMALL),), {WEB: "capacity"})


def test_placement_keeps_another_vms_only_eligible_node_free() -> None:
    guests = [replace(WEB, memory=4 * GIB), replace(WEB, id=8, cpu=400, requirements="NAME = large")]
    assert [node for _guest, node in place(SOURCE, [LARGE, SMALL], guests).moves] == [SMALL, LARGE]


def test_vm_is_not_placed_on_a_node_in_its_exclusion_list() -> None:
    assert place(SOURCE, [LARGE, SMALL], [WEB], avoid={7: {2}}).moves == ((WEB, SMALL),)
    assert place(SOURCE, [LARGE], [WEB], avoid={7: {2}}).stays == {WEB: "has no suitable node left to try"}


@pytest.mark.parametrize(
    ("driver", "live", "moves"),
    [("kvm", True, True), ("qemu", False, True), ("qemu", True, False), ("lxc", False, False)],
)
def test_target_node_must_have_a_compatible_hypervisor_driver(driver: str, live: bool, moves: bool) -> None:
    assert bool(place(replace(SOURCE, driver="kvm"), [replace(LARGE, driver=driver)], [WEB], live=live).moves) is moves


def test_disk_of_type_filesystem_prevents_live_migration_but_not_a_restart_elsewhere(fixtures: Path) -> None:
    (guest,) = parse_guests((fixtures / "zone/placement/vmpool.xml").read_text().replace("[FILE]", "[FILESYSTEM]"))
    assert place(SOURCE, [LARGE], [guest]).moves
    assert place(SOURCE, [LARGE], [guest], live=True).causes == {guest: "bound"}


def test_vm_is_placed_only_where_enough_huge_pages_are_free(fixtures: Path) -> None:
    pages = "<NODE><HUGEPAGE><PAGES>30</PAGES><SIZE>2048</SIZE><USAGE>10</USAGE></HUGEPAGE><NODE_ID>0</NODE_ID></NODE>"
    hosts = (fixtures / "zone/placement/hostpool.xml").read_text().replace("<NUMA_NODES>", f"<NUMA_NODES>{pages}")
    topology = "<TOPOLOGY><HUGEPAGE_SIZE>2</HUGEPAGE_SIZE></TOPOLOGY></TEMPLATE>"
    (guest,) = parse_guests((fixtures / "zone/placement/vmpool.xml").read_text().replace("</TEMPLATE>", topology))
    plan = place(SOURCE, [LARGE, *parse_nodes(hosts)], [guest, replace(guest, id=4)])
    assert [(one.id, node.id) for one, node in plan.moves] == [(3, 5)]
    assert plan.sentence.startswith("tiny-4 (4) needs 32 MiB in huge pages of 2 MiB")


@pytest.mark.parametrize(
    ("text", "priority"), [(" 10 ", 10), ("-1", -1), ("+5", 5), ("'7'", 7), ("2.0", 2), ("high", 0)]
)
def test_vm_priority_accepts_common_number_formats(fixtures: Path, text: str, priority: int) -> None:
    attribute = f"<USER_TEMPLATE><NEBULA_HA_PRIORITY>{text}</NEBULA_HA_PRIORITY>"
    pool = (fixtures / "zone/placement/vmpool.xml").read_text().replace("<USER_TEMPLATE>", attribute)
    assert parse_guests(pool)[0].priority == priority


def test_repeated_vm_priority_counts_only_where_oned_checks_it(fixtures: Path) -> None:
    attributes = "<USER_TEMPLATE><NEBULA_HA_PRIORITY/><NEBULA_HA_PRIORITY>9</NEBULA_HA_PRIORITY>"
    pool = (fixtures / "zone/placement/vmpool.xml").read_text().replace("<USER_TEMPLATE>", attributes)
    assert parse_guests(pool)[0].priority == 0


def test_vm_whose_snapshot_was_deleted_while_it_was_off_does_not_run(fixtures: Path) -> None:
    pool = (fixtures / "zone/placement/vmpool.xml").read_text()
    assert parse_guests(pool)[0].runs
    assert not parse_guests(pool.replace("<STATE>3<", "<STATE>8<"), stopped=True)[0].runs


def test_parse_large_pool_of_stopped_vms(fixtures: Path) -> None:
    one = (fixtures / "zone/placement/vmpool.xml").read_text().strip()[len("<VM_POOL>") : -len("</VM_POOL>")]
    one = one.replace("<STATE>3<", "<STATE>8<").replace("</OS>", "<FIRMWARE>UEFI</FIRMWARE></OS>")
    one = one.replace("</TEMPLATE>", "<TPM><MODEL>tpm-crb</MODEL></TPM></TEMPLATE>")
    one = one.replace("<USER_TEMPLATE>", "<USER_TEMPLATE><VM>a user's attribute</VM>")
    pool = "".join(one.replace("<ID>3<", f"<ID>{number}<") for number in range(100))
    guests = parse_guests(f"<VM_POOL>{pool}</VM_POOL>", stopped=True)
    assert [guest.id for guest in guests] == list(range(100))
    assert {(guest.vm_state, guest.uefi, guest.tpm, guest.system_driver) for guest in guests} == {
        (8, True, True, "ssh")
    }
    assert guests[-1].history == (HistoryRecord(0, 5, 0, -1, 1795277539, 1795277541, 0, is_open=True),)


@pytest.mark.parametrize(
    ("own", "other", "lacking"),
    [
        ("<DATASTORES><ID>0</ID><ID>101</ID></DATASTORES><VNETS><ID>7</ID></VNETS>", "<VNETS><ID>7</ID></VNETS>", ""),
        ("", "", ""),
        ("", "<DATASTORES><ID>0</ID><ID>7</ID></DATASTORES>", "datastore 0"),
        ("", "<DATASTORES><ID>101</ID></DATASTORES><VNETS><ID>7</ID></VNETS>", "datastore 101 and network 7"),
    ],
)
def test_vm_is_not_moved_if_cluster_lacks_its_datastore_or_network(
    fixtures: Path, own: str, other: str, lacking: str
) -> None:
    clusters = f"<CLUSTER_POOL><CLUSTER><ID>0</ID>{own}</CLUSTER><CLUSTER><ID>100</ID>{other}</CLUSTER></CLUSTER_POOL>"
    (node,) = parse_nodes((fixtures / "zone/placement/hostpool.xml").read_text(), clusters)
    devices = "<DISK><DATASTORE_ID>101</DATASTORE_ID></DISK><NIC><NETWORK_ID>7</NETWORK_ID></NIC></TEMPLATE>"
    (guest,) = parse_guests((fixtures / "zone/placement/vmpool.xml").read_text().replace("</TEMPLATE>", devices))
    found = place(node, [replace(node, id=6)], [guest])
    assert found.stays == ({guest: f"uses {lacking}, which the cluster of its node lacks"} if lacking else {})
    assert all("onecluster" in REMEDIES[cause] for cause in found.causes.values())


def test_node_affinity_needs_memory_on_that_numa_node(fixtures: Path) -> None:
    numa = f"<NODE><MEMORY><TOTAL>{6 * GIB}</TOTAL><USAGE>{GIB}</USAGE></MEMORY><NODE_ID>7</NODE_ID></NODE>"
    hosts = (fixtures / "zone/placement/hostpool.xml").read_text()
    (node,) = parse_nodes(hosts.replace("</HOST_SHARE>", f"<NUMA_NODES>{numa}</NUMA_NODES></HOST_SHARE>"))
    first, second = (replace(WEB, id=number, cpu=10, numa_node=7) for number in (7, 8))
    found = place(SOURCE, [replace(LARGE, memory=64 * GIB), node], [first, second])
    assert found.moves == ((first, node),)
    assert "web (8) needs 3072 MiB on NUMA node 7 and" in found.sentence
