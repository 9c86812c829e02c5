"""The VM of emulated hosts (lab/guest/heartbeat.s): its declaration, and the heartbeats on its disk."""

from typing import NamedTuple

from lab.guest import heartbeat
from lab.hosts import access
from lab.hosts.installer import ONEADMIN
from tests.support.guests import cloud
from tests.support.zone.api import wait_for

# A VM on an emulated host is emulated twice.
TIMEOUT_S = 600


class Heartbeat(NamedTuple):
    counter: int
    boot: int


def provide(lab):
    disk = heartbeat.build_disk()
    for host in lab.of("frontends"):
        access.put(lab, host, cloud.DISK, disk)


def resources(lab):
    """Declare a network, the image, and a template that boots from it."""
    declared = cloud.resources(lab)
    del declared["one_templates"][cloud.TEMPLATE]["OS"]
    return declared


def read_heartbeat(machine, vm, datastores="/var/lib/one/datastores"):
    """Read the VM's last heartbeat from shared storage, bypassing the host's cache. It is zero before the first."""
    sector = f"dd if={datastores}/0/{vm.number}/disk.0 iflag=direct bs=4096 count=1 status=none"
    numbers = f"od -A n -t u4 -j {heartbeat.RECORD_OFFSET} -N {heartbeat.RECORD_SIZE}"
    return Heartbeat(*map(int, machine.check_output(f"setpriv --reuid={ONEADMIN} {sector} | {numbers}").split()))


def next_heartbeat(machine, vm):
    """Wait until the VM writes to its disk."""
    last = read_heartbeat(machine, vm)
    found = wait_for(lambda: read_heartbeat(machine, vm), lambda beat: beat != last, TIMEOUT_S)
    assert found != last, f"{vm} does not write to its disk"
    return found


def assert_continues(machine, vm, before):
    """Require that the VM still writes to its disk, and has not restarted since an earlier heartbeat."""
    now = next_heartbeat(machine, vm)
    assert now.boot == before.boot and now.counter > before.counter, (before, now)
