# SPDX-License-Identifier: Apache-2.0
"""Locate the recorded fixtures."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def fixtures() -> Path:
    return Path(__file__).resolve().parent / "fixtures"
