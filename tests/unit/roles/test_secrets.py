# SPDX-License-Identifier: Apache-2.0
"""Missing secrets are added to a user's own vault."""

from __future__ import annotations

import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import yaml
from cryptography import x509

from tests.unit.roles.simulated_hosts import run_play
from tests.unit.roles.vault import VAULT, create_vault

PLAY = """
- name: Run the role on the controller
  hosts: localhost
  connection: local
  gather_facts: false
  roles:
    - nebula.ha.secrets
"""
# The vault's text has no final newline, as some editors save it.
VAULT_TEXT = "one_ca_key: key\none_ca_certificate: certificate\nmine: 1"


def test_missing_secrets_are_appended_to_the_vault_on_their_own_lines(tmp_path: Path) -> None:
    vault, option = create_vault(tmp_path, VAULT_TEXT)
    run_play(tmp_path, PLAY, {}, {"all": {}}, option)
    secrets = yaml.safe_load(subprocess.run([VAULT, "view", option, vault], check=True, capture_output=True).stdout)
    assert secrets["mine"] == 1 and len(secrets["one_db_password"]) == len(secrets["one_oneadmin_password"]) == 32


def test_ca_is_valid_on_hosts_whose_clock_is_behind_the_controllers(tmp_path: Path) -> None:
    vault, option = create_vault(tmp_path, "mine: 1")
    run_play(tmp_path, PLAY, {}, {"all": {}}, option)
    certificate = x509.load_pem_x509_certificate(vault.with_name("ca.crt").read_bytes())
    assert datetime.now(UTC) - certificate.not_valid_before_utc > timedelta(hours=14)
