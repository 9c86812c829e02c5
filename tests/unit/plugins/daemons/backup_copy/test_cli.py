# SPDX-License-Identifier: Apache-2.0
"""The copy's errors name their remedy, with the real rclone and OpenSSH's server."""

import json
import os
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup_copy import cli

from tests.support.backup.sftp_server import BackupServer
from tests.support.ports import free_port

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the server needs a mount namespace")


def test_refused_connection_rejected_login_and_changed_host_key_get_their_remedies(tmp_path, monkeypatch, capsys):
    def fail_to_pull():
        assert cli.main(["pull"]) == 1
        return capsys.readouterr().err

    port, copy = free_port(), tmp_path / "copy"
    copy.mkdir()
    repository = f"sftp://backup@127.0.0.1:{port}//srv/backups"
    config = {"name": "copy1", "directory": str(copy), "repository": repository, "keep_days": 1, "keep_months": 0}
    (tmp_path / "config.json").write_text(json.dumps(config))
    subprocess.run(["ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", tmp_path / "ssh_key"], check=True)
    monkeypatch.setattr(cli, "SETTINGS", tmp_path)
    monkeypatch.setattr(os, "umask", lambda _mask: 0)
    assert "start its SSH server" in fail_to_pull()
    with BackupServer("127.0.0.1", port, tmp_path / "server"):
        assert "rejects the cloud's SSH key" in fail_to_pull()
        (known,) = copy.glob(".known_hosts-*")
        known.write_text(f"[127.0.0.1]:{port} {(tmp_path / 'ssh_key.pub').read_text()}")
        assert f"delete {known.name} in {copy}" in fail_to_pull()
    assert "start its SSH server" in fail_to_pull()
