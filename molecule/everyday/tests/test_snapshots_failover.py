"""A VM's host loses power, after one snapshot and in the middle of the revert to another."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

import pytest

from tests.support.everyday.snapshots import WRITER, attach_vdb, revert, take
from tests.support.everyday.tenant import Vm
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import RUNNING, Site
from tests.support.new_inventory import Operator
from tests.support.zone.api import wait_for

HELD, WRAPPER = "/run/one/lab-rolled-back", "/usr/local/bin/rbd"
# The first disk's rollback takes five minutes, as for a large disk.
THROTTLE = f"""
cat >{WRAPPER} <<'END'
#!/bin/sh
/usr/bin/rbd "$@" || exit
case " $* " in *" snap rollback "*) touch {HELD}; sleep 300 ;; esac
END
chmod 755 {WRAPPER}
"""


@pytest.fixture
def leader(site: Site, operator: Operator) -> Iterator[str]:
    name = site.leader().name
    yield name
    trial.heal(site)
    site.shell(name, f"rm -f {HELD} {WRAPPER}")
    operator.wait_until_healthy(300)


def test_disks_agree_after_a_failover_and_a_revert(site: Site, vm: Vm, leader: str) -> None:
    site.move(vm.guest, leader)
    attach_vdb(vm, TYPE="fs", FORMAT="raw", SIZE=16)
    marks = [vm.write_mark(disk) for disk in ("vda", "vdb")]
    idle = take(vm)
    vm.run(WRITER)
    earliest = int(vm.read_mark("vdb"))
    busy = take(vm)
    latest = int(vm.read_mark("vda"))

    site.shell(leader, THROTTLE)
    vm.send("POST", "snapshotrevert", snapshot=idle)
    assert wait_for(lambda: site.shell(leader, f"test ! -e {HELD} || echo held"), bool, 120, 2)
    trial.off(site.lab.host(leader))

    def has_moved() -> bool:
        # The zone has no leader at first.
        with contextlib.suppress(AssertionError):
            found = (one for one in site.guests().values() if one.number == vm.id)
            return any(one.state == RUNNING and one.node != leader for one in found)
        return False

    assert wait_for(has_moved, bool, 400, 2)
    assert [vm.read_mark(disk) for disk in ("vda", "vdb")] == marks

    revert(vm, busy)
    first, second = (int(vm.read_mark(disk)) for disk in ("vda", "vdb"))
    assert earliest <= second <= first <= min(second + 1, latest)
    assert len(qemu.processes(site, vm.guest)) == 1
