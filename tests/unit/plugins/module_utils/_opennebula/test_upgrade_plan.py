# SPDX-License-Identifier: Apache-2.0
"""The decision to refuse, start, undo or finish an upgrade."""

from dataclasses import replace
from itertools import combinations, product

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import parse
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.upgrade_plan import Host, plan_upgrade
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.upgrade_record import Record

NAMES = ("fe1", "fe2", "fe3")
OLD = Host(parse("7.4.0"), applied=70, database_mb=100, free_mb=812)
NEW = replace(OLD, release=parse("9.2.0"))
BEGUN = replace(OLD, record=Record("begun", "7.4.0", "9.2"))
MIGRATED, OPENING, OPEN = (
    replace(NEW, record=Record(phase, "7.4.0", "9.2", stopped=True, applied=70))
    for phase in ("begun", "opening", "open")
)


def plan(*frontends, version="9.2", machine="", **others):
    hosts = {name: host for name, host in zip(NAMES, frontends, strict=True) if host}
    return plan_upgrade({**hosts, **others}, NAMES, version, machine)


@pytest.mark.parametrize("version", ["9.2", "9.2.1"])
def test_later_series_starts_an_upgrade(version):
    found = plan(OLD, OLD, OLD, version=version, machine="pc", node=Host(OLD.release))
    assert (found.action, found.source, found.target, found.machine) == ("start", "7.4.0", "9.2", "")


@pytest.mark.parametrize("version", ["", "7.4", "7.4.1"])
def test_own_series_leaves_nothing_to_do(version):
    assert plan(OLD, OLD, None, version=version).action == "nothing"


@pytest.mark.parametrize(
    ("third", "reason"),
    [
        (None, "repair or remove fe3"),
        (Host(), "repair or remove fe3"),
        (replace(OLD, free_mb=811), "fe3 has 811 MB free in /var, but needs 812 MB"),
        (replace(OLD, reserved_mb=1000), "fe3 has 812 MB free in /var, but needs 1812 MB"),
        (replace(OLD, applied=None), "database of fe3 cannot be read"),
        (replace(OLD, is_updating=True), "incomplete on fe3"),
        (replace(OLD, release=parse("7.4.1")), "7.4.1 is incomplete on fe1, fe2"),
        (NEW, "the series differs on fe1, fe2"),
    ],
)
def test_obstacle_is_named(third, reason):
    found = plan(OLD, OLD, third)
    assert found.action == "refuse"
    assert reason in " ".join(found.says)


def test_downgrade_and_zone_without_a_spare_server_are_refused():
    assert "cannot be downgraded" in plan(OLD, OLD, OLD, version="6.10").says[0]
    assert "at least three" in plan_upgrade({"fe1": OLD}, ["fe1"], "9.2").says[0]


def test_upgrade_from_6_10_needs_the_machine_type_and_nothing_to_drop():
    host = replace(OLD, release=parse("6.10.5"))
    wild = replace(host, dropped=[f"the document d{number:02}" for number in range(12)])
    dropped, machine = plan(wild, wild, host, version="7.4").says
    assert "d09 and 2 more" in dropped
    assert "{OS: {MACHINE: pc}}" in machine
    found = plan(host, host, host, version="7.4", machine="pc")
    assert (found.action, found.machine) == ("start", "pc")


@pytest.mark.parametrize(
    ("before", "after", "mixed", "complete"),
    [
        (OLD, BEGUN, "undo", "undo"),
        (BEGUN, MIGRATED, "undo", "undo"),
        (MIGRATED, OPENING, "undo", "elect"),
        (OPENING, OPEN, "finish", "finish"),
        (OPEN, NEW, "finish", "nothing"),
        (OPENING, MIGRATED, "undo", "undo"),
        (BEGUN, OLD, "undo", "start"),
    ],
)
def test_run_killed_during_a_transition_is_continued_safely(before, after, mixed, complete):
    for hosts in product((before, after), repeat=3):
        if after in hosts:
            assert plan(*hosts).action == (mixed if before in hosts else complete)


def test_unfinished_run_is_continued_whatever_the_inventory_says():
    assert plan(BEGUN, BEGUN, BEGUN, version="").action == "undo"
    assert plan(OPEN, OPEN, OPEN, version="7.4").action == "finish"


def test_election_is_reversible_only_if_every_database_shows_no_write():
    assert plan(OPENING, OPENING, OPENING).reversible
    for third in (replace(OPENING, applied=71), replace(OPENING, applied=None), None):
        assert not plan(OPENING, OPENING, third).reversible
    assert plan(OPENING, OPENING, None).action == "finish"


@pytest.mark.parametrize("returned", [MIGRATED, OPENING])
@pytest.mark.parametrize(("others", "action"), [(OLD, "undo"), (BEGUN, "undo"), (OPEN, "finish"), (NEW, "finish")])
def test_returning_front_end_follows_the_others(returned, others, action):
    for hosts in combinations((returned, others, others), 2):
        if returned in hosts:
            assert plan(*hosts, None).action == action
    assert plan(returned, None, None).action == "refuse"


def test_ha_is_resumed_if_any_record_says_so():
    paused = replace(BEGUN, record=replace(BEGUN.record, resume_ha=True))
    assert plan(BEGUN, paused, BEGUN).resume_ha
    assert not plan(BEGUN, BEGUN, BEGUN).resume_ha


def test_node_that_missed_the_upgrade_gets_it():
    assert plan(NEW, NEW, NEW, version="", node=OLD).action == "finish"
