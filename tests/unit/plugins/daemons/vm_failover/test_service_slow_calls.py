# SPDX-License-Identifier: Apache-2.0
"""A slow BMC, SSH or Ceph call delays no other work, and its late result harms no node."""

from __future__ import annotations

import signal
import subprocess
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import hosts
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.leases import Leases
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.power_fencing import power_on
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.vm_steps import VmSteps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph, CephError
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Lease
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import observer
from ansible_collections.nebula.ha.plugins.module_utils._fencing import bmc

from tests.support.doubles.pools import INIT
from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import RUNNING, UNKNOWN
from tests.support.pace import TIMEOUT_S, wait_until
from tests.unit.plugins.daemons.vm_failover import test_ceph
from tests.unit.plugins.daemons.vm_failover.test_ceph import NODE0, fail_node0

site, ceph_hosts = simulated_site.site, test_ceph.ceph_hosts


def mark(site):
    return site.cloud.marks.get(0, "").partition(" ")[0]


def hang(site, *functions):
    """Fail node0, which has a BMC and Ceph, and poll until the first call of the functions hangs."""
    site.slow = set(functions)
    fail_node0(site, bmc=True)
    site.until(lambda: site.hanging)


def test_dead_bmc_delays_the_blocklisting_by_three_seconds(site, ceph_hosts):
    hang(site, "power_off")
    site.poll(2, 1.0)
    assert not ceph_hosts.blocklist
    site.poll(3, 1.0)
    assert (ceph_hosts.blocklist, site.cloud.guests[7], len(site.hanging)) == (NODE0, (RUNNING, 1), 1)


def test_dead_bmc_delays_the_watchdog_by_three_seconds(site, monkeypatch):
    leases = {"node0": Lease("a", 10)}
    monkeypatch.setattr(Leases, "current", lambda _self: leases)
    monkeypatch.setattr(Leases, "request", lambda _self, name, revoke: leases.update({name: Lease("a", 10, revoke)}))
    site.slow = {"power_off"}
    site.fail_node0()
    site.until(lambda: site.hanging)
    site.poll(3, 1.0)
    assert leases["node0"].revoked
    leases["node0"] = Lease("a", 10, revoked=True, expired=True)
    site.poll(5)
    assert (site.cloud.guests[7], mark(site)) == ((RUNNING, 1), "off"), "the power-off holds up only the release"
    site.finish("power_off")
    site.until(lambda: mark(site) == "on")
    assert site.bmc_log == ["on"]


def test_slow_bmc_still_powers_a_blocklisted_node_off_and_on(site, ceph_hosts):
    hang(site, "power_off")
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))
    site.finish("power_off")
    site.poll(2)
    assert (site.bmc_log, mark(site), ceph_hosts.blocklist) == (["off", "status", "on"], "on", set())


def test_bmc_that_has_failed_is_not_tried_again_on_a_blocklisted_node(site, ceph_hosts):
    (site.directory / "bmc.broken").touch()
    fail_node0(site, bmc=True)
    site.poll()
    assert (site.bmc_log, mark(site), "BMC" in site.waits) == (["off", "status"], "shut-out", False)


def test_returned_node_is_not_powered_off_and_is_released_only_after_the_command_has_ended(site, ceph_hosts):
    hang(site, "power_off")
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))
    site.reconnect()
    site.poll(3)
    site.finish("power_off")
    site.poll(5, 1.0)
    assert (mark(site), ceph_hosts.blocklist) == ("shut-out", NODE0)
    site.until(lambda: not mark(site))
    assert (site.bmc_log, ceph_hosts.blocklist, site.waits) == ([], set(), "")


def test_former_leader_sends_no_power_off_even_before_its_next_poll(site, ceph_hosts):
    hang(site, "power_off")
    site.config.leads.unlink()
    site.finish("power_off")
    site.poll(2)
    assert (site.bmc_log, site.cloud.marks) == ([], {})


@pytest.mark.parametrize("confirmed", [True, False])
def test_new_leader_repeats_the_power_off_of_a_blocklisted_node_if_it_is_confirmed(site, ceph_hosts, confirmed):
    hang(site, "power_off")
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))
    site.ssh.confirms = confirmed
    site.slow.clear()
    site.restart()
    site.poll(4)
    assert site.bmc_log == (["off", "status", "on"] if confirmed else [])


def test_former_leader_does_not_continue_a_release(site, ceph_hosts):
    fail_node0(site)
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))
    site.slow = {"destroy_vms"}
    site.reconnect()
    site.until(lambda: site.hanging)
    site.config.leads.write_text("3")
    site.finish("destroy_vms")
    site.fail_node0()
    site.poll(2)
    assert (mark(site), ceph_hosts.blocklist) == ("shut-out", NODE0)


def test_hanging_blocklisting_delays_no_failover_by_bmc_and_is_undone_after_it_has_ended(site, ceph_hosts):
    hang(site, "power_off", "add_to_blocklist")
    site.until(lambda: mark(site) == "shuts-out")
    site.finish("power_off")
    site.poll(4)
    assert (site.cloud.guests[7], mark(site)) == ((RUNNING, 1), "off")
    site.finish("add_to_blocklist")
    site.poll(2)
    assert (mark(site), ceph_hosts.blocklist) == ("on", set())


def test_node_with_a_slow_bmc_is_powered_on_even_if_its_own_ceph_has_no_quorum(site, ceph_hosts, monkeypatch):
    def time_out(*_arguments, **_options):
        raise CephError("timed out")

    monkeypatch.setattr(Ceph, "_run", time_out)
    site.restart(own_ceph=True)
    hang(site, "power_off")
    site.until(lambda: "cannot be blocklisted" in site.waits)
    site.finish("power_off")
    site.poll(5)
    assert site.bmc_log == ["off", "status", "on"]


@pytest.mark.parametrize("change", ["returned", "paused"])
def test_blocklisting_that_is_still_being_prepared_is_cancelled(site, ceph_hosts, monkeypatch, change):
    site.slow = {"_find_addresses"}
    fail_node0(site)
    site.until(lambda: site.hanging)
    if change == "returned":
        site.reconnect()
    else:
        monkeypatch.setattr(observer, "read_pause", lambda _oned: "manual")
    site.poll(1)
    site.finish("_find_addresses")
    site.poll(3)
    assert (site.cloud.marks, ceph_hosts.blocklist) == ({}, set())


def test_node_that_fails_again_during_its_release_is_fenced_without_the_boot_timeout(site, ceph_hosts):
    fail_node0(site)
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))
    site.slow = {"destroy_vms"}
    site.reconnect()
    site.until(lambda: site.hanging)
    site.fail_node0()
    site.poll(1, 4.0)
    site.finish("destroy_vms")
    site.poll(1, 1.0)
    assert not ceph_hosts.blocklist
    site.poll(4)
    assert (mark(site), ceph_hosts.blocklist) == ("shut-out", NODE0)


def test_blocklisting_does_not_overwrite_an_operators_confirmation(site, ceph_hosts):
    site.slow = {"add_to_blocklist", "check"}
    fail_node0(site)
    site.until(lambda: site.hanging)
    pool = hosts.HostPool.read(site.manager._oned)
    hosts.mark_off(site.manager._oned, pool.nodes[0], pool)
    site.finish("add_to_blocklist")
    site.poll(1)
    assert mark(site) == "off"


@pytest.mark.parametrize("function", ["power_off", "power_on", "disconnect", "ask", "_find_addresses"])
def test_crashed_vm_restarts_while_a_call_for_another_node_hangs(site, ceph_hosts, function):
    hang(site, function, *(["power_off"] if function == "_find_addresses" else []))
    site.cloud.gone[8] = "failed"
    site.until(lambda: 8 not in site.cloud.gone)
    assert [name for name, _call, _future in site.hanging].count(function) == 1


def test_vm_moves_only_after_the_check_of_its_disks(site, ceph_hosts):
    hang(site, "check")
    site.poll(3)
    assert (site.cloud.guests[7], mark(site), len(site.hanging)) == ((UNKNOWN, 0), "off", 1)
    site.finish("check")
    site.poll(1)
    assert site.cloud.guests[7] == (RUNNING, 1)


def test_disks_are_checked_while_opennebula_probes_the_fenced_node(site, ceph_hosts, monkeypatch):
    def begin_probe(number, _status):
        site.cloud.nodes[number].probes = [INIT]
        return number

    monkeypatch.setattr(site.cloud, "_host_status", begin_probe)
    hang(site, "check")
    assert (site.cloud.guests[7], site.cloud.calls.count("host.status") >= 2) == ((RUNNING, 0), True)


def test_moves_off_a_fenced_node_are_sent_together_in_the_order_of_priority(site, monkeypatch):
    site.cloud.guests = dict.fromkeys((1, 2, 3, 4), (RUNNING, 0))
    site.cloud.templates = {4: {"NEBULA_HA_PRIORITY": "5"}}
    site.fail_node0()
    site.until(lambda: site.cloud.guests[1] == (UNKNOWN, 0))
    site.poll(1)
    assert [vm for vm, (_state, node) in site.cloud.guests.items() if node] == [4]
    sent, together = [], threading.Barrier(3, timeout=TIMEOUT_S)

    def send(_self, _step, guest):
        sent.append(guest.id)
        together.wait()

    monkeypatch.setattr(VmSteps, "_send", send)
    monkeypatch.setattr(site, "spawn", Environment().spawn)
    site.poll(1)
    assert sorted(sent) == [1, 2, 3]


def test_ping_of_a_node_that_is_down_is_not_waited_for_and_its_late_answer_counts(site):
    site.fail_node0()
    site.poll(1)
    site.slow = {"ping"}
    assert set(site.manager._monitor.observe().unresponsive) == {"node0"}
    site.reconnect()
    assert set(site.manager._monitor.observe().unresponsive) == {"node0"}
    site.finish("ping")
    assert not site.manager._monitor.observe().unresponsive


@pytest.mark.parametrize("end", ["was cancelled", "timed out"])
def test_fence_agent_is_killed_with_its_children(tmp_path, monkeypatch, end):
    agent, child = tmp_path / "agent", tmp_path / "child"
    agent.write_text(f"#!/bin/sh\nsleep 600 &\necho $! >{child}.new\nmv {child}.new {child}\nwait\n")
    agent.chmod(0o755)
    clock = SimpleNamespace(monotonic=lambda: 0.0)
    monkeypatch.setattr(bmc, "time", clock)

    def wanted():
        """End the call once the child runs. The clock jumps only here, which is after the deadline was set."""
        if not child.exists():
            return True
        clock.monotonic = lambda: bmc.TIMEOUT_S
        return end == "timed out"

    assert end in power_on(Environment().bmc({"agent": str(agent)}, wanted))
    status = Path(f"/proc/{child.read_text().strip()}/cmdline")
    wait_until("the child has ended", lambda: not status.exists() or not status.read_bytes())


def test_stale_vms_are_killed_and_destroyed_together_and_no_other_process_is(tmp_path, monkeypatch):
    """Each `virsh destroy` returns only after all three have begun. The PID file of VM 3 names the process of VM 34."""
    (tmp_path / "virsh").write_text(
        f"""cd {tmp_path}
        test $1 = list && {{ ls | sed -n 's/.pid$//p'; exit; }}
        touch $2.begun
        until test -e one-1.begun -a -e one-2.begun -a -e one-3.begun; do sleep 0.1; done
        rm $2.pid
        """
    )
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", 'eval "$1"'))
    monkeypatch.setattr(ssh, "VIRSH", f"timeout {TIMEOUT_S} sh {tmp_path}/virsh")
    monkeypatch.setattr(ssh, "PID_DIRECTORY", str(tmp_path))
    monkeypatch.setattr(ssh.run, "__defaults__", (TIMEOUT_S,))
    vms = {
        number: subprocess.Popen([f"guest=one-{number},debug-threads=on", "600"], executable="sleep")
        for number in (1, 2, 34)
    }
    try:
        for number, owner in {1: 1, 2: 2, 3: 34, 34: 34}.items():
            (tmp_path / f"one-{number}.pid").write_text(str(vms[owner].pid))
        assert ssh.destroy_vms("node0", [34])
        assert [vms[number].wait(TIMEOUT_S) for number in (1, 2)] == [-signal.SIGKILL] * 2
        assert vms[34].poll() is None
    finally:
        for process in vms.values():
            process.kill()
            process.wait()
