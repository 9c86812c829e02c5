"""The scenario has an inventory of its own."""

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """One node."""
    return Path(__file__).resolve().parent / "inventory"
