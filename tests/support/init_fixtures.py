"""Fixtures for the scenarios that begin with `init` on three blank hosts. Their conftest.py imports those it needs."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.drift.play import ROOT
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator, get_source


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The lab's inventory. NEBULA_INVENTORY selects another cloud from `init`, such as that of `takeover`."""
    return ROOT / os.environ.get("NEBULA_INVENTORY", "molecule/first-install/inventory")


@pytest.fixture(scope="session")
def operator(lab: Lab, machines: Mapping[str, Machine]) -> Operator:
    return Operator(lab, machines)


@pytest.fixture(scope="session")
def site(operator: Operator) -> Site:
    """The deployed cloud as oneadmin."""
    return operator.connect()


@pytest.fixture(scope="session", autouse=True)
def real_opennebula(lab: Lab) -> None:
    if get_source(lab).kind == "standin":
        pytest.skip("needs a real OpenNebula (ONE_SOURCE): the test double lacks its schema, drivers and FireEdge")
