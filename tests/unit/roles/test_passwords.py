# SPDX-License-Identifier: Apache-2.0
"""New passwords are generated only if every host can receive them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.unit.roles.simulated_hosts import run_play
from tests.unit.roles.vault import create_vault

VAULT_TEXT = "one_oneadmin_password: kX3vR8mQ2pLw9sTn\none_db_password: nTs9wLp2Qm8Rv3Xk\n"


@pytest.mark.parametrize(("host", "module"), [("all", "zone_health"), ("web1", "ping")])
def test_password_change_leaves_the_vault_unchanged_if_a_host_is_unreachable(
    tmp_path: Path, host: str, module: str
) -> None:
    """site.yml refuses to run during an unfinished password change, so the unreachable host could not be replaced."""
    vault, option = create_vault(tmp_path, VAULT_TEXT)
    before = vault.read_text()
    (tmp_path / "web.ini").write_text("[one_web_hosts]\nweb1 ansible_connection=simulated\n")
    options = (option, f"--inventory={tmp_path / 'web.ini'}")
    results: dict[str, Any] = {"all": {}, host: {module: [{"failed": True, "msg": "it does not respond"}]}}
    with pytest.raises(AssertionError, match="it does not respond"):
        run_play(tmp_path, "- import_playbook: nebula.ha.passwords\n", {"fe1": {}, "fe2": {}}, results, *options)
    assert vault.read_text() == before
