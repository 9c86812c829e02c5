"""Fixtures of the scenario `scale`, which has its own inventory."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The layout of inventories/lab, with 20 nodes."""
    return Path(__file__).resolve().parent / "inventory"
