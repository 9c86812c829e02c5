"""Installed from its tarball, `nebula.ha.site` changes nothing in a cloud that the checkout deployed.

This file runs before test_2_git_url.py, which changes the cloud. tools/build.py checks the installed files.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path

import pytest

from tests.support.drift.play import Run
from tests.support.zone import api


@pytest.fixture(scope="module")
def second(site: Callable[..., Run], from_tarball: Path) -> Run:
    """The result of running the installed collection's site playbook on the deployed cloud."""
    return site(from_tarball)


def test_site_from_the_tarball_changes_nothing(second: Run, endpoints: Mapping[str, str]) -> None:
    second.must_succeed()
    assert {name: second.changed[name] for name in endpoints} == dict.fromkeys(endpoints, 0), second.changes
    assert second.changes == ()


def test_zone_is_healthy_after_the_run(second: Run, endpoints: Mapping[str, str], session: str) -> None:
    assert api.wait_until_healthy(list(endpoints.values()), session, 30) == []
