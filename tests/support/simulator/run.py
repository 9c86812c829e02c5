# SPDX-License-Identifier: Apache-2.0
"""Evaluate the health of many simulated worlds, and compare the results with the oracle.

`python -m tests.support.simulator [ZONES]` prints the results for each problem code.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import ZoneHealth, evaluate_zone

from .oracle import ZONE_WIDE, Truth, consult
from .responses import Responses, poll
from .world import World, make

Evaluator = Callable[..., ZoneHealth]


@dataclass(frozen=True)
class Case:
    """A world with its responses and expected result, reusable for several evaluation functions."""

    world: World
    responses: Responses
    truth: Truth


@dataclass
class Score:
    """Counts of expected, correct, false and undecidable reports, by problem code."""

    zones: int = 0
    states: Counter[str] = field(default_factory=Counter)
    expected: Counter[str] = field(default_factory=Counter)
    right: Counter[str] = field(default_factory=Counter)
    wrong: Counter[str] = field(default_factory=Counter)
    undecided: Counter[str] = field(default_factory=Counter)
    mistakes: list[str] = field(default_factory=list)

    def recall(self, code: str) -> float:
        return self.right[code] / self.expected[code]

    def precision(self, code: str) -> float:
        return self.right[code] / (self.right[code] + self.wrong[code])


def case(seed: int) -> Case:
    world = make(seed)
    return Case(world, poll(world), consult(world))


def evaluate_case(item: Case, by: Evaluator) -> ZoneHealth:
    responses = item.responses
    return by(responses.answers, responses.expected, earlier=responses.earlier, machines=responses.machines)


def reported(health: ZoneHealth) -> set[tuple[str, str]]:
    return {(problem.code, "" if problem.code in ZONE_WIDE else str(problem.server)) for problem in health.problems}


def faults(item: Case, health: ZoneHealth) -> list[str]:
    """Return the errors in the overall health status, apart from missing or false problems."""
    truth, state = item.truth, health.state.value
    found = []
    if health.healthy and not truth.commits:
        found.append("reported healthy, but a quorum could not commit")
    if truth.decidable and truth.open and health.serving and not truth.commits:
        found.append("reported serving, but no write would commit")
    fatal = {code for code, _name in truth.must | truth.may} & FATAL
    if truth.decidable and truth.commits and not fatal and not health.serving:
        found.append("reported not serving, but writes commit")
    weights = {problem.severity.value for problem in health.problems}
    wanted = (
        "no_service" if "fatal" in weights or not health.serving else "degraded" if "warning" in weights else "healthy"
    )
    if state != wanted or health.healthy != (state == "healthy"):
        found.append(f"{state} although its problems imply {wanted}")
    return found


FATAL = {"no_zone", "zone_disabled", "no_quorum", "no_leader", "leader_unable"}


def differences(item: Case, health: ZoneHealth) -> tuple[set[tuple[str, str]], set[tuple[str, str]]]:
    """Return the problems that the report misses, and those that it should not contain."""
    if not item.truth.decidable:
        return set(), set()
    codes = reported(health)
    return item.truth.must - codes, codes - item.truth.must - item.truth.may


def run(cases: Iterable[Case], by: Evaluator = evaluate_zone) -> Score:
    score = Score()
    for item in cases:
        health = evaluate_case(item, by)
        score.zones += 1
        score.states[health.state.value] += 1
        missing, false = differences(item, health)
        mistakes = faults(item, health) + [f"missing {found}" for found in sorted(missing)]
        mistakes += [f"false {found}" for found in sorted(false)]
        if mistakes:
            score.mistakes.append(f"seed {item.world.seed} ({', '.join(item.world.faults)}): {'; '.join(mistakes)}")
        if not item.truth.decidable:
            score.states["undecidable"] += 1
            continue
        score.expected.update(code for code, _name in item.truth.must)
        score.right.update(code for code, _name in item.truth.must - missing)
        score.wrong.update(code for code, _name in false)
        score.undecided.update(code for code, _name in item.truth.may)
    return score


def caught(cases: Iterable[Case], by: Evaluator) -> bool:
    """Return whether any case shows the evaluation function to be wrong."""
    for item in cases:
        health = evaluate_case(item, by)
        if faults(item, health) or any(differences(item, health)):
            return True
    return False
