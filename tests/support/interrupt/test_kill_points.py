"""Kill points match real tasks, are reproducible from a seed, and can be parsed from their printed form."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest
import yaml

from tests.support.interrupt.kill_points import (
    CRITICAL_STEPS,
    DEPLOYMENT,
    JOIN,
    KillPoint,
    Trial,
    plan_default_trials,
    plan_random_trials,
)
from tests.support.interrupt.progress import Event, Step, due, reached, read, steps

ROLES = Path(__file__).resolve().parents[3] / "roles"
HOSTS = ("a", "b", "c")
STEPS = [Step(f"common : step {number}", number / 10, number % 2 == 0) for number in range(40)]
EVENTS = [
    Event(10.0, "one : first"),
    Event(11.0, "one : first", "a"),
    Event(12.0, "one : first", "b", True),
    Event(12.5, "one : second"),
    Event(13.0, "one : second", "a"),
    Event(13.5, "one : first"),
    Event(15.0, "one : first", "a"),
]


def names(tasks: object) -> set[str]:
    """Return the names of all tasks in a file, including those in blocks."""
    if isinstance(tasks, list):
        return set().union(*map(names, tasks))
    return {str(tasks.get("name"))} | names(tasks.get("block", [])) if isinstance(tasks, dict) else set()


@pytest.mark.parametrize("task", [kill_range.task for known in CRITICAL_STEPS.values() for kill_range in known])
def test_tasks_at_which_playbook_runs_are_killed_exist_in_the_roles(task: str) -> None:
    """A run that never reaches its kill point proves nothing, so renaming such a task must fail here."""
    role, _, name = task.partition(" : ")
    there = set().union(*(names(yaml.safe_load(path.read_text())) for path in (ROLES / role / "tasks").rglob("*.yml")))
    assert name in there


def test_partial_last_line_of_the_progress_log_is_ignored() -> None:
    """The playbook may be killed while it writes a line of its progress log."""
    line = '{"at": 10.0, "task": "one : first", "host": "", "changed": false}\n'
    assert read(line + line[:20]) == [EVENTS[0]]
    assert read("") == []


def test_progress_log_gives_the_time_of_a_tasks_start_or_of_its_nth_result() -> None:
    assert reached(EVENTS, "one : first", 0) == 10.0
    assert reached(EVENTS, "one : first", 2) == 12.0
    assert reached(EVENTS[:2], "one : first", 2) is None
    assert reached(EVENTS, "one : third", 0) is None


def test_delay_before_killing_a_playbook_is_capped_at_the_end_of_the_chosen_task() -> None:
    """The test host may be faster than the one on which the delay was chosen, so the task may end sooner."""
    assert due(EVENTS, "one : first", 0, 0.5) == 10.5
    assert due(EVENTS, "one : first", 0, 60.0) == 12.5
    assert due(EVENTS[:3], "one : first", 0, 60.0) == 70.0
    assert due(EVENTS[:2], "one : first", 2, 0.5) is None


def test_progress_log_gives_each_task_once_with_its_duration() -> None:
    assert steps(EVENTS) == [Step("one : first", 2.5, True), Step("one : second", 1.0, False)]


@pytest.mark.parametrize("seed", range(20))
def test_default_interruption_trial_kills_a_deployment_at_each_critical_step(seed: int) -> None:
    """The kill points are in run order, and a host loses power at exactly one of them."""
    (trial,) = plan_default_trials(seed, HOSTS)
    assert [moment.task for moment in trial.moments] == [kill_range.task for kill_range in CRITICAL_STEPS[DEPLOYMENT]]
    assert Counter(bool(moment.off) for moment in trial.moments) == {True: 1, False: 3}
    assert plan_default_trials(seed, HOSTS) == [trial]


@pytest.mark.parametrize("seed", range(20))
def test_deployment_is_killed_only_after_a_second_server_was_added_to_the_zone(seed: int) -> None:
    """With only the first server in the zone at the kill, the next run would skip the database copy."""
    (trial,) = plan_default_trials(seed, HOSTS)
    results = {moment.task: moment.results for moment in trial.moments}
    assert results["frontend : Add the front-ends to the new zone"] > 1


def test_different_seeds_give_different_points_at_which_to_kill_a_playbook() -> None:
    assert len({str(plan_default_trials(seed, HOSTS)) for seed in range(20)}) > 15


@pytest.mark.parametrize("count", [8, 20, 33])
def test_random_kill_points_cover_the_critical_tasks_and_tasks_that_change_something(count: int) -> None:
    """Deployment and join get equal shares, no step repeats, and a host loses power in a third of the trials."""
    trials = plan_random_trials(7, count, {DEPLOYMENT: STEPS, JOIN: STEPS}, HOSTS)
    assert trials == plan_random_trials(7, count, {DEPLOYMENT: STEPS, JOIN: STEPS}, HOSTS)
    assert len(trials) == count
    assert len({(trial.of, trial.moments[0].task) for trial in trials}) == count
    critical = {kill_range.task for known in CRITICAL_STEPS.values() for kill_range in known}
    drawn = [trial for trial in trials if trial.moments[0].task not in critical]
    assert len(drawn) == count - 8
    changing = {step.task: step.seconds for step in STEPS if step.changed}
    assert all(trial.moments[0].delay <= changing[trial.moments[0].task] for trial in drawn)
    assert abs(sum(1 if trial.of == JOIN else -1 for trial in drawn)) <= 1
    assert sum(bool(trial.moments[0].off) for trial in trials) == count // 3


def test_interruption_trial_can_be_parsed_from_its_printed_form() -> None:
    """A failed trial is repeated by passing its printed form to the scenario."""
    for trial in (*plan_default_trials(3, HOSTS), *plan_random_trials(3, 20, {DEPLOYMENT: STEPS, JOIN: STEPS}, HOSTS)):
        assert Trial.read(str(trial)) == trial
    assert KillPoint.read("one : first + 0.5 s") == KillPoint("one : first", 0, 0.5)


@pytest.mark.parametrize("words", ["", "upgrade: one : first + 1 s", "join: one : first", "join: one : first, a off"])
def test_malformed_interruption_trial_is_rejected_with_a_syntax_hint(words: str) -> None:
    with pytest.raises(ValueError, match=r"begin with|write it like"):
        Trial.read(words)
