# SPDX-License-Identifier: Apache-2.0
"""How the zone's status, as the front-ends report it, enters the cloud's status."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import problems
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import zone
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation import evaluate_cloud

from tests.unit.plugins.module_utils._api import zones

from ..clouds import NOW, Fault, Scene, check, check_texts


def no_front_end(scene: Scene) -> None:
    scene.unreachable("fe1", "fe2", "fe3")
    scene.zone_known = False


FAULTS: dict[str, Fault] = {
    "no front-end is left": (
        no_front_end,
        ["zone_unknown", "machine_unreachable"],
        "no_service",
        ("fe1", "down", "unreachable"),
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/zone.txt", FAULTS, set(zone.KINDS) - set(problems.KINDS))


def test_zone_problem_keeps_its_severity_in_the_cloud_status() -> None:
    scene = Scene()
    scene.answers = [zones.up(0, ServerState.LEADER, zones.zone(3)), zones.down(1), zones.down(2)]
    verdict = scene.verdict()
    assert verdict.codes() == ("no_quorum", "server_unreachable")
    assert verdict.state.value == "no_service"
    (third,) = [machine for machine in verdict.machines if machine.name == "fe3"]
    assert [(part.part, part.state) for part in third.parts] == [("sunstones", "healthy"), ("frontends", "down")]
    assert third.state == "degraded"


def test_unknown_zone_is_reported_with_its_cause() -> None:
    scene = Scene()
    verdict = evaluate_cloud(scene.cloud, scene.machines(), None, NOW, "one_auth does not exist.")
    assert verdict.problems[0].sentence == (
        "No front-end reported the zone's status (fe1, fe2, fe3 queried): one_auth does not exist."
    )
