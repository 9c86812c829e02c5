"""Faults that must not get a node fenced or its VMs restarted."""

import pytest

from lab.hosts import network
from lab.hosts.plan import NODE, SHARE
from tests.support.guests import qemu, trial
from tests.support.guests.scenario import IDLE
from tests.support.zone.api import wait_for

# Longer than it takes to fence a node that hangs (25 s), and one that has lost the storage (60 s).
FAULT_S, OUTAGE_S = 40, 85
ENABLE, OFFLINE = 0, 2
LIBVIRT = "libvirtd.socket libvirtd-ro.socket libvirtd-admin.socket libvirtd.service"
DROP = "table ip lab_fault { chain in { type filter hook input priority -10; icmp type echo-request drop; }; }"
# For each fault, the commands that inject it, confirm that it is still active, and undo it.
FAULTS = {
    "sshd": ("systemctl stop ssh", "! systemctl is-active ssh", "systemctl start ssh"),
    "libvirtd": (f"systemctl stop {LIBVIRT}", "! systemctl is-active libvirtd", f"systemctl start {LIBVIRT}"),
    "pings": (f"nft '{DROP}'", "nft list table ip lab_fault", "nft delete table ip lab_fault"),
    "load": (f"for n in $(seq 8); do timeout {FAULT_S + 5} sh -c 'while :; do :; done' & done", "kill -0 $!", "wait"),
}


@pytest.mark.parametrize(
    "fault", [pytest.param(fault, marks=() if fault == "pings" else pytest.mark.soak) for fault in FAULTS]
)
def test_partly_unresponsive_node_is_not_fenced_while_its_vms_run(site, fault):
    vm = site.instantiate("undisturbed", IDLE, "node1")
    before = qemu.running(site, vm)
    inject, confirm, undo = FAULTS[fault]
    try:
        # One ssh session, which outlives a stopped sshd.
        site.shell("node1", f"trap '{undo}' EXIT; {inject}; sleep {FAULT_S}; {confirm}", FAULT_S + 45)
    finally:
        assert site.bmcs.fenced == []
    assert qemu.running(site, vm) == before
    assert site.guests()[vm.name].records == 1
    number, monitored, _mark = site.hosts()["node1"]
    if not monitored:
        # OpenNebula would clear the error of a failed probe only with the next one, in up to ten minutes.
        site.call("one.host.status", number, OFFLINE)
        site.call("one.host.status", number, ENABLE)


@pytest.mark.soak
def test_storage_outage_on_all_nodes_fences_none(site):
    vms = [site.instantiate(f"on-{node.name}", IDLE, node.name) for node in site.lab.of(NODE)]
    before = [qemu.running(site, vm) for vm in vms]
    for server in site.lab.of(SHARE):
        network.switch(server, "down")
    assert wait_for(lambda: site.bmcs.fenced, bool, OUTAGE_S) == []
    trial.heal(site)
    # The nodes regain the storage one after the other, and the last must not be fenced as the only one without it.
    assert wait_for(lambda: site.bmcs.fenced, bool, 20) == []
    assert [qemu.running(site, vm) for vm in vms] == before


def test_two_unresponsive_nodes_are_reported_but_not_fenced(site):
    nodes = site.lab.of(NODE)

    def outage():
        for node in nodes:
            network.switch(node, "down")
        assert "assuming a network failure" in wait_for(site.waits, bool, 60)
        for node in nodes:
            network.switch(node, "up")

    seen = trial.watched(site.start("isolated", node="node1"), outage)
    assert (seen.wrong, seen.restarted, site.bmcs.fenced) == ([], False, [])
