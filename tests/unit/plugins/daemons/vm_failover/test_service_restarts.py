# SPDX-License-Identifier: Apache-2.0
"""The HA manager restarts crashed VMs, and no others, through leader changes and outdated observations."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import account, service
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.leases import Leases
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import leader, vms
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.agents import Agents
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.model import RaftStatus, ServerState

from tests.support.doubles.oned import ApiDispatcher
from tests.support.ha_manager.model import world
from tests.support.ha_manager.model.cloud import (
    BOOT,
    BOOT_FAILURE,
    BOOT_POWEROFF,
    MANAGER,
    OFF,
    ONEADMIN,
    SHUTDOWN,
    USER,
)
from tests.support.ha_manager.model.faults import FOREVER

CLAIM, START, RETRY = ("poweroff-hard", 1, MANAGER), ("resume", 1, MANAGER), ("retry", 1, ONEADMIN)


def power_cycle(site):
    """Have the owner power the VM off and on, faster than the manager polls."""
    cloud, vm = site.cloud, site.vm
    cloud.poweroff(vm, USER)
    cloud.succeed(vm)
    cloud.resume(vm, USER)
    site.node.run(vm)
    cloud.succeed(vm)
    vm.want(stopped=False)


def test_crashed_vm_is_powered_off_and_resumed_under_the_managers_account(site):
    assert not site.api.has_account
    site.inject("crash")
    site.until(site.locate, 12)
    site.run(20)
    assert (site.commands, site.bmc_log) == ([CLAIM, START], [])
    ((name, _password, driver, groups),) = site.calls["user.allocate"]
    assert (name, driver, groups) == (account.NAME, "core", [0])


def test_report_mode_logs_a_vm_crash_without_restarting_the_vm(start):
    site = start("bmc", "report")
    site.inject("crash")
    site.idle(120)
    assert (site.changes, site.log.count("vm1 (1) is not restarted")) == ([], 1)


def test_stale_agent_report_never_powers_off_a_vm_that_has_just_started(site):
    power_cycle(site)
    site.stale["node1"] = {"running": frozenset(), "failed": frozenset({1})}
    site.run(20)
    assert (site.commands, site.locate()) == ([], "node1")


def test_vm_that_a_user_restarts_during_the_crash_check_is_not_powered_off(site):
    def race(query, *arguments):
        report = query(*arguments)
        power_cycle(site)
        return report

    site.wrap(Agents, "query", race)
    site.inject("crash")
    site.run(10)
    assert (site.commands, len(site.vm.history)) == ([], 2)


@pytest.mark.parametrize("report", [None, Report(settled=False), Report(stopped=frozenset({1}))])
def test_crashed_vm_is_powered_off_only_after_a_fresh_agent_report(site, monkeypatch, report):
    monkeypatch.setattr(Agents, "query", lambda _self, _name: report)
    site.inject("crash")
    site.run(10)
    assert site.commands == []


@pytest.mark.parametrize("noticed", [False, True])
def test_vm_shut_down_by_its_guest_stays_off_after_a_failover(site, noticed):
    site.inject("guest shutdown")
    if noticed:
        site.cloud.probe(site.node)
    site.run(10)
    assert site.commands == ([] if noticed else [("poweroff-hard", 1, ONEADMIN)])
    site.restart()
    site.inject("link")
    site.until(lambda: site.mark == "on")
    site.run(10)
    assert (site.vm.state, site.vm.last.node) == (OFF, 2)


@pytest.mark.parametrize("resumed", [False, True])
def test_vm_that_shut_down_before_its_node_failed_fails_over_only_if_it_was_resumed_meanwhile(site, resumed):
    site.rejecting = {1}
    site.inject("guest shutdown")
    site.run(4)
    site.rejecting = set()
    if resumed:
        power_cycle(site)
    site.inject("link")
    site.until(lambda: site.node.mark == "on")
    site.run(10)
    assert site.has_failed_over() is resumed


def test_new_leader_resumes_a_crashed_vm_that_its_predecessor_powered_off(site):
    site.inject("crash")
    site.until(lambda: site.commands)
    site.restart()
    assert site.commands == [CLAIM]
    site.until(site.locate)
    assert (site.commands, len(site.calls["user.allocate"])) == ([CLAIM, START], 1)


@pytest.mark.parametrize("noticed", [False, True])
def test_new_leader_retries_a_failed_vm_resume(site, noticed):
    site.inject("broken")
    site.inject("crash")
    if noticed:
        site.cloud.probe(site.node)
    site.until(lambda: START in site.commands and site.vm.state == OFF)
    site.vm.broken = 0
    site.restart()
    site.until(site.locate, 30)
    assert site.commands.count(START) == 2


def interrupt(site, state):
    """Let an operation lose its driver, and check that the manager does not hurry to repeat it in a new term."""
    site.until(lambda: site.vm.state == state)
    site.cloud.kill_drivers()
    site.commands.clear()
    site.run(20)
    site.leader.leads = "2"
    site.run(12)
    assert site.commands == []


@pytest.mark.parametrize(("state", "then"), [(BOOT_POWEROFF, []), (SHUTDOWN, [START])])
def test_new_leader_retries_an_interrupted_vm_operation(site, state, then):
    site.inject("broken", seconds=10)
    site.inject("crash")
    interrupt(site, state)
    site.until(lambda: site.commands, 8)
    site.until(site.locate)
    assert site.commands == [RETRY, *then]


def test_interrupted_vm_start_that_fails_on_retry_is_retried_again_soon(site):
    site.inject("broken")
    site.inject("link")
    interrupt(site, BOOT)
    site.until(lambda: site.vm.state == BOOT_FAILURE)
    site.vm.broken = 0
    site.until(site.locate, 30)
    assert site.commands == [RETRY] * 2


def test_manager_does_not_retry_a_users_interrupted_operation_while_the_node_works_on_it(site):
    site.inject("poweroff")
    site.until(lambda: site.vm.state == OFF)
    site.inject("resume")
    site.node.jobs[1] = FOREVER
    interrupt(site, BOOT_POWEROFF)
    site.run(30)
    assert site.commands == []


def test_manager_recovers_once_it_reads_the_new_oneadmin_password(site, monkeypatch):
    site.api.sessions = {"oneadmin:new": FOREVER}
    site.inject("crash")
    site.run(10)
    assert (site.commands, site.log.count("Cannot query the zone")) == ([], 1)
    monkeypatch.setattr(world, "SESSION", "oneadmin:new")
    site.until(site.locate)
    assert site.commands == [CLAIM, START]


def test_a_rejected_login_is_not_mistaken_for_a_deleted_vm():
    with ApiDispatcher() as oned, pytest.raises(CallError):
        vms.read(Client(oned.url, "oneadmin:old", 10), 1)


def test_manager_replaces_its_revoked_login_token(site):
    site.inject("crash")
    site.until(lambda: site.commands)
    site.inject("tokens")
    site.until(lambda: site.commands == [CLAIM, START], 10)


def test_idle_manager_makes_few_api_calls(start, monkeypatch):
    monkeypatch.setattr(Leases, "run", lambda _self: None)
    site = start("bmc")
    site.idle(service.BUSY_S)
    site.run(4)
    site.calls.clear()
    site.run(60)
    calls = Counter({name: len(calls) for name, calls in site.calls.items()})
    assert calls["hostpool.info"] == calls["zone.info"] == 60 / service.IDLE_S
    assert (calls["vmpool.infoextended"], calls["vm.info"], site.changes) == (1, 0, [])
    assert calls.total() <= 16


def test_rejected_vm_start_is_reported_until_the_vm_runs(site):
    """oned rejects the start, as it does when the owner's quota is used up."""
    site.rejecting = {1}
    site.inject("crash")
    site.cloud.probe(site.node)
    site.until(lambda: "vm1 (1) cannot be restarted: Not possible" in site.waits)
    site.rejecting = set()
    site.until(site.locate)
    assert site.waits == ""


@pytest.mark.parametrize(("followers", "needed"), [({"fe2", "fe3"}, set()), ({"fe2"}, {"fe1", "fe2"})])
def test_front_ends_needed_for_quorum_are_identified(config, monkeypatch, followers, needed):
    def raft_status(client):
        follows = any(f"//{name}:" in client.endpoint for name in followers)
        return RaftStatus(0, ServerState.FOLLOWER if follows else ServerState.CANDIDATE, 1, 0, 0, 0, 0, 0)

    monkeypatch.setattr(Client, "raft_status", raft_status)
    config = replace(config, name="fe1", frontends={"fe2": "fe2", "fe3": "fe3"})
    assert leader.find_indispensable(config, Client(config.endpoint, world.SESSION, 1)) == needed


def test_vm_is_moved_off_a_node_that_shuts_down_without_waiting_for_the_driver(site):
    """The node has stopped sshd, so the driver never completes the poweroff."""
    site.node.reboots_at = FOREVER
    site.inject("sshd")
    site.until(site.has_failed_over, 20)
    assert (site.commands[:2], site.bmc_log) == ([CLAIM, ("succeed", 1, MANAGER)], [])
