# SPDX-License-Identifier: Apache-2.0
"""The facts that roles use have the same names as Ansible's own."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from plugins.module_utils._system.facts import host_keys, is_bare_metal, last_system_uid, ssh_port, virtualization


def test_ssh_host_keys_use_ansible_fact_names(tmp_path: Path) -> None:
    directory = tmp_path / "etc/ssh"
    directory.mkdir(parents=True)
    (directory / "ssh_host_ed25519_key.pub").write_text("ssh-ed25519 AAAAC3Nz root@fe1\n")
    (directory / "ssh_host_rsa_key.pub").write_text("")
    assert host_keys(str(tmp_path)) == {
        "ssh_host_key_ed25519_public_keytype": "ssh-ed25519",
        "ssh_host_key_ed25519_public": "AAAAC3Nz",
    }


@pytest.mark.parametrize(
    ("output", "role", "kind"),
    [
        ("none", "", ""),
        ("lxc", "guest", "lxc"),
        ("rkt", "guest", "container"),
        ("systemd-nspawn", "guest", "systemd-nspawn"),
    ],
)
def test_container_types_are_detected(tmp_path: Path, output: str, role: str, kind: str) -> None:
    program = tmp_path / "detect"
    program.write_text(f"#!/bin/sh\necho {output}\n")
    program.chmod(0o755)
    assert virtualization(str(program)) == {"virtualization_role": role, "virtualization_type": kind}


def test_ssh_port_is_read_from_an_ancestor_process(tmp_path: Path) -> None:
    """sudo does not pass SSH_CONNECTION to its child, so the SSH port is read from an ancestor's environment."""
    for pid, parent, environment in (
        (str(os.getpid()), "7", "HOME=/root\0"),
        ("7", "1", "SSH_CONNECTION=::1 5 ::2 2222\0"),
    ):
        (tmp_path / pid).mkdir()
        (tmp_path / pid / "status").write_text(f"Name:\tpython3\nPPid:\t{parent}\n")
        (tmp_path / pid / "environ").write_text(environment)
    assert ssh_port(str(tmp_path)) == 2222
    (tmp_path / "7/environ").write_text("")
    assert ssh_port(str(tmp_path)) == 0


@pytest.mark.parametrize(("script", "expected"), [("echo none; exit 1", True), ("echo kvm", False), ("exit 1", False)])
def test_host_is_bare_metal_only_without_any_virtualization(tmp_path, script, expected):
    program = tmp_path / "detect"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    assert is_bare_metal(str(program)) == expected


@pytest.mark.parametrize(
    ("text", "uid"),
    [("", 999), ("UID_MIN 500", 999), ("UID_MIN\t5000\n#SYS_UID_MAX 999", 4999), ("SYS_UID_MAX 1999", 1999)],
)
def test_system_accounts_end_where_useradd_ends_them(tmp_path, text, uid):
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/login.defs").write_text(text)
    assert last_system_uid(str(tmp_path)) == uid
