"""After site.yml is killed, the next run finishes the work, another changes nothing, and no write is lost."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.client.evaluation import compare_writes
from tests.support.client.rpc import call
from tests.support.interrupt.kill_points import JOIN, Trial, plan_default_trials, plan_random_trials
from tests.support.interrupt.trial import Outcome, Stage, conduct

SEED = int(os.environ.get("KILLED_SEED", "1"))
TRIALS = int(os.environ.get("KILLED_TRIALS", "0"))
GIVEN = os.environ.get("KILLED_TRIAL", "")


@pytest.fixture(scope="module")
def stage(lab: Lab, inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Stage:
    """The hosts, which are reset to their initial state for each trial."""
    return Stage(lab, inventory, tmp_path_factory.mktemp("rehearsal"))


@pytest.fixture(scope="module")
def trials(stage: Stage, lab: Lab) -> list[Trial]:
    """The trials that the KILLED_* environment variables select."""
    names = [host.name for host in lab.hosts]
    if GIVEN:
        trial = Trial.read(GIVEN)
        if trial.of == JOIN:
            stage.rehearse()
        return [trial]
    return plan_random_trials(SEED, TRIALS, stage.rehearse(), names) if TRIALS else plan_default_trials(SEED, names)


@pytest.fixture(scope="module", params=range(TRIALS if TRIALS and not GIVEN else 1), ids=lambda number: str(number + 1))
def outcome(
    request: pytest.FixtureRequest,
    trials: list[Trial],
    stage: Stage,
    lab: Lab,
    inventory: Path,
    frontends: Mapping[str, Machine],
    session: str,
    figures: list[str],
    tmp_path_factory: pytest.TempPathFactory,
) -> Outcome:
    """Run one trial."""
    trial = trials[request.param]
    # Print the trial's kill points first, so that it can be repeated even if it fails.
    figures.append(f"{request.param + 1}, seed {SEED}: KILLED_TRIAL='{trial}'")
    stage.set(trial.of)
    found = conduct(trial, lab, inventory, frontends, session, tmp_path_factory.mktemp("trial"))
    figures += [f"  {killed}" for killed in found.killed]
    figures.append("  the completing run took {:.0f} s, the next {:.0f} s".format(*found.seconds))
    return found


def test_next_site_run_finishes_the_work_of_a_killed_run(outcome: Outcome) -> None:
    """A successful run means that every host is healthy, and the zone's own status confirms that."""
    outcome.finished.must_succeed()
    assert outcome.wrong == []


def test_site_changes_nothing_once_a_killed_run_has_been_completed(outcome: Outcome) -> None:
    outcome.again.must_succeed()
    assert not any(outcome.again.changed.values()), outcome.again.changes


def test_no_acknowledged_write_is_lost(outcome: Outcome, figures: list[str]) -> None:
    """Even a write to a partly built zone is in every database once, and all databases are equal."""
    ledger = compare_writes(outcome.calls, outcome.held, outcome.prefix)
    figures.append(f"  {len(ledger.acknowledged)} of {len(outcome.calls)} writes acknowledged")
    assert len(ledger.acknowledged) > 0
    assert ledger.sound, ledger
    assert outcome.differing == []
    assert not any(outcome.unapplied.values()), outcome.unapplied


def test_no_database_dump_is_left_behind(outcome: Outcome) -> None:
    """No database dump may remain on a host, because a dump contains the zone's credentials."""
    assert not any(outcome.copies.values()), outcome.copies


@pytest.mark.usefixtures("outcome")
def test_users_pass_the_api_gate_without_load_balancers(lab: Lab, session: str) -> None:
    for host in lab.hosts:
        url = f"http://{host.address}:2633/RPC2"
        assert call(url, "one.document.allocate", (session, "NOTE=a", 4201), 30).outcome == "acknowledged"
        assert "NOTE contains" in call(url, "one.document.allocate", (session, 'NOTE="]]>"', 4201), 30).reason
