# SPDX-License-Identifier: Apache-2.0
"""The HA manager restarts crashed VMs, and no others, through leader changes and outdated observations."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import service
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import leader, vms
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.agents import Agents
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.model import RaftStatus, ServerState

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import (
    ADA,
    BOOT_POWEROFF,
    MANAGER,
    POWEROFF,
    POWEROFF_HARD,
    RESUME,
    RUNNING,
    SHUTDOWN_POWEROFF,
)

site = simulated_site.site
CLAIM, START = ("poweroff-hard", 7, MANAGER), ("resume", 7, MANAGER)


def test_crashed_vm_is_powered_off_and_resumed_under_the_managers_account(site):
    site.poll()
    assert not site.cloud.has_account
    site.cloud.gone[7] = "failed"
    site.poll(2, interval=1)
    assert (site.cloud.commands, site.cloud.guests[7]) == ([CLAIM, START], (RUNNING, 0))
    site.poll()
    assert (site.cloud.commands, site.bmc_log) == ([CLAIM, START], [])


def test_report_mode_logs_a_vm_crash_without_restarting_the_vm(site, capsys):
    site.restart(policy=Policy())
    site.cloud.gone[7] = "failed"
    site.poll()
    assert (site.cloud.changes, capsys.readouterr().err.count("vm7 (7) is not restarted")) == ([], 1)


def test_stale_agent_report_never_powers_off_a_vm_that_has_just_started(site):
    site.cloud.power_off(7, POWEROFF_HARD, ADA)
    site.poll(2)
    site.stale["node0"] = site.report("node0")
    site.cloud.begin(7, RUNNING, 0, RESUME, ADA)
    site.poll()
    assert (site.cloud.commands, site.cloud.guests[7]) == ([], (RUNNING, 0))


def test_vm_that_a_user_restarts_during_the_crash_check_is_not_powered_off(site, monkeypatch):
    def query(_self, name):
        report = site.report(name)
        site.cloud.power_off(7, POWEROFF_HARD, ADA)
        site.cloud.begin(7, RUNNING, 0, RESUME, ADA)
        return report

    site.poll(2)
    monkeypatch.setattr(Agents, "query", query)
    site.cloud.gone[7] = "failed"
    site.poll(4)
    assert (site.cloud.commands, len(site.cloud.history(7))) == ([], 2)


@pytest.mark.parametrize("report", [None, Report(settled=False), Report(stopped=frozenset({7}))])
def test_crashed_vm_is_powered_off_only_after_a_fresh_agent_report(site, monkeypatch, report):
    monkeypatch.setattr(Agents, "query", lambda _self, _name: report)
    site.cloud.gone[7] = "failed"
    site.poll(4)
    assert site.cloud.commands == []


@pytest.mark.parametrize("noticed", [False, True])
def test_vm_shut_down_by_its_guest_stays_off_after_a_failover(site, noticed):
    site.poll(2)
    site.cloud.gone[7] = "stopped"
    if noticed:
        site.cloud.power_off(7)
    site.poll(3)
    assert site.cloud.commands == ([] if noticed else [("poweroff-hard", 7, 0)])
    site.restart()
    site.fail_node0()
    site.poll()
    assert site.cloud.guests[7] == (POWEROFF, 1)


@pytest.mark.parametrize("resumed", [False, True])
def test_vm_that_shut_down_before_its_node_failed_fails_over_only_if_it_was_resumed_meanwhile(site, resumed):
    site.poll(2)
    site.cloud.gone[7], site.cloud.rejecting = "stopped", {7}
    site.poll(1)
    site.cloud.rejecting = set()
    if resumed:
        site.cloud.begin(7, RUNNING, 0, RESUME, ADA)
    site.fail_node0()
    site.poll()
    assert (site.cloud.guests[7] == (RUNNING, 1)) is resumed


def test_new_leader_resumes_a_crashed_vm_that_its_predecessor_powered_off(site):
    site.cloud.gone[7] = "failed"
    site.until(lambda: site.cloud.commands)
    site.restart()
    site.poll(3)
    assert (site.cloud.commands, site.cloud.calls.count("user.allocate")) == ([CLAIM, START], 1)


@pytest.mark.parametrize("noticed", [False, True])
def test_new_leader_retries_a_failed_vm_resume(site, noticed):
    site.cloud.gone[7], site.cloud.resumes_to = "failed", POWEROFF
    if noticed:
        site.cloud.power_off(7)
    site.until(lambda: START in site.cloud.commands)
    site.cloud.resumes_to = RUNNING
    site.restart()
    site.poll(3)
    assert (site.cloud.commands.count(START), site.cloud.guests[7]) == (2, (RUNNING, 0))


def interrupt(site, state, user=MANAGER):
    """Begin an operation that never ends, and check that only a new term makes the manager repeat it."""
    site.cloud.has_account = True
    site.poll(2)
    site.cloud.power_off(7, POWEROFF_HARD, user)
    site.cloud.guests[7] = state, 0
    if state == BOOT_POWEROFF:
        site.cloud.begin(7, state, 0, RESUME, ADA)
    site.poll(5)
    site.config.leads.write_text("2")
    site.poll(10, interval=1)
    assert site.cloud.commands == []


@pytest.mark.parametrize(("state", "then"), [(BOOT_POWEROFF, []), (SHUTDOWN_POWEROFF, [START])])
def test_new_leader_retries_an_interrupted_vm_operation(site, state, then):
    interrupt(site, state)
    site.poll(4)
    assert (site.cloud.commands, site.cloud.guests[7]) == ([("retry", 7, 0), *then], (RUNNING, 0))


def test_interrupted_vm_start_that_fails_on_retry_is_retried_again_soon(site):
    interrupt(site, BOOT_POWEROFF)
    site.cloud.locked = 2
    site.poll(4)
    assert (site.cloud.commands, site.cloud.guests[7]) == ([("retry", 7, 0)] * 2, (RUNNING, 0))


def test_manager_does_not_retry_a_users_interrupted_operation(site):
    interrupt(site, BOOT_POWEROFF, ADA)
    site.poll()
    assert site.cloud.commands == []


def test_manager_recovers_once_it_reads_the_new_oneadmin_password(site, capsys):
    site.poll(2)
    site.cloud.sessions, site.cloud.gone[7] = {"oneadmin:new"}, "failed"
    site.poll(3)
    assert (site.cloud.commands, capsys.readouterr().err.count("Cannot query the zone")) == ([], 1)
    site.session = "oneadmin:new"
    site.poll(3)
    assert site.cloud.commands == [CLAIM, START]


def test_a_rejected_login_is_not_mistaken_for_a_deleted_vm(site):
    with pytest.raises(CallError):
        vms.read(Client(site.cloud.url, "oneadmin:old", 10), 7)


def test_manager_replaces_its_revoked_login_token(site):
    site.cloud.gone[7] = "failed"
    site.until(lambda: site.cloud.commands)
    site.cloud.sessions = {site.session}
    site.poll(5, interval=1)
    assert site.cloud.commands == [CLAIM, START]


def test_idle_manager_makes_few_api_calls(site):
    site.poll()
    site.cloud.calls.clear()
    site.poll(60, interval=1)
    calls = Counter(site.cloud.calls)
    assert calls["hostpool.info"] == calls["zone.info"] == 60 / service.IDLE_S
    assert (calls["vmpool.infoextended"], calls["vm.info"], site.cloud.changes) == (1, 0, [])
    assert calls.total() <= 16


def test_rejected_vm_start_is_reported_until_the_vm_runs(site):
    """oned rejects the start, as it does when the owner's quota is used up."""
    site.cloud.power_off(7)
    site.cloud.gone[7], site.cloud.rejecting = "failed", {7}
    site.poll(4)
    assert "vm7 (7) cannot be restarted: Not possible" in site.waits
    site.cloud.rejecting = set()
    site.poll(4)
    assert site.waits == ""


@pytest.mark.parametrize(("followers", "needed"), [({"fe2", "fe3"}, set()), ({"fe2"}, {"fe1", "fe2"})])
def test_front_ends_needed_for_quorum_are_identified(site, monkeypatch, followers, needed):
    def raft_status(client):
        follows = any(f"//{name}:" in client.endpoint for name in followers)
        return RaftStatus(0, ServerState.FOLLOWER if follows else ServerState.CANDIDATE, 1, 0, 0, 0, 0, 0)

    monkeypatch.setattr(Client, "raft_status", raft_status)
    config = replace(site.config, name="fe1", frontends={"fe2": "fe2", "fe3": "fe3"})
    assert leader.find_indispensable(config, Client(site.cloud.url, site.session, 1)) == needed


def test_vm_is_moved_off_a_node_that_shuts_down_without_waiting_for_the_driver(site, monkeypatch):
    """The node has stopped sshd, so the driver never completes the poweroff."""
    report, power_off = site.report, site.cloud.power_off

    def hang(number, *record):
        power_off(number, *record)
        site.cloud.guests[number] = SHUTDOWN_POWEROFF, 0

    monkeypatch.setattr(site, "report", lambda name: replace(report(name), shutting_down=name == "node0"))
    monkeypatch.setattr(site.manager._agents, "query", site.report)
    monkeypatch.setattr(site.cloud, "power_off", hang)
    site.poll()
    site.cloud.gone[7] = "failed"
    site.poll(4, interval=1)
    assert (site.cloud.guests[7], site.bmc_log) == ((RUNNING, 1), [])
