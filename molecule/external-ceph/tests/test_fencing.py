# SPDX-License-Identifier: Apache-2.0
"""Fencing harms no healthy host, and health reports what would keep it from working."""

from __future__ import annotations

import contextlib
import json
import secrets
import shlex
import time

import pytest

from lab.hosts import network
from lab.hosts.plan import CEPH, NODE
from tests.support.drift.play import run
from tests.support.guests import client, ipmi, qemu, trial
from tests.support.guests import redfish as board
from tests.support.guests.cloud import bmc_variables
from tests.support.zone.api import wait_for

GUARD = "nebula-vm-guard"
# Long enough for the VM guard's pings to the front-ends (6 s) and both of its Ceph queries (18 s) to time out.
OBSERVE_S = 30


def on_ceph(site, command):
    return site.shell(site.lab.of(CEPH)[0].name, command)


@contextlib.contextmanager
def changed(site, host, change, undo):
    site.shell(host, change)
    try:
        yield
    finally:
        site.shell(host, undo)


def blocklisted(site):
    entries = json.loads(on_ceph(site, "ceph osd dump --format json"))["blocklist"]
    return {entry.removesuffix(":0/0") for entry in entries if entry.endswith(":0/0")}


def watchers(site, image):
    status = json.loads(on_ceph(site, f"rbd status {image} --format json"))
    return {watcher["address"].partition(":")[0] for watcher in status["watchers"]}


def images(site, vm):
    """Return the RBD names of a VM's own disk and of its ISO."""
    disk, iso = site.read("vm", vm.number).findall("TEMPLATE/DISK/SOURCE")
    return f"{disk.text}-{vm.number}-0", iso.text


def writes(vm, timeout=30):
    return wait_for(lambda: client.ask(vm.address, "record"), bool, timeout)


def health(inventory, tmp_path):
    """Run the health playbook, and return its exit status and problems."""
    done = run("playbooks/health.yml", inventory, "-e", f"health_report={tmp_path}/health.json")
    return done.returncode, json.loads((tmp_path / "health.json").read_text())["problems"]


@pytest.fixture
def vm(site):
    site.wait_until_healthy()
    yield site.kept()
    trial.heal(site)


def test_node_that_shares_an_iso_with_a_failed_node_is_not_blocklisted_in_ceph(site, vm):
    failed = site.lab.host(vm.node)
    healthy = next(node for node in site.lab.of(NODE) if node != failed)
    neighbour = site.move(site.start(f"neighbour-{secrets.token_hex(2)}"), healthy.name)
    assert watchers(site, images(site, vm)[1]) >= {str(failed.address), str(healthy.address)}
    # These interfaces need no cleanup: they disappear when the node loses power.
    for name, address in {"storage0": "198.51.100.41", "virbr9": "192.168.129.1"}.items():
        site.shell(failed.name, f"ip link add {name} type bridge; ip address add {address}/24 dev {name}")
    leader = site.leader().name
    site.shell(leader, "systemctl restart nebula-vm-failover")
    book = "cat /var/lib/nebula-vm-failover/addresses.json"
    assert wait_for(lambda: "198.51.100.41" in site.shell(leader, book), bool, 60)

    def fail():
        trial.off(failed)
        assert writes(vm, 2 * trial.BACK_WITHIN)
        assert blocklisted(site) == {str(failed.address), "198.51.100.41"}
        assert writes(neighbour)

    seen = trial.watched(neighbour, fail)
    assert (seen.wrong, seen.restarted) == ([], False)
    trial.heal(site)
    assert blocklisted(site) == set()


def test_unknown_rbd_client_blocks_the_vm_restart_until_it_disconnects(site, vm):
    disk, (server,) = images(site, vm)[0], site.lab.of(CEPH)
    start = f"systemd-run --collect --unit writer sh -c 'sleep 600 | rbd watch {disk}'"
    with changed(site, server.name, start, "systemctl stop writer"):
        assert wait_for(lambda: str(server.address) in watchers(site, disk), bool, 30)
        trial.off(site.lab.host(vm.node))
        assert wait_for(lambda: f"unexplained writer on its disk {disk}" in site.waits(), bool, 2 * trial.BACK_WITHIN)
        assert site.guests()[vm.name].node == vm.node
        assert blocklisted(site) == {str(site.lab.host(vm.node).address)}
    assert writes(vm, 2 * trial.BACK_WITHIN)


def test_health_names_a_running_host_that_is_blocklisted(site, inventory, tmp_path):
    host = site.lab.of("frontends")[0]
    remedy = f"ceph osd blocklist rm {host.address}"
    with changed(site, site.lab.of(CEPH)[0].name, f"ceph osd blocklist add {host.address} 315360000", remedy):
        status, problems = health(inventory, tmp_path)
    (problem,) = (one for one in problems if one["code"] == "ceph_blocklisted")
    assert (status != 0, problem["machine"], remedy in problem["next_step"]) == (True, host.name, True)


@pytest.mark.parametrize("fault", ["wrong pool", "wrong key", "slow Ceph"])
def test_node_does_not_freeze_its_vms_merely_because_its_ceph_query_fails(site, vm, fault):
    """The node also loses the front-ends' ping replies, so that its VM guard has to query Ceph's blocklist."""

    def edit(path, script):
        change = f"cp -a {path} {path}.good; sed -i {shlex.quote(script)} {path}; ! cmp -s {path} {path}.good"
        return vm.node, change, f"mv {path}.good {path}; systemctl restart {GUARD}"

    key = on_ceph(site, "ceph-authtool --gen-print-key").strip()
    monitor = site.lab.of(CEPH)[0].name
    faults = {
        "wrong pool": edit("/etc/nebula-ha/vm-failover.json", 's/"pool": "/&wrong-/'),
        "wrong key": edit("/etc/ceph/nebula-ha.keyring", f"s|key = .*|key = {key}|"),
        "slow Ceph": (monitor, *(f"systemctl kill --signal {name} ceph-mon@{monitor}" for name in ("STOP", "CONT"))),
    }
    drop = "table ip deaf { chain in { type filter hook input priority -10; icmp type echo-reply drop; }; }"
    since = int(time.time())
    with changed(site, *faults[fault]), changed(site, vm.node, f"nft '{drop}'", "nft delete table ip deaf"):
        site.shell(vm.node, f"systemctl restart {GUARD}")
        assert not wait_for(lambda: qemu.is_frozen(site, vm), bool, OBSERVE_S)
        journal = site.shell(vm.node, f"journalctl --unit {GUARD} --since @{since}")
        assert "freezing" not in journal and "Traceback" not in journal
    assert writes(vm)


def test_isolated_node_keeps_its_vms_frozen_until_its_vm_guard_service_is_stopped(site, vm):
    """A second node is disconnected too, so that the leader assumes a network failure and fences neither."""
    peers = " ".join(str(host.address) for host in (*site.lab.of("frontends"), *site.lab.of(CEPH)))
    cut, restore = (f"for peer in {peers}; do ip route {verb} blackhole $peer; done" for verb in ("add", "del"))
    other = next(node for node in site.lab.of(NODE) if node.name != vm.node)
    with changed(site, vm.node, cut, f"{restore}; systemctl start {GUARD}"):
        network.switch(other, "down")
        assert wait_for(lambda: qemu.is_frozen(site, vm), bool, OBSERVE_S)
        site.shell(vm.node, f"systemctl stop {GUARD}")
        assert not qemu.is_frozen(site, vm)
        network.switch(other, "up")
    assert writes(vm, trial.BACK_WITHIN)


def test_health_warns_about_misconfigured_bmcs_without_failing(site, inventory, tmp_path):
    site.wait_until_healthy()
    password = secrets.token_hex(8)
    with (
        board.serving(site.lab, "cloud", password, tmp_path) as server,
        ipmi.serving(str(site.lab.gateway), "cloud", password, tmp_path) as lanplus,
    ):
        redfish = bmc_variables(server, "cloud", password)["vm_failover_bmc"]
        bmcs = {
            "node1": lanplus,
            "node2": redfish,
            "node3": redfish | {"ssl_insecure": False},
            "node4": lanplus | {"agent": "fence_ipmitool"},
        }
        hosts = {name: {"vm_failover_bmc": settings} for name, settings in bmcs.items()}
        (tmp_path / "bmcs.yml").write_text(json.dumps({"nodes": {"hosts": hosts}}))
        try:
            run("molecule/vm-failover/guests.yml", inventory, f"--inventory={tmp_path}/bmcs.yml").must_succeed()
            status, problems = health(inventory, tmp_path)
        finally:
            run("molecule/vm-failover/guests.yml", inventory).must_succeed()
    found = {one["machine"]: one["sentence"] for one in problems if one["code"].startswith("bmc_")}
    assert (status, set(found)) == (0, {"node3", "node4"}), problems
    assert "ssl_insecure" in found["node3"] and "fence_ipmitool" in found["node4"]
    assert password not in str(problems)
