"""VMs survive the failure of their node: one instance restarts within the limit, with every acknowledged record."""

import xml.etree.ElementTree as ET

import pytest

from tests.support.guests import bench, qemu, trial
from tests.support.guests.cloud import POWEROFF
from tests.support.guests.scenario import IDLE, QUIET_S, faults, real_only
from tests.support.zone.api import wait_for


@pytest.mark.parametrize("fault", faults([*trial.FAULTS, *trial.PARTIAL], once=trial.PARTIAL))
def test_vm_survives_its_nodes_failure(site, fault, figures):
    """A second VM has failover disabled and stays off.

    It is stopped before a disk fault, or it would prevent fencing.
    """
    left = site.instantiate("left", f'{IDLE}NEBULA_HA_FAILOVER = "NO"', "node1")
    if fault == "disk":
        site.power_off(left)
    vm = site.start("protected", node="node1")
    done = trial.try_one(site, vm, fault)
    figures.append(str(done))
    bench.keep("guests", done)
    assert done.wrong == []
    assert done.seconds < trial.limit(fault)
    assert qemu.running(site, vm).node == "node2"
    assert qemu.processes(site, left) == []
    assert "node2" not in site.bmcs.fenced
    assert fault not in trial.PARTIAL or site.bmcs.fenced == ["node1"]


@pytest.mark.soak
def test_vms_restart_after_an_unannounced_node_reboot(site, figures):
    done = trial.try_one(site, site.start("rebooted", node="node1"), "reboot")
    figures.append(str(done))
    assert done.wrong == []
    assert done.seconds < trial.limit("reboot")


@pytest.mark.soak
def test_a_powered_off_vm_of_a_dead_node_can_be_resumed(site):
    vm = site.power_off(site.instantiate("stopped", IDLE, "node1"))
    site.bmcs.defective.add("node1")
    trial.power(site, vm)
    site.reaches(vm, POWEROFF, "node2")
    qemu.stays_off(site, [vm], QUIET_S)
    site.call("one.vm.action", "resume", vm.number)
    assert qemu.running(site, vm).node == "node2"


@pytest.mark.soak
@real_only
@pytest.mark.parametrize("action", ["poweroff", "poweroff-hard"])
def test_a_vm_that_is_stopped_while_its_node_is_dead_stays_off(site, action):
    """OpenNebula accepts the stop command for a VM on a dead node, and forgets it when the driver fails."""
    stopped, witness = site.instantiate("stopped", IDLE, "node1"), site.instantiate("witness", IDLE, "node1")
    site.bmcs.defective.add("node1")
    trial.power(site, stopped)
    site.call("one.vm.action", action, stopped.number)
    site.running(witness.name, "node2")
    site.reaches(stopped, POWEROFF, "node2")
    qemu.stays_off(site, [stopped], QUIET_S)
    site.call("one.vm.action", "resume", stopped.number)
    assert qemu.running(site, stopped).node == "node2"


def test_health_names_a_vm_that_waits_for_fencing(site, play):
    """Nothing moves while the BMC fails, and the failover completes when it works again."""
    vm = site.instantiate("waiting", IDLE, "node1")
    site.bmcs.broken = True
    trial.power(site, vm)
    assert "is-off node1" in wait_for(site.waits, bool, 60)
    health = play.health()
    assert (health.severity("vm_down", vm.name), health.returncode != 0) == ("warning", True)
    assert (site.guests()[vm.name].node, qemu.processes(site, vm)) == ("node1", [])
    site.bmcs.broken = False
    site.running(vm.name, "node2")


@pytest.mark.soak
def test_higher_priority_vm_fails_over_when_capacity_is_short(site, play):
    """Each VM needs more than half of a node. Health reports beforehand which one would stay down."""
    memory = int(ET.fromstring(site.call("one.hostpool.info")).findtext("HOST/HOST_SHARE/MAX_MEM")) // 1024
    large = f"{IDLE}MEMORY = {memory * 6 // 10}\n"
    minor = site.instantiate("minor", large, "node1")
    major = site.instantiate("major", f"{large}NEBULA_HA_PRIORITY = 10", "node1")
    assert play.health().severity("vm_unprotected", minor.name) == "advice"
    site.bmcs.defective.add("node1")
    trial.power(site, major)
    site.running(major.name, "node2")
    qemu.stays_off(site, [minor], QUIET_S)
    trial.heal(site)
    assert wait_for(lambda: qemu.processes(site, minor), bool, 120)
    assert qemu.running(site, minor).node == "node1"


def test_oneadmin_ssh_to_nodes_has_a_connect_timeout(deployed):
    """The SSH connect timeout applies only to oneadmin, and only to connections to nodes."""
    leader = deployed.leader().name

    def limited(user, host):
        return "connecttimeout 10" in deployed.shell(leader, f"runuser -u {user} -- ssh -G {host}").splitlines()

    assert (limited("oneadmin", "node2"), limited("oneadmin", "fe1"), limited("root", "node2")) == (True, False, False)
