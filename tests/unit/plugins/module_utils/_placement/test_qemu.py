# SPDX-License-Identifier: Apache-2.0
"""Where VMs may go while the nodes have different series of QEMU, and which VMs prevent an upgrade."""

import random
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._placement.node_upgrade import RESIZED_FIRMWARE, list_refusals
from ansible_collections.nebula.ha.plugins.module_utils._placement.qemu import Qemu, parse_qemu
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    POWEROFF,
    QEMU,
    SUSPENDED,
    Guest,
    Node,
    evacuate,
    parse_guests,
    parse_nodes,
    place,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_return import Departure, plan_return

OLD = parse_qemu("pc-i440fx-7.2 pc pc-q35-7.2 q35 pc-i440fx-2.3 pc-q35-2.12")
NEW = parse_qemu("pc-i440fx-10.0 pc pc-q35-9.2 pc-q35-10.0 q35 pc-q35-7.2")
WEB = Guest(5, "web", 0, 3, 4, 1, system_driver="shared")


def cloud(*qemus):
    return [Node(number, f"node{number}", 0, True, 8, 100, qemu=qemu) for number, qemu in enumerate(qemus)]


def targets(plan):
    return [node.id for _guest, node in plan.moves]


def test_series_is_that_of_the_newest_machine_type():
    chance = random.Random(1)
    for _ in range(200):
        series = [(chance.randrange(13), chance.randrange(13)) for _ in range(chance.randrange(5))]
        words = [f"{chance.choice(['pc-q35', 'pc-i440fx', 'virt'])}-{major}.{minor}" for major, minor in series]
        words += ["q35", "pc-q35-4.0.1", "pc-q35-noble", "xenfv-99.1"]
        assert parse_qemu(" ".join(chance.sample(words, len(words)))).series == max(series, default=())


def test_documents_give_the_machine_types_and_the_firmware():
    host = "<ID>0</ID><CLUSTER_ID>0</CLUSTER_ID><STATE>2</STATE><TEMPLATE><KVM_MACHINES>pc-q35-7.2</KVM_MACHINES>"
    assert parse_nodes(f"<HOST>{host}</TEMPLATE></HOST>")[0].qemu.series == (7, 2)
    (guest,) = parse_guests(
        "<VM><ID>1</ID><STATE>3</STATE><LCM_STATE>3</LCM_STATE><HISTORY_RECORDS><HISTORY><HID>0</HID></HISTORY>"
        "</HISTORY_RECORDS><TEMPLATE><OS><MACHINE>pc</MACHINE><FIRMWARE>UEFI</FIRMWARE></OS></TEMPLATE></VM>"
    )
    assert (guest.machine, guest.firmware) == ("pc", "UEFI")


@pytest.mark.parametrize(
    ("qemus", "expected"),
    [
        ((OLD, NEW), [1]),
        ((NEW, OLD, NEW), [2]),
        ((NEW, OLD, OLD), []),
        ((NEW, parse_qemu("pc-q35-10.0")), [1]),
        ((NEW, Qemu()), [1]),
        ((Qemu(), OLD), [1]),
    ],
)
def test_live_migration_avoids_an_older_series(qemus, expected):
    assert targets(evacuate("node0", cloud(*qemus), [WEB])) == expected


def test_first_upgraded_node_names_the_qemu_that_its_vms_need():
    plan = evacuate("node0", cloud(NEW, OLD, OLD), [WEB])
    assert plan.sentence == "web (5) needs QEMU 10.0 or later, which no other node that it may use has"
    assert plan.causes == {WEB: QEMU}


def test_room_on_an_older_node_does_not_count():
    guests = [replace(WEB, id=number) for number in range(3)]
    plan = evacuate("node0", cloud(NEW, OLD, NEW), guests)
    assert targets(plan) == [2, 2]
    assert "with QEMU 10.0 or later has that capacity" in plan.sentence


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({}, [1]),
        ({"machine": "q35"}, [1]),
        ({"machine": "pc-q35-7.2"}, [1]),
        ({"machine": "pc-q35-10.0"}, []),
        ({"vm_state": POWEROFF}, [1]),
        ({"vm_state": SUSPENDED}, []),
    ],
)
def test_vm_fails_over_to_an_older_qemu_unless_it_needs_its_state_or_a_newer_machine_type(change, expected):
    nodes = cloud(NEW, OLD)
    assert targets(place(nodes[0], nodes, [replace(WEB, **change)])) == expected


@pytest.mark.parametrize(("home", "away", "expected"), [(OLD, NEW, []), (NEW, OLD, [0]), (NEW, NEW, [0])])
def test_vm_does_not_return_to_an_older_qemu(home, away, expected):
    nodes = cloud(home, away)
    assert targets(plan_return(nodes[0], [replace(WEB, node=1)], [], {5: Departure(0, 1)}, nodes)) == expected


def refusals(nodes, *guests):
    return list(list_refusals(["node0", "node1"], nodes, guests, [], ["pc-i440fx-2.3"]))


def test_check_accepts_an_interrupted_upgrade():
    first, second = cloud(NEW, OLD)
    assert refusals([first, replace(second, serves=False)], WEB) == []


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"memory": 9}, "node0 cannot be evacuated: web (5) needs"),
        ({"bound": "uses a PCI device of the node"}, "uses a PCI device"),
        ({"machine": "pc-i440fx-2.3", "vm_state": SUSPENDED}, "machine type pc-i440fx-2.3"),
        ({"firmware": RESIZED_FIRMWARE[0], "system_driver": "local"}, "UEFI variables cannot migrate"),
    ],
)
def test_check_names_the_vms_that_cannot_migrate(change, expected):
    (sentence,) = refusals(cloud(OLD, OLD), replace(WEB, **change))
    assert expected in sentence


def test_check_ignores_stopped_vms_and_other_nodes():
    off = replace(WEB, memory=9, vm_state=POWEROFF, firmware=RESIZED_FIRMWARE[0], system_driver="local")
    assert refusals(cloud(OLD, OLD, OLD), off, replace(WEB, id=6, node=2, machine="pc-i440fx-2.3")) == []
