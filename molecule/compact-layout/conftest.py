"""Fixtures of the scenario `compact-layout`, which has its own inventory."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """inventories/compact with the lab's settings."""
    return Path(__file__).resolve().parent / "inventory"
