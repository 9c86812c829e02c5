# SPDX-License-Identifier: Apache-2.0
"""Missing secrets are added to a user's own vault."""

from __future__ import annotations

import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import yaml
from cryptography import x509

from tests.unit.roles.pretended import played
from tests.unit.roles.vault import VAULT, sealed

PLAY = """
- name: Run the role on the controller
  hosts: localhost
  connection: local
  gather_facts: false
  roles:
    - nebula.ha.secrets
"""
# No final newline, as some editors save it.
HELD = "one_ca_key: key\none_ca_certificate: certificate\nmine: 1"


def test_missing_secrets_are_appended_on_their_own_lines(tmp_path: Path) -> None:
    vault, option = sealed(tmp_path, HELD)
    played(tmp_path, PLAY, {}, {"all": {}}, option)
    held = yaml.safe_load(subprocess.run([VAULT, "view", option, vault], check=True, capture_output=True).stdout)
    assert held["mine"] == 1 and len(held["one_db_password"]) == len(held["one_oneadmin_password"]) == 32


def test_ca_is_valid_on_hosts_whose_clock_is_behind_the_controllers(tmp_path: Path) -> None:
    vault, option = sealed(tmp_path, "mine: 1")
    played(tmp_path, PLAY, {}, {"all": {}}, option)
    certificate = x509.load_pem_x509_certificate(vault.with_name("ca.crt").read_bytes())
    assert datetime.now(UTC) - certificate.not_valid_before_utc > timedelta(hours=14)
