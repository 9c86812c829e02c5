# SPDX-License-Identifier: Apache-2.0
"""An inventory's encrypted vault, as a user has it."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

VAULT = Path(sys.executable).with_name("ansible-vault")


def create_vault(directory: Path, text: str) -> tuple[Path, str]:
    """Create a vault with this text. Return its path and the option that decrypts it."""
    password = directory / ".vault-password"
    password.write_text("password-of-the-vault\n")
    vault = directory / "group_vars/all/vault.yml"
    vault.parent.mkdir(parents=True)
    vault.write_text(text)
    option = f"--vault-password-file={password}"
    subprocess.run([VAULT, "encrypt", option, vault], check=True, capture_output=True)
    return vault, option
