"""Repeated planned restarts, with one client that times out early and one that waits: make bench ROUNDS=planned."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest

from lab.hosts.plan import Lab
from lab.molecule import releases
from lab.source import replace_packages
from tests.support.client import trial
from tests.support.client.evaluation import find_avoidable_failures
from tests.support.client.run import Plan
from tests.support.drift.play import Run, run
from tests.support.guests import bench
from tests.support.members.steps import Zone, check, under_writes

# test_rolling_change.py makes each change once. These trials leave other passwords, so they run alone.
TRIALS = range(1, 1 + int(os.environ.get("PLANNED_TRIALS", "0")))
CHANGES = ("settings of oned", "certificates", "a later release", "passwords")
SHORT_TIMEOUT_S = 1.5

Change = Callable[[int], Run]


@pytest.fixture(scope="module")
def changes(lab: Lab, inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mapping[str, Change]]:
    """The functions that apply each planned change, by name. Each call sets a new value and keeps earlier ones."""
    declared: dict[str, object] = {}

    def play(playbook: str, hosts: str, **values: object) -> Run:
        declared.update(values)
        limit = ("--limit", hosts) if hosts else ()
        return run(f"playbooks/{playbook}.yml", inventory, *limit, "--extra-vars", json.dumps(declared))

    def certify(number: int) -> Run:
        return play("site", "balancers", balancer_certificate_days=400 + number)

    def release(number: int) -> Run:
        name = f"7.4.{number}"
        replace_packages(releases.build(name, tmp_path_factory.mktemp("release")), lab.repository)
        return play("site", "frontends", one_version=name)

    ways = (
        lambda number: play("site", "frontends", one_db_connections=20 + number),
        certify,
        release,
        lambda _: play("passwords", ""),
    )
    # Restore the vault afterwards: the snapshot from which scenarios start has these passwords.
    vault = inventory / "group_vars/all/vault.yml"
    kept = vault.read_bytes()
    yield dict(zip(CHANGES, ways, strict=True))
    vault.write_bytes(kept)


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("number", TRIALS)
def test_long_timeout_client_sees_no_error_during_planned_restarts(
    change: str,
    number: int,
    changes: Mapping[str, Change],
    zone: Zone,
    user: Zone,
    figures: list[str],
    tmp_path: Path,
) -> None:
    prefix = f"{change.replace(' ', '-')}-{number}-"
    short_timeout = Plan(
        user.cloud.api, user.login, f"hasty-{prefix}", 0.1, SHORT_TIMEOUT_S, 600, ca=user.cloud.ca, read_interval=1.0
    )
    timed_out = 0

    def play() -> Run:
        """Apply the change under the short-timeout client, which stops before the databases are compared."""
        nonlocal timed_out
        with trial.client(tmp_path, short_timeout) as running:
            done = changes[change](number)
            timed_out = len(find_avoidable_failures(running.calls()))
        one_auth = zone.frontends["fe1"].machine.file("/var/lib/one/.one/one_auth")
        zone.session = user.session = str(one_auth.content_string).strip()
        return done

    step = under_writes(user, prefix, list(zone.frontends), play)
    record = {
        "change": change,
        "trial": number,
        "acknowledged": len(step.ledger.acknowledged),
        "pause": round(step.pause, 1),
        "impatient": timed_out,
        "patient": len(step.failed),
    }
    bench.store("planned", record)
    check(step, f"{change} {number}, {timed_out} failed of a client that gives up", figures)
    assert step.failed == []
