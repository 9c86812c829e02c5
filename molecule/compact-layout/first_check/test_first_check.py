"""`--check --diff` on fresh hosts."""

from __future__ import annotations

from pathlib import Path

import pytest
from testinfra.host import Host

from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.drift.play import Run, run


@pytest.fixture(scope="module")
def before(frontends: dict[str, Host]) -> dict[str, dict[str, str]]:
    """The files, packages and processes of each host before the run."""
    return {name: fingerprint(host) for name, host in frontends.items()}


@pytest.fixture(scope="module")
def predicted(inventory: Path, before: object) -> Run:
    """The first run in check mode."""
    return run("playbooks/site.yml", inventory, "--check", "--diff")


def test_check_mode_succeeds_on_fresh_hosts(predicted: Run) -> None:
    predicted.must_succeed()


def test_check_mode_predicts_the_deployment_of_every_host(predicted: Run, frontends: dict[str, Host]) -> None:
    """The prediction of check mode covers MariaDB and OpenNebula, and includes file diffs."""
    for name in frontends:
        words = " ".join(f"{change.task} {change.action} {change.message}" for change in predicted.of(name))
        assert predicted.changed[name] > 5
        for topic in ("mariadb", "opennebula"):
            assert topic in words.lower(), f"nothing about {topic} is predicted for {name}"
        assert any(change.diffs for change in predicted.of(name))


def test_check_mode_changes_nothing(
    predicted: Run, before: dict[str, dict[str, str]], frontends: dict[str, Host]
) -> None:
    for name, host in frontends.items():
        assert differences(before[name], fingerprint(host)) == {}
