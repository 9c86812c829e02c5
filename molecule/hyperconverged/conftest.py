"""Fixtures of the hyperconverged three-host cloud. Its other scenarios symlink to this file."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.drift.play import run
from tests.support.guests.cloud import Site, hyperconverged_resources, provide


@pytest.fixture(scope="session")
def site(
    lab: Lab,
    inventory: Path,
    cloud: Any,
    session: str,
    endpoints: Mapping[str, str],
    machines: Mapping[str, Machine],
    tmp_path_factory: pytest.TempPathFactory,
) -> Site:
    """The cloud with the test VM's network, image and template."""
    given = tmp_path_factory.mktemp("resources") / "variables.json"
    given.write_text(json.dumps(hyperconverged_resources(lab)))
    provide(lab)
    run("molecule/default/resources.yml", inventory, "-e", f"@{given}").must_succeed()
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines)
