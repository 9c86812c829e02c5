# SPDX-License-Identifier: Apache-2.0
"""The test runner's steps cover every test, and a scenario runs after the one that saves its snapshot."""

from __future__ import annotations

import re

import pytest

from tests.lint.test_molecule import read_sequence, read_settings
from tools import bench, steps
from tools.steps import EVERY, ROOT, SOAK, STEPS, SUITES, TEST, TEST_ALL, list_scenarios, scenario_of


def list_files(step):
    """Return the test files that a step collects."""
    if name := scenario_of(step):
        scenario = ROOT / "molecule" / name
        verified = [
            action.partition(" ")[2] or "tests" for action in read_sequence(scenario) if action.startswith("verify")
        ]
        return [file.resolve() for directory in verified for file in (scenario / directory).rglob("test_*.py")]
    if "pytest" not in step.command:
        return []
    ignored = [ROOT / word.removeprefix("--ignore=") for word in step.command if word.startswith("--ignore=")]
    paths = [
        ROOT / word.partition("::")[0] for word in step.command if word.startswith(("tests/", "lab/", "molecule/"))
    ]
    files = [file for path in paths for file in (path.rglob("test_*.py") if path.is_dir() else [path])]
    return [file for file in files if not any(map(file.is_relative_to, ignored))]


def test_make_test_all_runs_every_test_that_needs_no_host_exactly_once():
    found = [file for step in TEST_ALL if not scenario_of(step) for file in list_files(step)]
    directories = ("tests", "lab", "molecule/preflight")
    assert sorted(found) == sorted(file for name in directories for file in (ROOT / name).rglob("test_*.py"))


def test_every_molecule_test_is_run_by_some_step_of_the_test_runner():
    files = set((ROOT / "molecule").rglob("test_*.py"))
    marked = {file for file in files if "mark.soak" in file.read_text()}
    assert (
        files - {file for step in (*TEST_ALL, *SOAK, *steps.list_release_steps(real=True)) for file in list_files(step)}
        == set()
    )
    # The step opennebula-6-10 repeats other scenarios' tests, and must not be the only one to run them.
    whole = [step for step in SOAK if f"NEBULA_MARKERS={EVERY}" in step.command and step.name != "opennebula-6-10"]
    assert marked - {file for step in whole for file in list_files(step)} == set()


def test_make_test_all_includes_the_tests_of_make_test():
    assert {file for step in TEST for file in list_files(step)} <= {
        file for step in TEST_ALL for file in list_files(step)
    }


def test_step_that_saves_a_lab_snapshot_runs_before_the_steps_that_use_it():
    names = [step.name for step in TEST_ALL]
    for step in TEST_ALL:
        environment = read_settings(ROOT / "molecule" / scenario_of(step)).get("ansible", {}).get("env", {})
        starts_from_default = "NEBULA_SNAPSHOT" in environment and "NEBULA_INVENTORY" not in environment
        assert step.needs == (("default",) if starts_from_default else ()), step.name
        assert all(names.index(needed) < names.index(step.name) for needed in step.needs)


@pytest.mark.parametrize("real", [True, False])
def test_make_test_release_includes_make_test_and_names_only_existing_tests(real):
    release = steps.list_release_steps(real)
    assert {file for step in TEST for file in list_files(step)} <= {f for step in release for f in list_files(step)}
    for word in (word for step in release for word in (*step.command, *step.probe) if word.startswith("molecule/")):
        file, _, name = word.partition("::")
        assert f"def {name.partition('[')[0]}" in (ROOT / file).read_text()


def test_make_test_release_on_the_double_names_what_it_leaves_out():
    real, double = ({step.name.partition("-")[2] for step in steps.list_release_steps(one)} for one in (True, False))
    assert [name for name in real - double - {"tenants"} if name not in steps.LEFT_OUT] == []
    assert double < real


def test_runner_step_names_are_unique():
    assert [step.name for suite in SUITES.values() for step in suite if STEPS[step.name] != step] == []
    assert not SUITES.keys() & STEPS.keys()


def test_benchmarks_refer_only_to_existing_test_runner_steps():
    assert {*bench.SCENARIOS, *bench.STEPS.values()} <= STEPS.keys()


@pytest.mark.parametrize("name", list_scenarios())
def test_every_molecule_scenario_has_a_runner_step_and_is_listed_in_contributing_md(name):
    assert name in STEPS
    assert re.search(rf"^\|.*`{name}`", (ROOT / "CONTRIBUTING.md").read_text(), re.MULTILINE)
