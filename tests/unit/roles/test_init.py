# SPDX-License-Identifier: Apache-2.0
"""nebula.ha.init on simulated hosts. tests/lint/test_readme_commands.py runs preflight on its inventory."""

from __future__ import annotations

import subprocess
from pathlib import Path

import yaml

from tests.support.blank_hosts import simulate
from tests.unit.roles.simulated_hosts import run_play
from tests.unit.roles.vault import VAULT

PLAY = "- ansible.builtin.import_playbook: nebula.ha.init"
HOSTS = {f"192.0.2.{number}": {} for number in (11, 12, 13)}


def init(directory: Path, *options: str, status: int = 0) -> str:
    inventory = f"-einit_inventory={directory / 'mine'}"
    run_play(directory, PLAY, HOSTS, simulate(["192.0.2.10"]), inventory, *options, status=status)
    return (directory / "output").read_text()


def test_options_are_written_after_an_interrupted_run_and_never_overwritten(tmp_path: Path) -> None:
    (tmp_path / ".mine.partial/group_vars/all").mkdir(parents=True)
    (tmp_path / "key.pub").write_text("ssh-ed25519 AAAA a comment\n")
    (tmp_path / "site.yml").write_text(
        "mirror: /srv/repo\none_source: '{{ mirror }}'\none_images: {own: {PATH: /srv/own.qcow2}}\n"
        "one_db_password: !unsafe 'Zq8rT2{{vLx9Kp4mWn'\none_users: {alice: {PASSWORD: Zq8rT2-alice}}\n"
    )
    options = ("-uadmin", f"--private-key={tmp_path / 'key'}", f"-e@{tmp_path / 'site.yml'}", "-einit_confirm=yes")
    assert "Zq8rT2" not in init(tmp_path, *options, "-vvv", "--diff")
    variables = tmp_path / "mine/group_vars/all"
    cloud = yaml.safe_load((variables / "cloud.yml").read_text())
    assert (cloud["ansible_user"], cloud["one_source"], cloud["one_virtual_ip"]) == ("admin", "/srv/repo", "192.0.2.9")
    assert cloud["one_templates"]["small"]["CONTEXT"]["SSH_PUBLIC_KEY"] == "ssh-ed25519 AAAA"
    view = [VAULT, "view", f"--vault-password-file={tmp_path / 'mine/.vault-password'}", variables / "vault.yml"]
    vault = subprocess.run(view, check=True, capture_output=True, text=True).stdout
    assert (
        vault.count("one_db_password") == 1 and "!unsafe 'Zq8rT2{{vLx9Kp4mWn'" in vault and "one_ceph_secret" in vault
    )
    assert "vault_users_alice_password: Zq8rT2-alice" in vault and "alice" in cloud["one_users"]
    before = (variables / "vault.yml").read_bytes()
    assert "exists and is not empty" in init(tmp_path, *options, status=2)
    assert (variables / "vault.yml").read_bytes() == before and not (tmp_path / ".mine.partial").exists()


def test_host_lost_during_the_scan_is_named_and_nothing_is_written(tmp_path: Path) -> None:
    results = simulate()
    results["192.0.2.12"]["address_scan"] = [{"unreachable": True, "msg": "timed out"}]
    run_play(tmp_path, PLAY, HOSTS, results, f"-einit_inventory={tmp_path / 'mine'}", "-einit_confirm=yes", status=4)
    assert "SSH to 192.0.2.12 failed" in (tmp_path / "output").read_text()
    assert not (tmp_path / "mine").exists()
