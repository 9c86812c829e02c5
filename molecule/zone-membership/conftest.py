"""Fixtures of the scenario `zone-membership`, which has its own inventory."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """Balancers and fresh hosts."""
    return Path(__file__).resolve().parent / "inventory"
