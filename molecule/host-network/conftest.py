"""Fixtures of the scenario `host-network`, which has its own inventory."""

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The inventory, which has one node."""
    return Path(__file__).resolve().parent / "inventory"
