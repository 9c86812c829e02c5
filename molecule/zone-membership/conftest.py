"""Fixtures of the scenario `zone-membership`, which has its own inventory."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The inventory, which has two balancers and five spare hosts."""
    return Path(__file__).resolve().parent / "inventory"
