"""Fixtures of the cloud that the first stage deploys."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator, get_source


@pytest.fixture(scope="session")
def inventory() -> Path:
    return Path(__file__).resolve().parents[1] / "first-install/inventory"


@pytest.fixture(scope="session", autouse=True)
def operator(lab: Lab, machines: Mapping[str, Machine]) -> Operator:
    if get_source(lab).kind == "standin":
        pytest.skip("needs a real OpenNebula (ONE_SOURCE): the test double has neither its schema nor its queries")
    return Operator(lab, machines)


@pytest.fixture(scope="session")
def site(operator: Operator) -> Site:
    return operator.connect()
