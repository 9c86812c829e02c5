# SPDX-License-Identifier: Apache-2.0
"""A VM's desired state (running or stopped) survives the operations that erase it from the VM's history."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import DESIRED_ATTRIBUTE, should_run

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import BACKUP, MANAGER, POWEROFF, RUNNING, SHUTDOWN_POWEROFF
from tests.support.ha_manager.states import (
    MIGRATE,
    MONITOR,
    POWEROFF_HARD,
    RESUME,
    USER,
    cloud,
    off,
    record,
    report,
    why_down,
)

site = simulated_site.site
BACKED_UP, COPY, FAILED_START = record(BACKUP, USER), record(POWEROFF_HARD), record(RESUME, USER)


def noted(note, *history):
    numbered = (replace(one, seq=seq) for seq, one in enumerate(history))
    return off(1, *numbered, user_template={DESIRED_ATTRIBUTE: note})


@pytest.mark.parametrize(
    ("note", "history", "due"),
    [
        ("running 0", (BACKED_UP, COPY), True),
        ("running 0", (BACKED_UP, BACKED_UP, COPY, FAILED_START), True),
        ("running 0", (BACKED_UP, COPY, BACKED_UP, record(RESUME)), True),
        ("", (BACKED_UP, COPY), False),
        ("running x", (BACKED_UP, COPY), False),
        # The VM has run since its desired state was stored, and was then stopped.
        ("running 0", (BACKED_UP, COPY, record(POWEROFF_HARD, USER)), False),
        ("running 0", (BACKED_UP, COPY, BACKED_UP, COPY), False),
        ("running 0", (BACKED_UP, COPY, record(MONITOR)), False),
    ],
)
def test_stored_desired_state_of_a_vm_is_ignored_once_the_vm_has_run_again(note, history, due):
    guest = noted(note, *history)
    assert should_run(guest, cloud(guest)) == due


def test_vm_whose_restart_waits_for_its_backup_is_reported_as_down():
    assert "such as a backup" in why_down(cloud(replace(noted("running 0", BACKED_UP, COPY), vm_state=3, state=70)))


def test_new_leader_restarts_a_crashed_vm_that_was_backed_up_meanwhile(site):
    site.mounted, site.cloud.gone[7] = {"node0": None, "node1": None}, "failed"
    site.poll(3)
    site.cloud.back_up(7)
    site.restart()
    site.mounted = {}
    site.poll(4)
    assert site.cloud.commands == [("poweroff-hard", 7, MANAGER), ("resume", 7, MANAGER)]
    assert (site.cloud.guests[7], site.cloud.templates) == ((RUNNING, 0), {7: {DESIRED_ATTRIBUTE: ""}})


def fail_stop(site, operation="CANCEL"):
    site.cloud.templates.setdefault(7, {})["ERROR"] = f"Mon Jan  5 10:00:00 2026: {operation}: ssh: No route to host"


@pytest.mark.parametrize(("operation", "new_leader"), [("CANCEL", True), ("SHUTDOWN", False), ("SAVE", False)])
def test_vm_whose_stop_failed_on_a_dead_node_is_moved_and_stays_off(site, monkeypatch, operation, new_leader):
    power_off = site.cloud.power_off

    def hang(number, *entry):
        assert not (site.config.fenced_nodes / "node0").exists()
        power_off(number, *entry)
        site.cloud.guests[number] = SHUTDOWN_POWEROFF, 0

    monkeypatch.setattr(site.cloud, "power_off", hang)
    site.poll(1)
    site.fail_node0()
    fail_stop(site, operation)
    site.poll(1)
    if new_leader:
        site.restart()
    site.until(lambda: site.bmc_log[-1:] == ["on"])
    assert site.cloud.commands == [("poweroff-hard", 7, 0), ("success", 7, 0), ("migrate", 7, 0)]
    assert site.cloud.guests[7] == (POWEROFF, 1)


@pytest.mark.parametrize("dead_for", [0, 1])
def test_vm_that_kept_running_after_a_failed_stop_still_fails_over_later(site, dead_for):
    site.poll(1)
    site.fail_node0()
    fail_stop(site, "SHUTDOWN")
    site.poll(dead_for)
    site.reconnect()
    site.poll(7)
    site.fail_node0()
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))


def test_failed_poweroff_by_the_ha_manager_is_not_mistaken_for_a_stop_by_the_user(site, monkeypatch):
    monkeypatch.setattr(site.cloud, "power_off", lambda *_arguments: fail_stop(site))
    site.cloud.gone[7] = "failed"
    site.poll(2)
    assert site.cloud.commands[0] == ("poweroff-hard", 7, MANAGER)
    site.fail_node0()
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1))


@pytest.mark.parametrize(("stopped", "due"), [([], True), ([1], False)])
def test_vm_still_fails_over_if_its_new_node_is_fenced_before_the_start(stopped, due):
    guest = off(1, record(MIGRATE, cloud().account, node=2), record(MONITOR))
    assert should_run(guest, replace(cloud(guest, node1=report(stopped=stopped)), marks={"node1": "off"})) == due
