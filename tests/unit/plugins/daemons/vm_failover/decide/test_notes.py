# SPDX-License-Identifier: Apache-2.0
"""A VM's desired state (running or stopped) survives the operations that erase it from the VM's history."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import DESIRED_ATTRIBUTE, should_run

from tests.support.ha_manager.model.cloud import MANAGER, OFF, ONEADMIN
from tests.support.ha_manager.states import (
    BACKUP,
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
    site.inject("nas")
    site.inject("crash")
    site.until(lambda: site.vm.state == OFF)
    site.run(4)
    site.inject("backup")
    site.restart()
    site.repair()
    site.until(lambda: site.locate() and site.vm.template[DESIRED_ATTRIBUTE] == "", 40)
    assert site.commands == [("poweroff-hard", 1, MANAGER), ("resume", 1, MANAGER)]


def fail_stop(site, operation):
    """Have the owner's stop fail so fast that the manager sees only the error."""
    site.inject("poweroff")
    site.cloud.fail(site.vm)
    site.vm.template["ERROR"] = f"Mon Jan  5 10:00:00 2026: {operation}: ssh: No route to host"


@pytest.mark.parametrize(("operation", "new_leader"), [("CANCEL", True), ("SHUTDOWN", False), ("SAVE", False)])
def test_vm_whose_stop_failed_on_a_dead_node_is_moved_and_stays_off(site, operation, new_leader):
    def power_off(function, *arguments):
        assert not (site.config.fenced_nodes / "node1").exists()
        return function(*arguments)

    site.inject("power")
    fail_stop(site, operation)
    site.wrap(site.cloud, "poweroff", power_off)
    site.run(6)
    if new_leader:
        site.restart()
    site.until(lambda: site.bmc_log[-1:] == ["on"] and site.vm.state == OFF)
    assert site.commands == [(command, 1, ONEADMIN) for command in ("poweroff-hard", "succeed", "migrate")]
    assert site.vm.last.node == 2


@pytest.mark.parametrize("dead_for", [0, 6])
def test_vm_that_kept_running_after_a_failed_stop_still_fails_over_later(site, dead_for):
    site.inject("link", seconds=dead_for)
    fail_stop(site, "SHUTDOWN")
    site.idle(80)
    site.inject("link")
    site.until(site.has_failed_over)


def test_stop_on_a_dead_node_is_remembered_if_it_fails_with_the_leader(start):
    site = start()
    site.inject("power")
    site.run(6)
    site.inject("poweroff")
    site.vm.due = None
    site.run(4)
    site.cloud.fail(site.vm)
    site.restart()
    site.repair()
    site.until(lambda: site.vm.state == OFF)
    site.run(20)
    assert site.vm.boots == 0


def test_stop_on_a_working_node_leaves_no_note(site):
    site.inject("poweroff")
    site.until(lambda: site.vm.state == OFF)
    assert "vm.update" not in site.changes


def test_failed_poweroff_by_the_ha_manager_is_not_mistaken_for_a_stop_by_the_user(site):
    def fail_at_once(power_off, vm, *arguments):
        return power_off(vm, *arguments) and site.cloud.fail(vm)

    site.wrap(site.cloud, "poweroff", fail_at_once)
    site.inject("crash")
    site.until(lambda: site.commands)
    assert site.commands[0] == ("poweroff-hard", 1, MANAGER)
    site.inject("link")
    site.until(site.has_failed_over)


@pytest.mark.parametrize(("stopped", "due"), [([], True), ([1], False)])
def test_vm_still_fails_over_if_its_new_node_is_fenced_before_the_start(stopped, due):
    guest = off(1, record(MIGRATE, cloud().account, node=2), record(MONITOR))
    assert should_run(guest, replace(cloud(guest, node1=report(stopped=stopped)), marks={"node1": "off"})) == due
