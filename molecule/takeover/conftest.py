"""Fixtures of the scenario `takeover`, which has its own inventories."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab.molecule import earlier


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The inventory with which the earlier release was deployed."""
    return Path(__file__).resolve().parent / f"format{earlier.selected_format()}" / "inventory"
