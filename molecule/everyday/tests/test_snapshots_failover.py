"""A VM's host loses power, after one snapshot and in the middle of the revert to another."""

import contextlib
from collections.abc import Iterator

import pytest

from tests.support.everyday.snapshots import WRITER, attach_vdb, revert, take
from tests.support.everyday.tenant import Vm
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import RUNNING, Site
from tests.support.new_inventory import Operator
from tests.support.zone.api import wait_for

HELD, WRAPPER = "/run/one/lab-rolling-back", "/usr/local/bin/rbd"
# The RADOS objects of vdb, of 4 MiB each.
OBJECTS = 64
# The rollback of vdb, which follows that of vda, stops at its first progress report. A large disk would take minutes.
THROTTLE = f"""
cat >{WRAPPER} <<'END'
#!/bin/bash
[[ $* == *"snap rollback "*one-sys-* ]] || exec /usr/bin/rbd "$@"
set -- ${{@/--no-progress}}
exec /usr/bin/rbd "${{@/ops=*/ops=1}}" 2> >(read -rd % && kill -STOP $$ && touch {HELD})
END
chmod 755 {WRAPPER}
"""


def write_objects(vm: Vm, block: int, text: str) -> None:
    """Write to one block of each object of vdb but the first."""
    write = f"echo {text} | dd of=/dev/vdb bs=4k seek=$((n * 1024 + {block})) conv=sync,notrunc,fsync status=none"
    assert not vm.run(f"for n in $(seq {OBJECTS - 1}); do {write}; done")


def read_objects(vm: Vm) -> list[str]:
    """Return the texts in the first two blocks of those objects."""
    read = "dd if=/dev/vdb bs=8k skip=$((n * 512)) count=1 iflag=direct status=none"
    return vm.run(f"for n in $(seq {OBJECTS - 1}); do {read}; done | tr -d '\\0'").split()


@pytest.fixture
def leader(site: Site, operator: Operator) -> Iterator[str]:
    name = site.leader().name
    yield name
    trial.heal(site)
    site.shell(name, f"rm -f {HELD} {WRAPPER}")
    operator.wait_until_healthy(300)


def test_disks_agree_after_a_failover_and_a_revert(site: Site, vm: Vm, leader: str) -> None:
    site.move(vm.guest, leader)
    attach_vdb(vm, TYPE="fs", FORMAT="raw", SIZE=4 * OBJECTS)
    disk_id = vm.read().findtext("TEMPLATE/DISK[TARGET='vdb']/DISK_ID")
    marks = [vm.write_mark(disk) for disk in ("vda", "vdb")]
    idle = take(vm)
    write_objects(vm, 0, "reverted")
    vm.run(WRITER)
    earliest = int(vm.read_mark("vdb"))
    busy = take(vm)
    latest = int(vm.read_mark("vda"))

    site.shell(leader, THROTTLE)
    vm.send("POST", "snapshotrevert", snapshot=idle)
    assert wait_for(lambda: site.shell(leader, f"test ! -e {HELD} || echo held"), bool, 120, 2)
    assert site.shell(leader, f"rbd export one/one-sys-{vm.id}-{disk_id} - | tr -d '\\0'").endswith("reverted\n")
    trial.off(site.lab.host(leader))

    def has_moved() -> bool:
        # The zone has no leader at first.
        with contextlib.suppress(AssertionError):
            found = (one for one in site.guests().values() if one.number == vm.id)
            return any(one.state == RUNNING and one.node != leader for one in found)
        return False

    assert wait_for(has_moved, bool, 400, 2)
    assert [vm.read_mark(disk) for disk in ("vda", "vdb")] == marks
    # An object that the rollback has missed stays hidden until it is written to.
    write_objects(vm, 1, "later")
    assert read_objects(vm) == ["later"] * (OBJECTS - 1)
    degraded = take(vm)

    revert(vm, busy)
    first, second = (int(vm.read_mark(disk)) for disk in ("vda", "vdb"))
    assert earliest <= second <= first <= min(second + 1, latest)
    revert(vm, degraded)
    assert read_objects(vm) == ["later"] * (OBJECTS - 1)
    assert len(qemu.processes(site, vm.guest)) == 1
