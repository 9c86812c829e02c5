"""Fixtures of the lab of the scenario first-install."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.new_inventory import Operator


@pytest.fixture(scope="session")
def inventory() -> Path:
    return Path(__file__).resolve().parents[1] / "first-install/inventory"


@pytest.fixture(scope="session")
def operator(lab: Lab, machines: Mapping[str, Machine]) -> Operator:
    return Operator(lab, machines)
