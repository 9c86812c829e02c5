# SPDX-License-Identifier: Apache-2.0
"""A new vault password opens everything that the old one did."""

from __future__ import annotations

import textwrap

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.nebula.ha.plugins.action import vault_password
from ansible_collections.nebula.ha.plugins.action.vault_password import list_files, rekey, replace_together
from hypothesis import given, settings
from hypothesis import strategies as st


def encrypt(plain, password, label=None):
    return VaultLib().encrypt(plain, VaultSecret(password), vault_id=label).decode()


def decrypt(text, password):
    return VaultLib([("default", VaultSecret(password))]).decrypt(b"\n".join(text.split()))


@settings(derandomize=True, max_examples=20, deadline=None)
@given(st.binary(max_size=200), st.integers(0, 10), st.sampled_from(["\n", "\r\n"]), st.sampled_from([None, "prod"]))
def test_encrypted_value_changes_and_the_text_around_it_stays(plain, indent, newline, label):
    head, tail = f"# comment{newline}bmc: !vault |{newline}".encode(), f"{newline}face: 1{newline}".encode()
    value = textwrap.indent(encrypt(plain, b"old", label), " " * indent).rstrip().replace("\n", newline).encode()
    result = rekey(head + value + tail, b"old", b"new")
    assert result.startswith(head + value.splitlines()[0]) and result.endswith(tail)
    assert len(result) == len(head + value + tail)
    assert decrypt(result[len(head) : -len(tail)], b"new") == plain
    with pytest.raises(AnsibleError):
        decrypt(result[len(head) : -len(tail)], b"old")


@pytest.mark.parametrize("text", [encrypt(b"x", b"other"), "$ANSIBLE_VAULT;1.1;AES256\nabc\n", "plain: 1\n"])
def test_text_that_the_old_password_does_not_open_stays(text):
    assert rekey(text.encode(), b"old", b"new") == text.encode()


def test_linked_files_are_listed_once_and_hidden_ones_are_skipped(tmp_path):
    for name in ("mine/.git/object", "mine/hosts.yml", "shared/vault.yml"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    for name, target in (("group_vars", "shared"), ("loop", "mine"), ("dangling", "missing")):
        (tmp_path / "mine" / name).symlink_to(tmp_path / target)
    found = list_files([tmp_path / "mine", tmp_path / "shared/vault.yml"], set())
    assert sorted(found) == [tmp_path / "mine/hosts.yml", tmp_path / "shared/vault.yml"]


def test_full_disk_changes_no_file(tmp_path, monkeypatch):
    paths, write = [tmp_path / "vault.yml", tmp_path / "password"], vault_password.write_atomically
    for path in paths:
        path.write_text("old")

    def write_only_the_vault(path, *arguments, **options):
        if "password" in path.name:
            raise OSError("No space left on device")
        write(path, *arguments, **options)

    monkeypatch.setattr(vault_password, "write_atomically", write_only_the_vault)
    with pytest.raises(OSError, match="No space"):
        replace_together(dict.fromkeys(paths, b"new"))
    assert [path.read_text() for path in paths] == ["old", "old"]
