# SPDX-License-Identifier: Apache-2.0
"""A slow BMC, SSH or Ceph call delays no other work, and its late result harms no node."""

from __future__ import annotations

import signal
import subprocess
import threading
from concurrent.futures import Future
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import commands
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import node_steps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.power_fencing import power_off, switch
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.vm_steps import VmSteps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment, env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import witnesses, writers
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.monitor import Monitor
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.service import HaManager
from ansible_collections.nebula.ha.plugins.module_utils._fencing import bmc

from tests.support.ha_manager.model.cloud import RUNNING, UNKNOWN
from tests.support.ha_manager.model.faults import FOREVER
from tests.support.ha_manager.model.frontend import Frontend, Shell
from tests.support.pace import TIMEOUT_S, wait_until

POWER_OFF, CHECK = (node_steps, "power_off"), (writers, "find_unexplained")
FIND_ADDRESSES, BLOCKLIST = (node_steps.NodeSteps, "_find_addresses"), (Ceph, "add_to_blocklist")


@pytest.fixture
def site(start):
    return start("bmc", "ceph")


def hang(site, function):
    """Cut node1 off, and run until a call of a function hangs."""
    calls = site.watch(*function, hangs=True)
    site.inject("link")
    site.until(lambda: calls)
    return calls


def test_dead_bmc_delays_the_blocklisting_by_three_seconds(site):
    blocklisting, off = site.watch(*BLOCKLIST), hang(site, POWER_OFF)
    site.until(site.has_failed_over)
    assert (site.node.blocklisted, len(off)) == (True, 1)
    assert 3 <= blocklisting.times[0] - off.times[0] < 5


def test_dead_bmc_delays_the_watchdog_by_three_seconds(start):
    site = start("bmc", "watchdog")
    revoking, off = site.watch(Frontend, "revoke_lease"), hang(site, POWER_OFF)
    site.until(site.has_failed_over)
    assert 3 <= revoking.times[0] - off.times[0] < 5
    assert site.mark == "off", "the power-off holds up only the release"
    off.hangs = False
    site.until(lambda: site.bmc_log)
    assert (site.bmc_log, site.mark) == (["on"], "on")


def test_slow_bmc_still_powers_a_blocklisted_node_off_and_on(site):
    off = hang(site, POWER_OFF)
    site.until(site.has_failed_over)
    off.hangs = False
    site.until(lambda: "on" in site.bmc_log, 20)
    assert (site.bmc_log, site.mark, site.cloud.blocklist) == (["off", "status", "on"], "on", set())


def test_bmc_that_has_failed_is_not_tried_again_on_a_blocklisted_node(site):
    site.inject("bmc")
    site.inject("link")
    site.until(site.has_failed_over)
    site.idle(60)
    assert (site.bmc_log, site.node.mark, "BMC" in site.waits) == (["off", "status"], "shut-out", False)


def test_returned_node_is_not_powered_off_and_is_released_only_after_the_command_has_ended(site):
    off = hang(site, POWER_OFF)
    site.until(site.has_failed_over)
    site.repair()
    site.run(16)
    off.hangs = False
    site.run(8)
    assert (site.node.mark, site.node.blocklisted) == ("shut-out", True)
    site.until(lambda: not site.mark)
    assert (site.bmc_log, site.cloud.blocklist, site.waits) == ([], set(), "")


def test_former_leader_sends_no_power_off_even_before_its_next_poll(site):
    off = hang(site, POWER_OFF)
    polls = site.watch(HaManager, "poll", hangs=True)
    site.run(2)
    site.leader.leads, off.hangs = None, False
    site.run(2)
    polls.hangs = False
    site.run(4)
    assert (site.bmc_log, site.node.mark) == ([], "")


@pytest.mark.parametrize("confirmed", [True, False])
def test_new_leader_repeats_the_power_off_of_a_blocklisted_node_if_it_is_confirmed(site, confirmed):
    off = hang(site, POWER_OFF)
    site.until(site.has_failed_over)
    for witness in () if confirmed else site.frontends:
        witness.faults["sshd"] = FOREVER
    site.restart()
    off.hangs = False
    site.run(24)
    assert site.bmc_log == (["off", "status", "on"] if confirmed else [])


def test_former_leader_does_not_continue_a_release(start):
    def fail_afterwards(destroy, *arguments):
        destroyed = destroy(*arguments)
        site.leader.leads = "3"
        site.inject("link")
        return destroyed

    site = start("ceph")
    site.wrap(Shell, "destroy_vms", fail_afterwards)
    site.inject("link", seconds=30)
    site.until(lambda: not site.node.domains)
    site.run(12)
    assert (site.node.mark, "Ceph admits" in site.log) == ("shut-out", False)


def test_hanging_blocklisting_delays_no_failover_by_bmc_and_is_undone_after_it_has_ended(site):
    off, blocklisting = site.watch(*POWER_OFF, hangs=True), hang(site, BLOCKLIST)
    assert site.node.mark == "shuts-out"
    off.hangs = False
    site.until(site.has_failed_over, 20)
    assert site.node.mark == "off"
    blocklisting.hangs = False
    site.until(lambda: site.mark == "on", 20)
    assert ("Ceph blocklists" in site.log, site.cloud.blocklist) == (True, set())


def test_node_with_a_slow_bmc_is_powered_on_even_if_its_own_ceph_has_no_quorum(start):
    site = start("bmc", "ceph", own_ceph=True)
    site.leader.faults["storage"] = FOREVER
    off = hang(site, POWER_OFF)
    site.until(lambda: "cannot be blocklisted" in site.waits)
    off.hangs = False
    site.until(lambda: site.bmc_log == ["off", "status", "on"])


@pytest.mark.parametrize("change", ["returned", "paused"])
def test_blocklisting_that_is_still_being_prepared_is_cancelled(start, change):
    site = start("ceph")
    preparing = hang(site, FIND_ADDRESSES)
    if change == "returned":
        site.repair()
    else:
        site.inject("pause")
    site.run(8)
    preparing.hangs = False
    site.run(10)
    assert (site.mark, "Ceph blocklists" in site.log) == ("", False)


def test_node_that_fails_again_during_its_release_is_fenced_without_the_boot_timeout(start):
    site = start("ceph")
    unblocking = site.watch(Ceph, "remove_from_blocklist", hangs=True)
    site.inject("link", seconds=30)
    site.until(lambda: unblocking)
    site.inject("link")
    site.run(6)
    unblocking.hangs = False
    site.until(lambda: not site.cloud.blocklist, 4)
    site.until(lambda: site.node.mark == "shut-out" and site.node.blocklisted, 30)


def test_blocklisting_does_not_overwrite_an_operators_confirmation(start):
    site = start("ceph")
    site.watch(*CHECK, hangs=True)
    blocklisting = hang(site, BLOCKLIST)
    site.inject("power")
    assert site.operate(commands.is_off, "node1") == 0
    blocklisting.hangs = False
    site.run(4)
    assert site.node.mark == "off"


@pytest.mark.parametrize(
    "function",
    [POWER_OFF, (node_steps, "switch"), (Shell, "disconnect"), (witnesses, "ask"), FIND_ADDRESSES],
    ids=lambda function: function[1],
)
def test_crashed_vm_restarts_while_a_call_for_another_node_hangs(site, function):
    site.watch(*POWER_OFF, hangs=function == FIND_ADDRESSES)
    calls = hang(site, function)
    site.inject("crash", vm=3)
    site.until(lambda: site.locate(3), 20)
    assert len(calls) == 1


def test_vm_moves_only_after_the_check_of_its_disks(site):
    checks = hang(site, CHECK)
    site.run(20)
    assert (site.vm.state, site.node.mark, len(checks)) == (UNKNOWN, "off", 1)
    checks.hangs = False
    site.until(site.has_failed_over, 12)


def test_disks_are_checked_while_opennebula_probes_the_fenced_node(site, monkeypatch):
    monkeypatch.setattr(site.cloud, "probe", lambda _host: None)
    hang(site, CHECK)
    assert (site.vm.state, len(site.calls["host.status"]) >= 2) == (RUNNING, True)


def test_moves_off_a_fenced_node_are_sent_together_in_the_order_of_priority(start):
    site = start("bmc")
    site.cloud.vms[3].template["NEBULA_HA_PRIORITY"] = "5"
    site.gather(2, 3)
    sent = site.watch(VmSteps, "_send")
    site.inject("link")
    site.until(lambda: sent)
    assert [guest.id for _steps, _step, guest in sent] == [3]
    sent.hangs = True
    site.until(lambda: len(sent) == 3)
    assert sorted(guest.id for _steps, _step, guest in sent) == [1, 2, 3]


def test_ping_of_a_node_that_is_down_is_not_waited_for_and_its_late_answer_counts(config, monkeypatch):
    late, monitor = Future(), Monitor(config, None)
    monkeypatch.setattr(env(), "ping", lambda addresses: frozenset(addresses) - {"node0"})
    monkeypatch.setattr(env(), "spawn", lambda _call, wake: late)
    for _poll in range(3):
        assert set(monitor.observe().unresponsive) == {"node0"}
    late.set_result(frozenset({"node0"}))
    assert not monitor.observe().unresponsive


def test_background_call_of_a_real_host_wakes_the_loop_when_it_ends():
    host, released = Environment(), threading.Event()
    call = host.spawn(lambda: released.wait(TIMEOUT_S))
    assert not host.finished.is_set()
    released.set()
    assert (host.finished.wait(TIMEOUT_S), call.result()) == (True, True)


@pytest.mark.parametrize(
    ("off", "status", "error"),
    [(0, bmc.IS_OFF, ""), (1, bmc.IS_OFF, ""), (0, 0, "the power is still on"), (1, 1, "no route to the BMC")],
)
def test_only_the_fence_agents_status_proves_a_power_off(tmp_path, off, status, error):
    agent = tmp_path / "agent"
    agent.write_text(f"#!/bin/sh\necho no route to the BMC >&2\ngrep -qx action=off && exit {off}\nexit {status}\n")
    agent.chmod(0o755)
    assert power_off(Environment().bmc({"agent": str(agent)}, lambda: True)).removeprefix(f"{agent}: ") == error


def test_ssh_reports_a_commands_failure_and_closes_the_master_connection(tmp_path, monkeypatch):
    (tmp_path / "ssh").write_text(f'#!/bin/sh\necho "$*" >{tmp_path}/sent\ncase "$*" in *false) exit 1 ;; esac\n')
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert [ssh.succeeds("node0", command) for command in ("true", "false")] == [True, False]
    ssh.disconnect("node0")
    assert all(part in (tmp_path / "sent").read_text() for part in ("-O exit", " node0\n"))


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

    assert end in switch(Environment().bmc({"agent": str(agent)}, wanted), "on")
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
