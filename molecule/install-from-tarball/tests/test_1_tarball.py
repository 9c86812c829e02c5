"""Installed from its tarball, `nebula.ha.site` deploys a cloud on new hosts.

This file runs before test_2_git_url.py, which changes the cloud. tools/build.py checks the installed files.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import pytest

from tests.support.installed import run_site
from tests.support.pace import TIMEOUT_S
from tests.support.zone import api


def test_site_from_the_tarball_deploys_a_healthy_zone(
    request: pytest.FixtureRequest, inventory: Path, from_tarball: Path, endpoints: Mapping[str, str]
) -> None:
    deployed = run_site(from_tarball, inventory).must_succeed()
    assert all(deployed.changed[name] for name in endpoints)
    report = "\n".join(deployed.debug_lines)
    assert "as oneadmin" in report and "REDACTED" not in report
    session = request.getfixturevalue("session")  # reads a file that the deployment creates
    assert api.wait_until_healthy(list(endpoints.values()), session, TIMEOUT_S) == []
