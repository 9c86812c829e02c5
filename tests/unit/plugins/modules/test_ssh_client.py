# SPDX-License-Identifier: Apache-2.0
"""A user's key pair and the known hosts, with the real ssh-keygen."""

import getpass
import os
import stat
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.modules import ssh_client


@pytest.fixture
def key(tmp_path):
    return tmp_path / ".ssh/id_rsa"


@pytest.fixture
def apply(run, key, tmp_path, monkeypatch):
    monkeypatch.setattr(ssh_client, "KEY_BITS", 1024)
    defaults = {"user": getpass.getuser(), "path": str(key), "known_hosts_path": str(tmp_path / "known"), "author": "x"}
    return lambda **options: run("ssh_client", **{**defaults, **options})


def generate(path, passphrase=""):
    path.parent.mkdir(mode=0o700, exist_ok=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", passphrase, "-C", "packaged", "-f", path], check=True)
    return path.read_text(), path.with_suffix(".pub").read_text()


def test_check_mode_predicts_a_change_before_the_user_exists(apply, tmp_path):
    result = apply(check=True, user="no-such-user", known_hosts={"a": "a key"})
    assert (result["changed"], result["public_key"], list(tmp_path.iterdir())) == (True, "", [])


def test_key_pair_is_created_once_and_the_private_key_is_not_returned(apply, key):
    first, second = apply(), apply()
    assert (first["changed"], second["changed"]) == (True, False)
    assert first["public_key"] == second["public_key"] == key.with_suffix(".pub").read_text().strip()
    assert first["public_key"].startswith("ssh-rsa AAAA")
    assert "PRIVATE KEY" not in str(first)


@pytest.mark.parametrize("damage", [None, "deleted", "foreign"])
def test_existing_key_is_kept_and_drift_is_repaired(apply, key, damage):
    private, public = generate(key)
    key.chmod(0o644)
    key.parent.chmod(0o755)
    if damage:
        key.with_suffix(".pub").unlink()
    if damage == "foreign":
        key.with_suffix(".pub").write_text("ssh-rsa AAAA other\n")
    result = apply()
    assert f"{result['public_key']} packaged\n" == public
    assert key.read_text() == private
    assert key.with_suffix(".pub").read_text() == (f"{result['public_key']}\n" if damage else public)
    assert [stat.S_IMODE(path.stat().st_mode) for path in (key.parent, key)] == [0o700, 0o600]


def test_symlinked_private_key_is_used(apply, key):
    _private, public = generate(key.with_name("own"))
    key.symlink_to("own")
    assert public.startswith(apply()["public_key"] + " ")
    assert key.is_symlink()


def test_key_with_a_passphrase_is_reported_and_kept(apply, key):
    private, _public = generate(key, "made-up-word")
    assert "Remove its passphrase" in apply()["msg"]
    assert key.read_text() == private


def test_known_hosts_keeps_other_lines_and_hosts(apply, tmp_path):
    (tmp_path / "known").write_text("own line\n")
    apply(known_hosts={"a": "a key", "b": "b key"})
    apply(known_hosts={"a": ""})
    assert (tmp_path / "known").read_text() == "own line\n# BEGIN b, written by x\nb key\n# END b, written by x\n"


@pytest.mark.parametrize(("field", "unlocked"), [("!", True), ("!*", True), ("*", False), ("!$y$made-up", False)])
def test_account_without_a_password_is_unlocked_for_keys(apply, tmp_path, monkeypatch, field, unlocked):
    user, log = getpass.getuser(), tmp_path / "log"
    (tmp_path / "shadow").write_text(f"other:!:1::::::\n{user}:{field}:1::::::\n")
    (tmp_path / "usermod").write_text(f'#!/bin/sh\necho "$@" >>{log}\n')
    (tmp_path / "usermod").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(ssh_client, "SHADOW", str(tmp_path / "shadow"))
    apply()
    assert (apply(key_only=True, check=True)["changed"], log.exists()) == (unlocked, False)
    assert (apply(key_only=True)["changed"], log.exists()) == (unlocked, unlocked)
    assert not unlocked or log.read_text() == f"--password * {user}\n"
