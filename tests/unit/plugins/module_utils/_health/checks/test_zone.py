# SPDX-License-Identifier: Apache-2.0
"""How the zone's status, as the front-ends report it, enters the cloud's status."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import problems
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import zone
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation import evaluate_cloud

from tests.unit.plugins.module_utils._api import zones

from ..clouds import NOW, Case, Scenario, assert_catalog_is_covered, assert_reported


def lose_all_front_ends(scenario: Scenario) -> None:
    scenario.unreachable("fe1", "fe2", "fe3")
    scenario.zone_known = False


CASES = {
    "no front-end is left": Case(
        lose_all_front_ends,
        {"machine_unreachable": ["fe1", "fe2", "fe3"], "zone_unknown": [None]},
        "no_service",
        ("fe1", "down", "unreachable"),
        ["(fe1, fe2, fe3 queried)"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_zone_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, {code: kind for code, kind in zone.KINDS.items() if code not in problems.KINDS})


def test_zone_problem_keeps_its_severity_in_the_cloud_status() -> None:
    scenario = Scenario()
    scenario.responses = [zones.up(0, ServerState.LEADER, zones.zone(3)), zones.down(1), zones.down(2)]
    health = scenario.evaluate()
    assert health.codes() == ("no_quorum", "server_unreachable")
    assert health.state.value == "no_service"
    (third,) = [host for host in health.machines if host.name == "fe3"]
    assert [(part.part, part.state) for part in third.parts] == [("sunstones", "healthy"), ("frontends", "down")]
    assert third.state == "degraded"


def test_unknown_zone_is_reported_with_its_cause() -> None:
    scenario = Scenario()
    health = evaluate_cloud(scenario.cloud, scenario.hosts(), None, NOW, "one_auth does not exist.")
    assert health.problems[0].sentence == (
        "No front-end reported the zone's status (fe1, fe2, fe3 queried): one_auth does not exist."
    )
