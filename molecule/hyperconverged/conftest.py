"""Fixtures of the hyperconverged three-host cloud. Its other scenarios symlink to this file."""

import json
from pathlib import Path

import pytest

from lab.hosts.plan import Lab
from tests.support.drift.play import run
from tests.support.guests.cloud import Site, hyperconverged_resources, provide


@pytest.fixture(scope="session")
def site(declared_site: Site, lab: Lab, inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Site:
    """The cloud with the test VM's network, image and template."""
    given = tmp_path_factory.mktemp("resources") / "variables.json"
    given.write_text(json.dumps(hyperconverged_resources(lab)))
    provide(lab)
    run("molecule/default/resources.yml", inventory, "-e", f"@{given}").must_succeed()
    return declared_site
