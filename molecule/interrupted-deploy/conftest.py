"""This scenario needs credentials before a zone exists."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultSecret


@pytest.fixture(scope="session")
def session(inventory: Path) -> str:
    """Oneadmin's credentials, read from the vault because no front-end is installed yet."""
    loader = DataLoader()
    loader.set_vault_secrets([("default", VaultSecret((inventory / ".vault-password").read_bytes().strip()))])
    secrets = loader.load_from_file(str(inventory / "group_vars/all/vault.yml"))
    return f"oneadmin:{secrets['one_oneadmin_password']}"
