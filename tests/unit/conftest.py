# SPDX-License-Identifier: Apache-2.0
"""Make the collection importable, and locate the recorded fixtures."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
COLLECTIONS = ROOT / ".cache" / "collections"

# `make tools` creates the same link. Create it here too, so that pytest works on a fresh clone.
LINK = COLLECTIONS / "ansible_collections" / "nebula" / "ha"
if not LINK.exists():
    LINK.parent.mkdir(parents=True, exist_ok=True)
    LINK.symlink_to(Path("..") / ".." / ".." / "..")
sys.path.insert(0, str(COLLECTIONS))


@pytest.fixture(scope="session")
def fixtures() -> Path:
    return Path(__file__).resolve().parent / "fixtures"
