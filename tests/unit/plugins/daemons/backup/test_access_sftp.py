"""Errors of an SFTP repository name their cause, with the real OpenSSH as client and server."""

import os
import re
import shlex
import subprocess
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import commands, datastore
from ansible_collections.nebula.ha.plugins.daemons.backup.access import explain, explained_errors
from ansible_collections.nebula.ha.plugins.daemons.backup.backup_run import open_repository
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

from tests.support.backup.sftp_server import BackupServer
from tests.support.ports import free_port

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the server needs a mount namespace")
CONFIG = Config("one1", {}, repository="sftp:backup@nas:/srv/backups", public_key="the-public-key")
RESTIC_ERROR = "restic init failed: Fatal: permission denied"


@pytest.fixture(params=[0o002, 0o077], ids=oct)
def server(request, tmp_path, monkeypatch):
    port = free_port()
    subprocess.run(["ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", tmp_path / "key"], check=True)
    (tmp_path / "config").write_text(
        f"HostName 127.0.0.1\nPort {port}\nUser backup\nIdentityFile {tmp_path}/key\n"
        f"UserKnownHostsFile {tmp_path}/known_hosts\nStrictHostKeyChecking accept-new\n"
    )
    (tmp_path / "ssh").write_text(
        f'#!/bin/sh\necho ssh >>{tmp_path}/calls\nexec /usr/bin/ssh -F {tmp_path}/config "$@"\n'
    )
    (tmp_path / "ssh").chmod(0o700)
    monkeypatch.setattr(system, "PATH", str(tmp_path))
    monkeypatch.setattr(system, "SERVICE_USER", "root")
    umask = os.umask(request.param)
    try:
        with BackupServer("127.0.0.1", port, tmp_path / "server") as server:
            yield server
    finally:
        os.umask(umask)


def fail_to_open():
    with pytest.raises(CloudError) as caught, explained_errors(CONFIG):
        raise CloudError(RESTIC_ERROR)
    return str(caught.value)


def test_rejected_ssh_key_error_shows_the_key_and_the_authorized_keys_path(server):
    assert fail_to_open().endswith("~backup/.ssh/authorized_keys there: the-public-key")


def test_key_for_a_new_repository_is_a_step_and_not_a_fault(server, monkeypatch):
    monkeypatch.setattr(commands, "Zone", lambda _config: SimpleNamespace(attributes=dict))
    with pytest.raises(CloudError, match=r"^One step remains for backups to \S+: add this line .* the-public-key$"):
        list(commands.check(CONFIG))
    monkeypatch.setattr(commands.State, "parse", lambda _text: SimpleNamespace(location=CONFIG.location_digest))
    with pytest.raises(CloudError, match="check one_backup_password"):
        list(commands.check(CONFIG))


def test_unreachable_sftp_server_is_contacted_once_and_reported_once(server, tmp_path, monkeypatch):
    server.stop()
    monkeypatch.setattr(commands, "Zone", lambda _config: SimpleNamespace(attributes=dict))
    with pytest.raises(CloudError) as caught:
        list(commands.check(CONFIG))
    assert str(caught.value).count("Connection refused") == 1
    assert (tmp_path / "calls").read_text() == "ssh\n"


@pytest.mark.parametrize(
    ("repository", "has_backups", "shown"),
    [(CONFIG.repository, False, True), (CONFIG.repository, True, False), ("s3:http://127.0.0.1:{}/one", False, False)],
    ids=["new", "in use", "S3"],
)
def test_refused_connection_shows_the_key_only_for_a_new_sftp_repository(
    server, monkeypatch, repository, has_backups, shown
):
    server.stop()
    config = replace(CONFIG, repository=repository.format(free_port()))
    state = SimpleNamespace(location=config.location_digest if has_backups else "")
    monkeypatch.setattr(commands, "Zone", lambda _config: SimpleNamespace(attributes=dict))
    monkeypatch.setattr(commands.State, "parse", lambda _text: state)
    with pytest.raises(CloudError, match="Connection refused") as caught:
        list(commands.check(config))
    assert str(caught.value).endswith("~backup/.ssh/authorized_keys there: the-public-key") == shown
    assert re.search(r"refused\. Nothing accepts connections on port \d+", str(caught.value))


def test_changed_host_key_gets_the_command_that_forgets_the_old_one(server, tmp_path):
    port = re.findall(r"Port (\d+)", (tmp_path / "config").read_text())[0]
    known = tmp_path / "known_hosts"
    known.write_text(f"[127.0.0.1]:{port} {(tmp_path / 'key.pub').read_text()}")
    with pytest.raises(CloudError, match="another host key") as caught:
        open_repository(replace(CONFIG, repository=f"sftp://backup@127.0.0.1:{port}//srv"), create=False)
    assert "authorized_keys" not in str(caught.value)
    command = str(caught.value).rpartition("sudo -u oneadmin ")[2]
    subprocess.run([*shlex.split(command), "-f", known], check=True)
    assert "rejects the cloud's SSH key" in fail_to_open()


@pytest.mark.parametrize(
    ("error", "remedy"),
    [
        ("ssh: connect to host nas port 22: Connection refused", "port 22 of nas: start its SSH server"),
        ("ssh: connect to host nas port 22: Connection timed out", "Check that nas is up"),
        ("Connection timed out during banner exchange", "Check that nas is up"),
        ("ssh: connect to host nas port 22: No route to host", "Check that nas is up"),
        ("ssh: Could not resolve hostname nas: Name or service not known", "The name nas does not resolve"),
        ("kex_exchange_identification: read: Connection reset by peer", "has not banned this host"),
        ("restic init failed: sftp: no space left on device", "If the repository is full"),
    ],
)
def test_each_failure_gets_its_own_remedy_and_none_about_keys(error, remedy):
    explained = explain(CONFIG, error)
    assert remedy in explained and "key" not in explained.partition(error)[2]


@pytest.mark.parametrize(
    ("errors", "count"),
    [
        (("restic backup failed: sftp: no space left on device", "VM a (1) failed (SSH_FX_FAILURE): see its log"), 1),
        ((explain(CONFIG, "no space left on device"), ""), 1),
        (("restic backup failed: write /tmp/restic-temp-pack-1: no space left on device", ""), 0),
        (("", "The backup of VM a (1) failed: see its log"), 0),
    ],
    ids=["both parts", "at opening", "local disk", "other cause"],
)
def test_run_advises_once_on_a_full_repository(errors, count):
    state = commands.State(control_error=errors[0], vms_error=errors[1])
    assert state.error.count("If the repository is full") == count


def test_restic_error_is_reported_unchanged_if_the_sftp_login_works(server, tmp_path):
    server.authorize((tmp_path / "key.pub").read_text())
    assert fail_to_open() == f"Cannot open {CONFIG.repository}: {RESTIC_ERROR}"


def test_missing_ssh_exit_status_is_not_reported_as_an_sftp_error(tmp_path, monkeypatch):
    # RFC 4254 only recommends that an SSH server send an exit status. Without one, OpenSSH's client exits with 255 and
    # prints nothing.
    (tmp_path / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (tmp_path / "ssh").chmod(0o700)
    monkeypatch.setattr(system, "PATH", str(tmp_path))
    monkeypatch.setattr(system, "SERVICE_USER", "root")
    assert fail_to_open() == f"Cannot open {CONFIG.repository}: {RESTIC_ERROR}"


@pytest.fixture
def answer_with(tmp_path, monkeypatch):
    """Put a local command in place of the server."""

    def install(script):
        (tmp_path / "ssh").write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / "ssh").chmod(0o700)

    monkeypatch.setattr(system, "PATH", f"{tmp_path}:{system.PATH}")
    monkeypatch.setattr(system, "SERVICE_USER", "root")
    return install


@pytest.mark.parametrize(
    ("script", "remedy"),
    [
        ("/usr/sbin/nologin; cat >/dev/null; exit 1", "full shell.*use S3"),
        ("echo subsystem request failed on channel 0 >&2; exit 255", "Enable SFTP on nas"),
    ],
)
def test_server_that_does_not_speak_sftp_gets_a_remedy(answer_with, script, remedy):
    answer_with(script)
    with pytest.raises(CloudError, match=remedy):
        open_repository(replace(CONFIG, password="password"), create=False)


@pytest.mark.parametrize(
    ("script", "error"),
    [
        ("exec /usr/sbin/nologin", "full shell.*use S3"),
        ('echo "Unknown command: $*"; exit 8', "full shell.*use S3"),
        ("echo Connection refused >&2; exit 255", "Connection refused$"),
        ('for last; do :; done; PATH=/nowhere exec /bin/sh -c "$last"', "lacks bash, jq"),
    ],
)
def test_restricted_shell_is_told_from_other_failures(answer_with, script, error):
    answer_with(script)
    with pytest.raises(CloudError, match=error):
        datastore.check_server(CONFIG)


def test_manual_creates_the_account_of_its_examples():
    manual = (Path(__file__).resolve().parents[5] / "docs/backup.md").read_text()
    (user,) = set(re.findall(r"sftp:/*(\w+)@", manual))
    assert user != "backup"
    assert f"useradd --create-home --shell /bin/bash {user}\n" in manual
