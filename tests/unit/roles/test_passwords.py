# SPDX-License-Identifier: Apache-2.0
"""New passwords are generated only if every host can receive them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_fsid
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
        "[one_web_hosts]\nfe2\nweb1 ansible_connection=simulated ansible_python_interpreter=/usr/bin/python3\n"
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
        ("passwords_steps/accounts.yml", "strong", "-v", EVERYWHERE),
        ("passwords_steps/accounts.yml", "strong", '--extra-vars={"secrets_names": ["one_db_password"]}', {}),
    ],
)
def test_serveradmins_password_is_replaced_only_when_it_is_due_and_safe(
    tmp_path: Path, playbook: str, status: str, option: str, expected: Any
) -> None:
    assert run_serveradmin(tmp_path, playbook, [{"status": status}], option) == expected


def test_no_host_gets_a_password_that_the_zone_refused(tmp_path: Path) -> None:
    results = [{"status": "weak"}, {"failed": True, "msg": "no leader"}]
    assert run_serveradmin(tmp_path, SITE, results, status=2) == {"stored": ["fe1"]}


KEYS_PLAY = """
- hosts: localhost
  connection: local
  gather_facts: false
  tasks: {}
"""
CEPH_SECRET, BACKUP_PASSWORD = "Lw9sTnkX3vR8mQ2pLw9sTn12", "p2Qm8Rv3XknTs9wLp2Qm8Rv3"


def run_secrets(directory: Path, option: str, *steps: str, status: int = 0) -> dict[str, str]:
    """Run task files of the role secrets for a cloud with Ceph and backups, and return the vault's values."""
    tasks = [{"ansible.builtin.import_role": {"name": "nebula.ha.secrets", "tasks_from": step}} for step in steps]
    (directory / "ceph.ini").write_text("[ceph_hosts]\nfe1\n")
    options = (
        *option.split(),
        f"--inventory={directory / 'ceph.ini'}",
        f"-e__secrets_ceph_id={derive_fsid(CEPH_SECRET)}",
    )
    run_play(directory, KEYS_PLAY.format(json.dumps(tasks)), {"fe1": {}}, {"all": {}}, *options, status=status)
    secret = VaultSecret((directory / ".vault-password").read_bytes().strip())
    return yaml.safe_load(
        VaultLib([("default", secret)]).decrypt((directory / "group_vars/all/vault.yml").read_bytes())
    )


@pytest.fixture
def vault_option(tmp_path: Path) -> str:
    text = f"{VAULT_TEXT}one_ceph_secret: {CEPH_SECRET}\none_backup_password: {BACKUP_PASSWORD}\none_ca_key: old\n"
    vault, option = create_vault(tmp_path, f"{text}one_ca_certificate: old\n")
    vault.with_name("cloud.yml").write_text(
        "one_backup_repository: sftp:backup@nas.invalid:/srv\none_subnet: 192.0.2.0/24"
    )
    return option


def test_interrupted_rotation_resumes_with_the_secrets_that_it_generated(tmp_path: Path, vault_option: str) -> None:
    first = run_secrets(tmp_path, vault_option, "require_stored", "renew_keys")
    assert derive_fsid(first["one_ceph_secret"]) == derive_fsid(CEPH_SECRET)
    assert first["one_ceph_secret_before"] == CEPH_SECRET != first["one_ceph_secret"]
    steps = "renew_keys use_renewed retire_backup_password publish_ca retire_keys replace_vault_password"
    last = run_secrets(tmp_path, vault_option, *steps.split())
    kept = {name: value for name, value in first.items() if not name.endswith(("_before", "_began"))}
    began = first["secrets_rotation_began"].lower()
    assert last == {
        **kept,
        f"retired_backup_password_{began}": BACKUP_PASSWORD,
        f"retired_vault_password_{began}": "password-of-the-vault",
    }
    assert (tmp_path / "group_vars/all/ca.crt").read_text() == last["one_ca_certificate"]
    assert (tmp_path / ".vault-password").read_text() != "password-of-the-vault\n"
    assert last["one_backup_password"] not in (tmp_path / "output").read_text()


def test_unfinished_rotation_adds_no_ordinary_word_to_the_vault(tmp_path: Path, vault_option: str) -> None:
    """ansible-core 2.22 masks the values of a vault in all output."""
    stored = run_secrets(tmp_path, vault_option, "renew_keys", "retire_keys")
    assert stored["secrets_rotation_migrates"] == stored["secrets_rotation_began"]
    run_secrets(tmp_path, vault_option, "replace_vault_password")
    assert f"began at {stored['secrets_rotation_began'].lower()} is complete" in (tmp_path / "output").read_text()


def test_secret_that_is_overridden_outside_the_vault_is_refused(tmp_path: Path, vault_option: str) -> None:
    run_secrets(tmp_path, f"{vault_option} -eone_backup_password=elsewhere", "require_stored", status=2)
    assert "The new value of one_backup_password would have no effect" in (tmp_path / "output").read_text()


@pytest.mark.parametrize(
    ("options", "message"),
    [("-epasswords_all=ture", "write true"), ("-epasswords_all=true --limit=fe1", "without --limit")],
)
def test_partial_or_mistyped_request_touches_no_host(tmp_path: Path, options: str, message: str) -> None:
    play, hosts = "- import_playbook: nebula.ha.passwords\n", {"fe1": {}, "fe2": {}}
    assert run_play(tmp_path, play, hosts, {"all": {}}, *options.split(), status=2) == []
    assert message in (tmp_path / "output").read_text()
