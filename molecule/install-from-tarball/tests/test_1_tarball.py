"""Installed from its tarball, `nebula.ha.site` deploys a cloud on new hosts.

This file runs before test_2_git_url.py, which changes the cloud. tools/build.py checks the installed files.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path

from tests.support.drift.play import Run
from tests.support.pace import TIMEOUT_S
from tests.support.zone import api


def test_site_from_the_tarball_deploys_a_healthy_zone(
    site: Callable[..., Run], from_tarball: Path, endpoints: Mapping[str, str], session: str
) -> None:
    deployed = site(from_tarball).must_succeed()
    assert all(deployed.changed[name] for name in endpoints)
    assert api.wait_until_healthy(list(endpoints.values()), session, TIMEOUT_S) == []
