"""The stated room is exact. The test fills the cloud, so this file runs alone."""

import pytest

from tests.support.everyday.tenant import DONE
from tests.support.guests.cloud import Guest
from tests.support.status import read_status
from tests.support.zone.api import wait_for

MIB = 1 << 20
SMALLEST = 128 * MIB
# Larger VMs take up the room until this many fill the rest.
FEW = 5


@pytest.fixture
def start(site):
    """Start VMs that have nothing to boot, and so use none of their memory. OpenNebula chooses their nodes."""
    numbers = []

    def start_one(size):
        name = f"room-{len(numbers)}"
        numbers.append(site.call("one.vm.allocate", f"NAME={name}\nCPU=0.01\nMEMORY={size // MIB}", False))
        site.running(name)

    yield start_one
    for number in numbers:
        site.call("one.vm.action", "terminate-hard", number)
    for number in numbers:
        site.wait("vm", number, lambda vm: Guest.read(vm).state == DONE)


def test_stated_room_is_protected_and_one_more_vm_is_not(site, start, figures):
    def read():
        status = wait_for(lambda: read_status(site.lab, site.leader().name), lambda one: one["protection"], 60)
        return status["room"], {vm["cause"] for vm in status["protection"]["vms"]} - {""}

    room, before = read()
    figures.append(room["sentence"])
    assert min(room["memory"], room["largest_vm"], room["cpu"], room["storage"][0]["free"]) > 0
    while sum(one["count"] for one in room["clusters"][0]["vms"]) > FEW:
        start(room["largest_vm"] * 3 // 4)
        room, causes = read()
        assert causes == before
    figures.append(room["sentence"])
    assert room["memory"]
    for one in room["clusters"][0]["vms"]:
        for _vm in range(one["count"]):
            start(one["memory"])
    room, causes = read()
    assert (room["memory"], causes) == (0, before)
    start(SMALLEST)
    assert read()[1] - before == {"capacity"}
