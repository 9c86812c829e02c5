# SPDX-License-Identifier: Apache-2.0
"""Check the test sequences: molecule treats a mistyped directory as "no tests found", and succeeds."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
SCENARIOS = sorted(path.parent for path in ROOT.glob("molecule/*/molecule.yml"))


def read_settings(scenario: Path) -> dict[str, Any]:
    path = scenario / "molecule.yml"
    return (yaml.safe_load(path.read_text(encoding="utf-8")) or {}) if path.exists() else {}


def read_sequence(scenario: Path) -> list[str]:
    shared = yaml.safe_load((ROOT / ".config/molecule/config.yml").read_text(encoding="utf-8"))["scenario"]
    return list({**shared, **read_settings(scenario).get("scenario", {})}["test_sequence"])


def find_missing_file(scenario: Path, step: str) -> str | None:
    """Return an error if a step of the sequence refers to files that the scenario lacks."""
    action, _, argument = step.partition(" ")
    if action == "verify":
        directory = scenario / (argument or "tests")
        return None if list(directory.glob("**/test_*.py")) else f"{step}: no test_*.py under {directory}"
    if action == "side_effect" and not (scenario / "side_effect.yml").exists():
        return f"{step}: without {scenario}/side_effect.yml molecule skips all side effects and succeeds"
    if action in {"converge", "side_effect", "prepare"}:
        named = read_settings(scenario).get("ansible", {}).get("playbooks", {}).get(action)
        playbook = scenario / (argument or named or f"{action}.yml")
        return None if playbook.exists() else f"{step}: no playbook {playbook}"
    return None


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda path: path.name)
def test_every_step_of_a_molecule_scenario_refers_to_existing_files(scenario: Path) -> None:
    assert [error for step in read_sequence(scenario) if (error := find_missing_file(scenario, step))] == []


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda path: path.name)
def test_every_test_directory_of_a_molecule_scenario_is_in_its_test_sequence(scenario: Path) -> None:
    named = {step.partition(" ")[2] or "tests" for step in read_sequence(scenario) if step.startswith("verify")}
    present = {path.relative_to(scenario).parts[0] for path in scenario.rglob("test_*.py")}
    assert present <= named


def test_missing_test_directory_or_playbook_is_detected(tmp_path: Path) -> None:
    assert "no test_*.py" in (find_missing_file(tmp_path, "verify after_kill") or "")
    (tmp_path / "after_kill").mkdir()
    assert find_missing_file(tmp_path, "verify after_kill")
    (tmp_path / "after_kill" / "test_zone.py").touch()
    assert find_missing_file(tmp_path, "verify after_kill") is None
    (tmp_path / "cut.yml").touch()
    assert "skips" in (find_missing_file(tmp_path, "side_effect cut.yml") or "")
    (tmp_path / "side_effect.yml").touch()
    assert find_missing_file(tmp_path, "side_effect cut.yml") is None
    assert find_missing_file(tmp_path, "side_effect repair.yml")
    assert find_missing_file(tmp_path, "destroy") is None
    assert find_missing_file(tmp_path, "converge")
    (tmp_path / "molecule.yml").write_text("ansible: {playbooks: {converge: cut.yml}}")
    assert find_missing_file(tmp_path, "converge") is None
