"""Fixtures of the scenario `web-sessions`, which has its own inventory."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """Three front-ends that are also web hosts and caches, and two balancers."""
    return Path(__file__).resolve().parent / "inventory"
