"""The cloud with an external Ceph cluster."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from lab.hosts.plan import Lab
from tests.support.drift.play import run
from tests.support.guests.cloud import DISK, IMAGE, TEMPLATE, Site, provide, resources


@pytest.fixture(scope="module")
def site(declared_site: Site, lab: Lab, inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Site:
    """Declare a network and a template whose VMs have their own disk in Ceph and share an ISO there."""
    given = tmp_path_factory.mktemp("resources") / "variables.json"
    declared = resources(lab, "ceph")
    declared["one_images"]["iso"] = {"PATH": f"/{DISK}", "TYPE": "CDROM", "DATASTORE": "ceph"}
    declared["one_templates"][TEMPLATE]["DISK"] = [{"IMAGE": IMAGE}, {"IMAGE": "iso"}]
    given.write_text(json.dumps(declared))
    provide(lab)
    run("molecule/vm-failover/guests.yml", inventory, "-e", f"@{given}").must_succeed()
    return declared_site
