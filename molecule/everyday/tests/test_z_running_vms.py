"""A VM keeps its disks and addresses while its QEMU runs. One test pauses HA, so this file runs alone."""

import time
import xml.etree.ElementTree as ET

import pytest

from tests.support.client.rpc import call
from tests.support.everyday.tenant import DONE, RefusedError
from tests.support.guests import qemu
from tests.support.guests.cloud import POWEROFF, RUNNING, Guest
from tests.support.zone.api import wait_for

DELETE, RECREATE, DELETE_DB = 3, 4, 5


def refuse(site, gate, method, *arguments):
    """Return the error of a call at one front-end's gate."""
    return call(site.endpoints[gate].replace(":2633", ":2651"), method, (site.session, *arguments), 60).reason


def test_running_vm_is_not_deleted_from_the_database_alone(site, vm):
    assert f"runs on {vm.guest.node}" in refuse(site, site.leader().name, "one.vm.recover", vm.id, DELETE_DB)


def test_vm_that_runs_elsewhere_keeps_its_disks_and_addresses(site, vm):
    boot, source = vm.boot_id(), vm.guest.node
    target, leader = min(site.hosts().keys() - {source}), site.leader().name
    migrate = f"virsh --connect qemu:///system migrate --live one-{vm.id} qemu+ssh://{target}/system"
    site.shell(leader, "nebula-vm-failover pause")
    try:
        site.shell(source, f"cd /; runuser --user=oneadmin -- {migrate} </dev/null", 120)
        listed = f'"{vm.id}": ["{target}"]'
        wait_for(
            lambda: site.shell(leader, "cat /run/nebula-vm-failover/running.json"), lambda text: listed in text, 30
        )
        with pytest.raises(RefusedError, match=f"runs on {target}.*nebula-ha status"):
            vm.send("PUT", "action", action="terminate-hard")
        if vm.guest.state == RUNNING:
            site.power_off(vm.guest)
        for gate in site.endpoints:
            assert f"runs on {target}" in refuse(site, gate, "one.vm.action", "terminate", vm.id)
        for verb, number in (("recover", DELETE), ("recover", RECREATE), ("detachnic", 0), ("detach", 0)):
            assert f"runs on {target}" in refuse(site, leader, f"one.vm.{verb}", vm.id, number)
    finally:
        site.shell(leader, "nebula-vm-failover resume")
    site.reaches(vm.guest, RUNNING, target)
    assert (vm.boot_id(), [one.node for one in qemu.processes(site, vm.guest)]) == (boot, [target])


def test_request_right_after_a_migration_or_a_poweroff_passes(site, vm, figures):
    def follow(state, node, *request):
        def read():
            guest = Guest.read(ET.fromstring(site.call("one.vm.info", vm.id)))
            # oned shows a migration's target while the VM is still RUNNING on its source.
            return guest.state, guest.node if guest.came else ""

        assert wait_for(read, (state, node).__eq__, 120, 0.05) == (state, node)
        started = time.monotonic()
        site.call(*request)
        figures.append(f"{request[0]} right after a change of state: {time.monotonic() - started:.1f} s")

    target = min(site.hosts().keys() - {vm.guest.node})
    site.call("one.vm.migrate", vm.id, site.hosts()[target][0], True, False, -1, 0)
    follow(RUNNING, target, "one.vm.diskresize", vm.id, 0, str(int(vm.read().findtext("TEMPLATE/DISK/SIZE")) + 8))
    vm.wait_for_state(RUNNING)
    site.call("one.vm.action", "poweroff-hard", vm.id)
    follow(POWEROFF, target, "one.vm.action", "terminate", vm.id)
    vm.wait_for_state(DONE)
