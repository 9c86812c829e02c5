"""Watchdog fencing with softdog and no BMC."""

import time
import xml.etree.ElementTree as ET

import pytest

from lab.hosts import access, network
from lab.hosts.plan import SHARE
from plugins.daemons.vm_failover.agent.lease import LEASE_S, WATCHDOG_S
from tests.support.guests import bench, qemu, trial
from tests.support.kernel import guest
from tests.support.kernel.scenario import NODE
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.soak

# Seconds in which the watchdog would reset a node whose lease is not renewed.
OUTLAST_S = LEASE_S + WATCHDOG_S + 5
RESET = b"softdog: Initiating system reboot"
MANAGER = "nebula-vm-failover"


def resets(site):
    return (site.lab.host(NODE).folder / "console.log").read_bytes().count(RESET)


def lease(site):
    """Return the fields of the node's watchdog lease, from its host attribute NEBULA_HA_WATCHDOG."""
    pool = ET.fromstring(site.call("one.hostpool.info"))
    return (pool.findtext(f"HOST[NAME='{NODE}']/TEMPLATE/NEBULA_HA_WATCHDOG") or "").split()


def timer(site):
    return site.shell(NODE, "cat /sys/class/watchdog/watchdog0/state").strip()


def wait_until_armed(site):
    found = wait_for(lambda: lease(site), lambda words: len(words) == 2, 120)
    assert found[1:] == [str(WATCHDOG_S)], found
    assert timer(site) == "active"


def assert_survives(site, seconds=OUTLAST_S):
    before = resets(site)
    assert wait_for(lambda: resets(site), lambda count: count != before, seconds) == before


def wait_for_storage(site):
    written = "until runuser -u oneadmin -- touch /var/lib/one/datastores/.nebula-ha; do sleep 1; done"
    for host in (*site.lab.of("frontends"), *site.lab.of("nodes")):
        site.shell(host.name, f"timeout 120 sh -c '{written}'", 150)


@pytest.fixture
def vm(site):
    """A VM on the node, whose watchdog is armed. Without a VM, the node would not need its lease."""
    found = site.running("visitor") if "visitor" in site.guests() else site.instantiate("visitor", node=NODE)
    found = site.move(found, NODE)
    wait_until_armed(site)
    return found


@pytest.fixture
def undisturbed(site, vm):
    """After the test, check that neither the node nor the VM has restarted, and that the watchdog is armed."""
    identity = f"cat /proc/sys/kernel/random/boot_id /run/libvirt/qemu/one-{vm.number}.pid"
    before = site.shell(NODE, identity)
    yield
    wait_until_armed(site)
    assert site.shell(NODE, identity) == before


@pytest.mark.usefixtures("undisturbed")
def test_watchdog_does_not_reset_the_node_when_its_agent_is_stopped(site):
    old = lease(site)
    try:
        site.shell(NODE, f"systemctl stop {trial.AGENT}", 120)
        assert timer(site) == "inactive"
        assert_survives(site, WATCHDOG_S + 2)
    finally:
        site.shell(NODE, f"systemctl start {trial.AGENT}", 120)
    assert wait_for(lambda: lease(site), lambda words: words not in ([], old), 120) not in ([], old)


@pytest.mark.usefixtures("undisturbed")
def test_watchdog_does_not_reset_the_node_when_its_agent_is_killed_just_before_its_stop(site):
    site.shell(NODE, f"systemctl kill --signal=KILL {trial.AGENT}; systemctl stop {trial.AGENT}", 120)
    assert_survives(site, WATCHDOG_S + 2)


@pytest.mark.usefixtures("undisturbed")
def test_watchdog_does_not_reset_the_node_when_all_ha_managers_are_stopped(site):
    frontends = [host.name for host in site.lab.of("frontends")]
    try:
        for name in frontends:
            site.shell(name, f"systemctl stop {MANAGER}")
        assert_survives(site)
    finally:
        for name in frontends:
            site.shell(name, f"systemctl start {MANAGER}")


@pytest.mark.usefixtures("undisturbed")
def test_watchdog_does_not_reset_the_node_during_a_storage_outage(site):
    try:
        for server in site.lab.of(SHARE):
            network.switch(server, "down")
        assert_survives(site)
    finally:
        for server in site.lab.of(SHARE):
            network.switch(server, "up")
    wait_for_storage(site)


@pytest.mark.parametrize("fault", bench.faults("kernel", ["watchdog"]))
def test_watchdog_resets_an_isolated_node_before_its_vm_starts_elsewhere(site, vm, figures, fault):
    host, before = site.lab.host(NODE), resets(site)
    reader = site.machines[site.lab.of("frontends")[0].name]
    network.switch(host, "down")
    cut = time.monotonic()
    try:
        # qemu.processes sees only containers, so it finds the VM only after its restart on another node.
        wait_for(lambda: resets(site) > before or qemu.processes(site, vm), bool, 2 * trial.BACK_WITHIN)
        reset = time.monotonic()
        assert resets(site) > before, f"not reset; the VM runs on {qemu.processes(site, vm)}; {site.waits()}"
        process = qemu.restarted(site, vm, cut, 2 * trial.BACK_WITHIN)
        assert process.started > reset
        guest.next_heartbeat(reader, vm)
        done = trial.Trial(fault, time.monotonic() - cut, [], 0, process.started - cut)
    finally:
        network.switch(host, "up")
        access.close_masters(site.lab.masters)
    figures.append(f"{fault}: reset after {reset - cut:.1f} s, qemu runs elsewhere after {done.qemu_seconds:.1f} s")
    bench.keep("kernel", done)
    access.wait_until_answering(site.lab, host)
    site.wait_until_healthy(guest.TIMEOUT_S)
    wait_until_armed(site)
    assert resets(site) == before + 1
    assert done.qemu_seconds < trial.BACK_WITHIN
