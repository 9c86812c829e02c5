"""The whole site loses power, and the storage returns last."""

import time

from lab.hosts import machines, network
from lab.hosts.plan import SHARE
from tests.support.guests import qemu, trial
from tests.support.guests.scenario import IDLE, QUIET_S, responds, shut_down_inside

# The time limit for the VMs' restart includes the storage's boot and the nodes' mount retries.
STARTED_WITHIN_S = 240


def test_cold_start_restarts_running_vms_by_priority_and_leaves_stopped_vms_off(site, figures):
    """The stopped VMs have the highest priority, so if they were wrongly started, they would start first."""
    ranked = [site.instantiate(f"rank-{rank}", f"{IDLE}NEBULA_HA_PRIORITY = {rank}", "node1") for rank in (0, 20, 10)]
    by_api = site.power_off(site.instantiate("by-api", f"{IDLE}NEBULA_HA_PRIORITY = 30", "node1"))
    inside = site.start("inside", "NEBULA_HA_PRIORITY = 30", "node2")
    shut_down_inside(site, inside)
    service = site.start("service", node="node2")

    hosts = [host for host in site.lab.hosts if "spares" not in host.groups]
    machines.each(lambda host: network.switch(host, "down"), hosts)
    machines.each(machines.power_cut, hosts)
    machines.each(lambda host: machines.power_on(site.lab, host), [one for one in hosts if SHARE not in one.groups])
    site.wait_for_api()
    qemu.stays_off(site, [*ranked, service], QUIET_S)

    returned = time.monotonic()
    machines.each(lambda host: machines.power_on(site.lab, host), site.lab.of(SHARE))
    started = {vm.name: qemu.restarted(site, vm, returned, STARTED_WITHIN_S).started for vm in (*ranked, service)}
    figures.append(f"cold start: all VMs run {max(started.values()) - returned:.1f} s after the storage is powered on")
    assert responds(service)
    trial.heal(site)
    assert [qemu.processes(site, vm) for vm in (by_api, inside)] == [[], []]
    assert [site.guests()[vm.name].records for vm in (by_api, inside)] == [1, 1]
    assert site.bmcs.fenced == []
    assert started["rank-20"] < started["rank-10"] < started["rank-0"]
