# SPDX-License-Identifier: Apache-2.0
"""New passwords are generated only if every host can receive them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.modules.server_password import STRONG

from tests.unit.roles.simulated_hosts import ROOT, run_play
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


def run_serveradmin(
    directory: Path, playbook: str, results: list[Any], *options: str, **variables: Any
) -> dict[str, list[str]]:
    """Run a playbook's play for serveradmin, and return the hosts that changed the password, by the module's state."""
    plays = yaml.safe_load((ROOT / "playbooks" / playbook).read_text())
    play = [{**play, "tags": ["frontends"]} for play in plays if "serveradmin" in play["name"]]
    (directory / "web.ini").write_text(
        "[sunstones]\nfe2\nweb1 ansible_connection=simulated ansible_python_interpreter=/usr/bin/python3\n"
    )
    options = (*options, f"--inventory={directory / 'web.ini'}")
    answers = {"all": {"server_password": results}}
    calls = run_play(directory, json.dumps(play), {"fe1": {}, "fe2": {}}, answers, *options, **variables)
    changes = [(host, given) for host, _module, given in calls if given["state"] != "checked"]
    hosts: dict[str, list[str]] = {}
    for host, given in changes:
        assert given["password"] == changes[0][1]["password"] and STRONG.fullmatch(given["password"].encode())
        assert given["password"] not in (directory / "output").read_text()
        hosts[given["state"]] = sorted([*hosts.get(given["state"], []), host])
    return hosts


SITE = "site_steps/frontends.yml"
EVERYWHERE = {"stored": ["fe1"], "written": ["fe1", "fe2", "web1"]}
FE1_DOWN = '--extra-vars={"__preflight_machines": {"absent": ["fe1"]}}'


@pytest.mark.parametrize(
    ("playbook", "status", "option", "expected"),
    [
        (SITE, "weak", "--tags=frontends", EVERYWHERE),
        (SITE, "weak", "--tags=service", EVERYWHERE),
        (SITE, "strong", "-v", {}),
        (SITE, "weak", "--skip-tags=configure", {}),
        (SITE, "weak", "--limit=frontends", {}),
        (SITE, "weak", FE1_DOWN, {}),
        (SITE, "rejected", FE1_DOWN, {"stored": ["fe2"], "written": ["fe2", "web1"]}),
        ("passwords.yml", "strong", "-v", EVERYWHERE),
        ("passwords.yml", "strong", '--extra-vars={"secrets_names": ["one_db_password"]}', {}),
    ],
)
def test_serveradmins_password_is_replaced_only_when_it_is_due_and_safe(
    tmp_path: Path, playbook: str, status: str, option: str, expected: Any
) -> None:
    assert run_serveradmin(tmp_path, playbook, [{"status": status}], option) == expected


def test_no_host_gets_a_password_that_the_zone_refused(tmp_path: Path) -> None:
    results = [{"status": "weak"}, {"failed": True, "msg": "no leader"}]
    assert run_serveradmin(tmp_path, SITE, results, status=2) == {"stored": ["fe1"]}
