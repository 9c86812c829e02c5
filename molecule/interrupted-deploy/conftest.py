"""This scenario needs credentials before a zone exists."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.everyday.rotation import open_vault
from tests.support.members.by_hand import credentials


@pytest.fixture(scope="session")
def session(inventory: Path) -> str:
    """Oneadmin's credentials, read from the vault because no front-end is installed yet."""
    return credentials(open_vault(inventory, (inventory / ".vault-password").read_bytes().strip()))
