"""After site.yml is killed, the next run finishes the work, another changes nothing, and no write is lost."""

from __future__ import annotations

import os
import threading
import time
from pathlib import Path

import pytest

from lab.hosts import machines
from lab.hosts.plan import Lab
from tests.support.client.calls import Call
from tests.support.client.evaluation import compare_writes
from tests.support.client.rpc import call
from tests.support.client.run import DOCUMENT_TYPE
from tests.support.drift.play import run
from tests.support.interrupt.kill_points import JOIN, Trial, plan_default_trials, plan_random_trials
from tests.support.interrupt.run import kill
from tests.support.interrupt.stage import SITE, Stage
from tests.support.pace import in_background
from tests.support.zone import api, database

SEED = int(os.environ.get("KILLED_SEED", "1"))
TRIALS = int(os.environ.get("KILLED_TRIALS", "0"))
GIVEN = os.environ.get("KILLED_TRIAL", "")


@pytest.fixture(scope="module")
def stage(lab: Lab, inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Stage:
    return Stage(lab, inventory, tmp_path_factory.mktemp("rehearsal"))


@pytest.fixture(scope="module")
def trials(stage: Stage, lab: Lab) -> list[Trial]:
    names = [host.name for host in lab.hosts]
    if GIVEN:
        trial = Trial.read(GIVEN)
        if trial.of == JOIN:
            stage.rehearse()
        return [trial]
    return plan_random_trials(SEED, TRIALS, stage.rehearse(), names) if TRIALS else plan_default_trials(SEED, names)


@pytest.mark.parametrize("number", range(1, 1 + (TRIALS if TRIALS and not GIVEN else 1)))
def test_next_run_finishes_a_killed_one_and_loses_no_write(
    number, trials, stage, lab, inventory, frontends, endpoints, session, figures, tmp_path
) -> None:
    trial, urls = trials[number - 1], list(endpoints.values())
    # Print the trial's kill points first, so that it can be repeated even if it fails.
    figures.append(f"{number}, seed {SEED}: KILLED_TRIAL='{trial}'")
    stage.set(trial.of)
    prefix, calls = f"killed-{time.time_ns()}-", list[Call]()

    def write(ends: threading.Event) -> None:
        """Write to each endpoint in turn, whether or not a server runs there yet."""
        while not ends.wait(0.25):
            url, name, sent = urls[len(calls) % len(urls)], f"{prefix}{len(calls):06d}", time.time()
            answer = call(url, "one.document.allocate", (session, f'NAME = "{name}"', DOCUMENT_TYPE), 1.5)
            calls.append(Call("write", name, url, sent, time.time(), answer.outcome, reason=answer.reason))

    with in_background(write):
        for moment in trial.moments:
            figures.append(f"  {kill(SITE, inventory, moment, tmp_path)}")
            if moment.off:
                machines.power_cut(lab.host(moment.off))
                machines.power_on(lab, lab.host(moment.off))
        run(SITE, inventory).must_succeed()
    assert api.wait_until_healthy(urls, session, 60) == []
    assert database.wait_until_equal(frontends, 60) == []
    # Even a write to a partly built zone is in every database once.
    ledger = compare_writes(calls, {name: database.documents(host, prefix) for name, host in frontends.items()}, prefix)
    figures.append(f"  {len(ledger.acknowledged)} of {len(calls)} writes acknowledged")
    assert ledger.acknowledged
    assert ledger.sound, ledger
    run(SITE, inventory).must_change_nothing()
    for host in frontends.values():
        assert database.unapplied(host) == []
        # A dump contains the zone's credentials.
        assert host.check_output("find /var/tmp /tmp -name 'nebula-ha-clone-*'") == ""


def test_users_pass_the_api_gate_without_load_balancers(lab: Lab, session: str) -> None:
    for host in lab.hosts:
        url = f"http://{host.address}:2633/RPC2"
        assert call(url, "one.document.allocate", (session, "NOTE=a", 4201), 30).outcome == "acknowledged"
        assert "NOTE contains" in call(url, "one.document.allocate", (session, 'NOTE="]]>"', 4201), 30).reason
