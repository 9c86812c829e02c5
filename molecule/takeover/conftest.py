"""Fixtures of the scenario `takeover`, which has its own inventories."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from lab.hosts.plan import Lab
from lab.molecule import earlier
from tests.support.drift.play import run
from tests.support.guests.cloud import Site, hyperconverged_resources, provide, resources


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The inventory with which the earlier release was deployed."""
    return Path(__file__).resolve().parent / f"format{earlier.selected_format()}" / "inventory"


@pytest.fixture(scope="session")
def declared(lab: Lab) -> tuple[str, ...]:
    """Playbook options that declare the VM's network, image and template. Format 1 cannot declare them."""
    if earlier.selected_format() == 1:
        return ()
    variables = hyperconverged_resources(lab) if lab.of("ceph_hosts") else resources(lab)
    return "--extra-vars", json.dumps(variables)


@pytest.fixture(scope="session")
def site(lab, inventory, cloud, session, endpoints, machines, declared) -> Site:
    """The cloud, in which the earlier release has created the declared resources."""
    provide(lab)
    checkout = earlier.checkout()
    environment = {"ANSIBLE_CONFIG": str(checkout / "ansible.cfg")}
    run("molecule/default/resources.yml", inventory, *declared, cwd=checkout, env=environment).must_succeed()
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines)
