"""A VM whose qemu dies is restarted, and one that somebody stopped is not."""

import time

import pytest

from tests.support.guests import bench, qemu, trial
from tests.support.guests.cloud import POWEROFF
from tests.support.guests.scenario import IDLE, QUIET_S, RESTARTS, faults, shut_down_inside
from tests.support.zone.api import wait_for

DELAYS_S = (0, 10, 30, 60, 60, 60)
# OpenNebula detects a missing domain after 30 s, or after 210 s if the node's probes have to be restarted first.
NOTICED_S = 240


@pytest.mark.parametrize("fault", faults(trial.CRASHES, once=["crash"]))
def test_a_crashed_vm_is_restarted_on_its_node(site, fault, figures):
    """The scheduler places this VM, which shows that a node meets the template's requirements."""
    vm = site.start("crashing")
    done = trial.try_one(site, vm, fault)
    figures.append(str(done))
    bench.keep("guests", done)
    assert done.wrong == []
    assert done.seconds < trial.limit(fault)
    assert (qemu.running(site, vm).node, site.bmcs.fenced) == (vm.node, [])


@pytest.mark.soak
def test_crash_looping_vm_is_restarted_with_backoff_then_relocated_then_reported(site, play):
    vm = site.instantiate("looping", IDLE, "node1")
    nodes = []
    for delay in DELAYS_S[: 2 * RESTARTS]:
        previous, killed = qemu.running(site, vm), time.monotonic()
        qemu.kill(site, vm)
        process = qemu.restarted(site, vm, killed, delay + 45)
        # Allow 5 s: the backoff counts from the VM's history record, which has whole seconds and predates the process.
        assert process.started - previous.started > delay - 5
        nodes.append(process.node)
    assert nodes == ["node1"] * RESTARTS + ["node2"] * RESTARTS
    qemu.kill(site, vm)
    end = time.monotonic() + DELAYS_S[-1] + QUIET_S
    qemu.stays_off(site, [vm], QUIET_S)
    health = play.health()
    assert (health.severity("vm_down", vm.name), health.returncode != 0) == ("warning", True)
    qemu.stays_off(site, [vm], end - time.monotonic())


@pytest.mark.soak
def test_vms_that_were_stopped_on_purpose_stay_off(site):
    """The VMs stay off before and after OpenNebula notices a guest's shutdown, which it records like a crash."""
    inside, graceful = site.start("inside", node="node1"), site.start("graceful", node="node2")
    hard = site.instantiate("hard", IDLE, "node2")
    shut_down_inside(site, inside)
    site.power_off(graceful, "poweroff")
    site.power_off(hard)
    site.reaches(inside, POWEROFF, timeout=NOTICED_S)
    qemu.stays_off(site, [inside, graceful, hard], QUIET_S)
    assert [vm.records for vm in site.guests().values()] == [1, 1, 1]


@pytest.mark.soak
def test_failed_vm_restart_is_retried(site):
    """OpenNebula records the failed resume under the VM's owner, not under the HA manager's user."""
    vm = site.instantiate("unreadable", IDLE, "node1")
    disk = f"/var/lib/one/datastores/0/{vm.number}/disk.0"
    site.shell("node1", f"mv {disk} {disk}.away")
    killed = time.monotonic()
    qemu.kill(site, vm)
    failed = wait_for(lambda: site.guests()[vm.name], lambda one: one.state == POWEROFF and one.records > 1, 60)
    assert (failed.state, qemu.processes(site, vm)) == (POWEROFF, [])
    site.shell("node1", f"mv {disk}.away {disk}")
    assert qemu.restarted(site, vm, killed, 90).node == "node1"
