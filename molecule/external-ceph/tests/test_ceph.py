"""A node without a BMC dies or is cut off: its VMs restart elsewhere, and no disk has two writers."""

from __future__ import annotations

import time
from functools import partial

import pytest

from lab.hosts import network
from lab.hosts.plan import NODE
from tests.support.guests import bench, qemu, trial
from tests.support.guests.client import ask, parse
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for

# Without a BMC the node is not powered off, so only Ceph's blocklist keeps it from writing when it returns.
FAULTS = bench.faults("ceph", trial.FAULTS)
# The number of emulated VMs that two CPUs can restart within the failover time limit.
MANY = 3
# Seconds between two link changes: longer than one poll of the HA manager.
APART_S = 3.0


@pytest.fixture(scope="module")
def guest(site: Site) -> Guest:
    return site.kept()


@pytest.mark.parametrize("fault", FAULTS)
def test_vm_survives_the_failure_of_its_node(site: Site, guest: Guest, fault: str, figures: list[str]) -> None:
    """No stale copy of the VM remains on the node after it returns."""
    here = site.running(guest.name)
    done = trial.try_one(site, here, fault)
    figures.append(f"Ceph, {fault}: back after {done.seconds:.1f} s, {done.records} records acknowledged")
    bench.keep("ceph", done)
    assert done.wrong == []
    assert done.seconds < trial.BACK_WITHIN
    assert site.running(guest.name).node != here.node
    assert site.machines[here.node].check_output("virsh --connect qemu:///system list --name").split() == []


def test_two_unresponsive_nodes_of_four_are_reported_but_not_fenced(site: Site, guest: Guest) -> None:
    """Simulate a switch failure. Each node's VM guard freezes its VMs during the outage and resumes them afterwards."""
    here = site.running(guest.name)
    other = next(node.name for node in site.lab.of(NODE) if node.name != here.node)

    def outage() -> None:
        for name in (here.node, other):
            network.switch(site.lab.host(name), "down")
            time.sleep(APART_S)
        assert "assuming a network failure" in wait_for(site.waits, bool, 60)
        # The leader may report the outage before the guard's query to Ceph has timed out.
        assert wait_for(lambda: qemu.is_frozen(site, here), bool, 30)
        for name in (other, here.node):
            network.switch(site.lab.host(name), "up")
            time.sleep(APART_S)
        assert wait_for(lambda: ask(here.address, "record"), bool, 30)

    seen = trial.watched(here, outage)
    assert (seen.wrong, seen.restarted) == ([], False)
    assert site.running(guest.name).node == here.node
    assert "resuming" in site.machines[here.node].check_output("journalctl --unit nebula-vm-guard --output cat")


def boot(guest: Guest) -> str:
    """Return the boot ID of the responding VM, or an empty string without a response."""
    response = ask(guest.address, "record").strip()
    return parse(response).boot if response else ""


def restarted(guest: Guest, before: str) -> bool:
    return wait_for(lambda: boot(guest) not in ("", before), bool, 2 * trial.BACK_WITHIN)


def test_vms_restart_when_two_unfenced_nodes_regain_power(site: Site, guest: Guest) -> None:
    """Two nodes fail at once, so neither is blocklisted."""
    site.wait_until_healthy()
    here, before = site.running(guest.name), wait_for(lambda: boot(guest), bool, 30)
    for node in (site.lab.host(here.node), next(node for node in site.lab.of(NODE) if node.name != here.node)):
        trial.off(node)
    assert "assuming a network failure" in wait_for(site.waits, bool, 60)
    trial.heal(site)
    assert restarted(here, before)
    assert site.running(guest.name).node == here.node


def test_all_vms_of_a_failed_node_restart_within_the_limit(site: Site, guest: Guest, figures: list[str]) -> None:
    site.wait_until_healthy()
    here = site.running(guest.name)
    many = [here, *(site.move(site.start(f"many-{number}"), here.node) for number in range(1, MANY))]
    before = {one: wait_for(partial(boot, one), bool, 30) for one in many}
    failed_at = time.monotonic()
    trial.off(site.lab.host(here.node))
    assert [one.name for one in many if not restarted(one, before[one])] == []
    seconds = time.monotonic() - failed_at
    figures.append(f"Ceph, {MANY} VMs: the last is back after {seconds:.1f} s")
    trial.heal(site)
    assert seconds < trial.BACK_WITHIN
