"""A node without a board dies, or is cut off: its virtual machines run elsewhere, and nothing writes twice."""

from __future__ import annotations

import time
from functools import partial
from pathlib import Path

import pytest

from lab.hosts import network
from lab.hosts.plan import NODE
from tests.guests import bench, qemu, trial
from tests.guests.client import ask, parse
from tests.guests.cloud import Guest, Site
from tests.zone.ask import wait_for

# In none of them somebody switches the node off: it may write as soon as it is back.
FAULTS = bench.faults("ceph", trial.FAULTS)
# As many emulated ones as two processors start within the limit.
MANY = 3
# Between two links that fail or come back: longer than one look of the failover takes.
APART_S = 3.0


@pytest.fixture(scope="module")
def guest(site: Site) -> Guest:
    """A virtual machine with its disk in Ceph."""
    return site.kept()


@pytest.mark.parametrize("fault", FAULTS)
def test_a_virtual_machine_survives_its_node(site: Site, guest: Guest, fault: str, figures: list[str]) -> None:
    """And when the node is back, nothing is left there of it."""
    here = site.running(guest.name)
    done = trial.try_one(site, here, fault)
    figures.append(f"Ceph, {fault}: back after {done.seconds:.1f} s, {done.records} records answered")
    bench.keep("ceph", done)
    assert done.wrong == []
    assert done.seconds < trial.BACK_WITHIN
    assert site.running(guest.name).node != here.node
    assert site.machines[here.node].check_output("virsh --connect qemu:///system list --name").split() == []


def is_frozen(site: Site, guest: Guest) -> bool:
    """Return whether the VM's qemu is stopped. Reads this machine's /proc, because the node is cut off."""
    (process,) = qemu.processes(site, guest)
    return "State:\tT" in Path(f"/proc/{process.pid}/status").read_text()


def test_two_of_four_silent_nodes_are_only_told_of(site: Site, guest: Guest) -> None:
    """As when a switch fails. What ran there was stopped meanwhile, and goes on."""
    here = site.running(guest.name)
    other = next(node.name for node in site.lab.of(NODE) if node.name != here.node)

    def outage() -> None:
        for name in (here.node, other):
            network.switch(site.lab.host(name), "down")
            time.sleep(APART_S)
        assert "assuming a network failure" in wait_for(site.waits, bool, 60)
        # The leader may report the outage before the guard's query to Ceph has timed out.
        assert wait_for(lambda: is_frozen(site, here), bool, 30)
        for name in (other, here.node):
            network.switch(site.lab.host(name), "up")
            time.sleep(APART_S)
        assert wait_for(lambda: ask(here.address, "record"), bool, 30)

    seen = trial.watched(here, outage)
    assert (seen.wrong, seen.restarted) == ([], False)
    assert site.running(guest.name).node == here.node
    assert "resuming" in site.machines[here.node].check_output("journalctl --unit nebula-vm-guard --output cat")


def boot(guest: Guest) -> str:
    """Which start of it answers; nothing if none does."""
    told = ask(guest.address, "record").strip()
    return parse(told).boot if told else ""


def restarted(guest: Guest, before: str) -> bool:
    """Wait for an answer of another start."""
    return wait_for(lambda: boot(guest) not in ("", before), bool, 2 * trial.BACK_WITHIN)


def test_what_nodes_lost_with_their_power_starts_when_they_are_back(site: Site, guest: Guest) -> None:
    """Two at once, so that neither was shut out."""
    site.whole()
    here, before = site.running(guest.name), wait_for(lambda: boot(guest), bool, 30)
    for node in (site.lab.host(here.node), next(node for node in site.lab.of(NODE) if node.name != here.node)):
        trial.off(node)
    assert "assuming a network failure" in wait_for(site.waits, bool, 60)
    trial.heal(site)
    assert restarted(here, before)
    assert site.running(guest.name).node == here.node


def test_all_virtual_machines_of_a_node_survive_it(site: Site, guest: Guest, figures: list[str]) -> None:
    """The last of them within the limit, too."""
    site.whole()
    here = site.running(guest.name)
    many = [here, *(site.move(site.start(f"many-{number}"), here.node) for number in range(1, MANY))]
    before = {one: wait_for(partial(boot, one), bool, 30) for one in many}
    struck = time.monotonic()
    trial.off(site.lab.host(here.node))
    assert [one.name for one in many if not restarted(one, before[one])] == []
    seconds = time.monotonic() - struck
    figures.append(f"Ceph, {MANY} virtual machines: the last is back after {seconds:.1f} s")
    trial.heal(site)
    assert seconds < trial.BACK_WITHIN
