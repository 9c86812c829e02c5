# SPDX-License-Identifier: Apache-2.0
"""Compare the health evaluation with an oracle on 10,000 simulated zones. Set SIMULATOR_ZONES=100000 for more."""

from __future__ import annotations

import ast
import os
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.problems import CODES
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import evaluate_zone

from tests.support.simulator import oracle, world
from tests.support.simulator.run import Case, Score, case, caught, differences, evaluate_case, faults, run

ZONES = int(os.environ.get("SIMULATOR_ZONES", "10000"))
FIRST = int(os.environ.get("SIMULATOR_SEED", "0"))
# The minimum occurrences of each problem code in 10,000 zones.
MIN_OCCURRENCES = 200


@pytest.fixture(scope="module")
def score() -> Score:
    return run(case(seed) for seed in range(FIRST, FIRST + ZONES))


def test_health_evaluation_matches_the_true_state_of_simulated_zones(score: Score) -> None:
    assert score.zones == ZONES >= 10_000
    assert score.mistakes == []


@pytest.mark.parametrize("code", CODES)
def test_every_problem_code_is_exercised_and_detected(score: Score, code: str) -> None:
    assert score.expected[code] >= MIN_OCCURRENCES
    assert (score.recall(code), score.precision(code)) == (1.0, 1.0)


def test_simulated_zones_cover_all_health_states(score: Score) -> None:
    for state in ("healthy", "degraded", "no_service"):
        assert score.states[state] >= score.zones / 20
    # Zones whose health the oracle cannot decide must remain rare.
    assert score.states["undecidable"] <= score.zones / 50
    assert all(score.undecided[code] < score.expected[code] for code in CODES)


def test_simulated_zone_is_determined_by_its_seed() -> None:
    assert case(17) == case(17)
    assert case(17) != case(18)


@pytest.mark.parametrize("module", [oracle, world])
def test_simulators_oracle_imports_neither_the_responses_nor_the_code_under_test(module: object) -> None:
    tree = ast.parse(Path(str(module.__file__)).read_text())  # type: ignore[attr-defined]
    names = {
        alias.name.rpartition(".")[2]
        for node in ast.walk(tree)
        if isinstance(node, ast.Import | ast.ImportFrom)
        for alias in (*node.names, ast.alias(str(getattr(node, "module", ""))))
    }
    assert not names & {
        "responses",
        "ServerResponse",
        "Asked",
        "evaluate_zone",
        "zone_evaluation",
        "problems",
        "client",
        "run",
    }


def find_case(state: str) -> Case:
    return next(item for item in map(case, range(500)) if evaluate_case(item, evaluate_zone).state.value == state)


def test_simulator_detects_a_deliberately_broken_health_evaluation() -> None:
    """The comparison catches an evaluation that omits problems, invents problems, or wrongly reports health."""
    item = find_case("degraded")
    health = evaluate_case(item, evaluate_zone)
    assert not faults(item, health)
    omitting = replace(health, problems=())
    assert differences(item, omitting)[0] == item.truth.must
    other = find_case("no_service")
    inventing = replace(health, problems=evaluate_case(other, evaluate_zone).problems)
    assert any(differences(item, inventing))
    falsely_healthy = replace(
        evaluate_case(other, evaluate_zone), state=evaluate_case(find_case("healthy"), evaluate_zone).state
    )
    assert any("healthy" in mistake for mistake in faults(other, falsely_healthy))
    assert caught([item], lambda *_arguments, **_named: omitting)
    assert not caught([item, other], evaluate_zone)
