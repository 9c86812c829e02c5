"""Planned work: evacuating a node, pausing HA, and shutting the cloud down."""

import time

import pytest

from lab.hosts import network
from lab.hosts.cgroups import groups
from lab.hosts.plan import NODE
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import POWEROFF
from tests.support.guests.scenario import IDLE, real_only, responds
from tests.support.zone.api import wait_for

DISABLE = 1
# Longer than it takes to fence a node that is cut off.
CUT_S = 30
# A live migration's pause depends on the test host, so this limit only detects a stalled VM. The figure is printed.
LONGEST_PAUSE_S = 20


def test_maintain_migrates_a_vm_live(site, play, figures):
    vm = site.start("migrating", node="node1")
    seen = trial.watched(vm, lambda: play("maintain", "maintain_host=node1", "maintain_reboot=true"))
    figures.append(f"live migration: no response for {seen.pause:.2f} s")
    assert qemu.running(site, vm).node == "node2"
    assert (seen.wrong, seen.restarted, site.bmcs.fenced) == ([], False, [])
    assert seen.pause < LONGEST_PAUSE_S


@pytest.mark.soak
def test_vms_migrate_back_to_their_node_after_maintenance(site, play):
    vm, other = site.start("returning", node="node1"), site.instantiate("staying", IDLE, "node2")
    seen = trial.watched(
        vm, lambda: play("maintain", "maintain_host=node1", "maintain_reboot=true", "maintain_return=true")
    )
    assert (seen.wrong, seen.restarted) == ([], False)
    found = site.guests()
    assert [(found[one.name].node, found[one.name].records) for one in (vm, other)] == [("node1", 3), ("node2", 1)]


@pytest.mark.soak
def test_interrupted_os_update_is_finished_by_the_next_run(site, play):
    """The maintain run was killed after its last package: none is left to install, and the node is still disabled."""
    update = ("maintain", "maintain_host=node1", "maintain_update=true")
    play(*update)
    site.call("one.host.status", site.hosts()["node1"][0], DISABLE)
    site.shell("node1", "touch /var/lib/nebula-ha-updating")
    play(*update)
    site.wait_until_healthy()
    assert play(*update).changes == ()


def test_paused_ha_neither_fences_nor_restarts_until_it_is_resumed(site, play):
    crashed, isolated = site.instantiate("crashed", IDLE, "node1"), site.instantiate("isolated", IDLE, "node2")
    before, began = qemu.running(site, isolated), time.monotonic()
    try:
        play("pause", "pause_ha=true")
        qemu.kill(site, crashed)
        assert play.health().severity("ha_paused")
        network.switch(site.lab.host("node2"), "down")
        qemu.stays_off(site, [crashed], CUT_S)
    finally:
        trial.heal(site)
        play("pause", "pause_ha=false")
    assert qemu.restarted(site, crashed, began, 60).node == "node1"
    assert (qemu.running(site, isolated), site.bmcs.fenced) == (before, [])


@real_only
@pytest.mark.soak
def test_disk_snapshot_does_not_cancel_the_pending_restart_of_a_powered_off_vm(site):
    """A disk snapshot overwrites the history record which shows that the HA manager powered the VM off."""
    vm, leader = site.start("waiting", node="node1"), site.leader().name
    began = time.monotonic()
    try:
        site.shell(leader, "nebula-vm-failover shutdown", 200)
        assert wait_for(lambda: "NEBULA_HA_DESIRED" in site.call("one.vm.info", vm.number, False), bool, 30)
        site.call("one.vm.disksnapshotcreate", vm.number, 0, "nightly")
        site.reaches(vm, POWEROFF)
    finally:
        site.shell(leader, "nebula-vm-failover resume")
    assert qemu.restarted(site, vm, began, 60).node == "node1"


def test_running_vms_restart_after_a_graceful_shutdown_of_the_cloud(site, play):
    stopped = site.power_off(site.instantiate("stopped", IDLE, "node2"))
    vm = site.start("service", node="node1")
    began, hosts = time.monotonic(), (*site.lab.of("frontends"), *site.lab.of(NODE))
    play("shutdown", "shutdown_confirm=true")
    assert wait_for(lambda: [host.name for host in hosts if groups().running(host)], lambda up: not up, 180) == []
    log = (site.lab.host("node1").root / f"var/log/libvirt/qemu/one-{vm.number}.log").read_text()
    assert "reason=shutdown" in log and "reason=destroyed" not in log
    trial.heal(site)
    qemu.restarted(site, vm, began, 180)
    assert responds(vm)
    assert (qemu.processes(site, stopped), site.bmcs.fenced) == ([], [])
