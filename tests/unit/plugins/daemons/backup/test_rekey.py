# SPDX-License-Identifier: Apache-2.0
"""The backups' password and SSH key are replaced, with the real restic."""

from contextlib import nullcontext
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import rekey
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError, Command

OLD = Config("fe1", {}, repository="sftp:backup@nas.invalid:/srv", public_key="ecdsa OLD nebula-backup")
NEW = replace(OLD, public_key="ecdsa NEW nebula-backup")
OTHERS = "# caf\udce9\nssh-rsa OLDER admin\n"


def test_repository_accepts_both_passwords_and_then_only_the_new_one(tmp_path):
    old, new, other = (
        Repository(f"{tmp_path}/repository", {"RESTIC_PASSWORD": word, "RESTIC_CACHE_DIR": str(tmp_path)}, False)
        for word in ("old", "new", "other")
    )
    old.identify(create=True)
    with pytest.raises(CloudError, match="Neither the old nor the new password opens vms/7"):
        rekey.add_password("vms/7", other, new, "new")
    assert [rekey.add_password("vms/7", old, new, "new") for _ in range(2)] == [True, False]
    assert rekey.find_key(old)
    assert [rekey.remove_password(old, new) for _ in range(2)] == [True, False]
    assert rekey.find_key(new)


@pytest.fixture
def keys(tmp_path, monkeypatch):
    """The authorized_keys of a server whose shell runs here."""
    monkeypatch.setattr(
        rekey, "remote", lambda _host, text: Command(["sh", "-c", text], False, {"HOME": str(tmp_path)})
    )
    (tmp_path / ".ssh").mkdir()
    return tmp_path / ".ssh/authorized_keys"


def test_new_ssh_key_gets_the_options_of_the_old_one(keys):
    old, new = (f'from="192.0.2.0/24" {config.public_key}\n' for config in (OLD, NEW))
    keys.write_text(OTHERS + old.strip(), errors="surrogateescape")
    keys.chmod(0o600)
    for revoke, expected in ((False, old + new), (False, old + new), (True, new), (False, new), (True, new)):
        rekey.replace_ssh_key(OLD, NEW, revoke)
        assert keys.read_text(errors="surrogateescape") == OTHERS + expected
    assert keys.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize(
    ("revoke", "admitted", "key"), [(False, {"old"}, NEW.public_key), (True, {"old", "new"}, OLD.public_key)]
)
def test_step_fails_until_the_server_admits_the_right_keys(keys, monkeypatch, revoke, admitted, key):
    """The keys are stored elsewhere than in the user's home."""
    monkeypatch.setattr(rekey, "explained_errors", nullcontext)
    monkeypatch.setattr(rekey, "list_repositories", lambda _config: [])
    monkeypatch.setattr(rekey, "admits", lambda _config, private_key: private_key in admitted)
    secrets = {
        age: {"password": age, "private_key": age, "public_key": config.public_key}
        for age, config in (("old", OLD), ("new", NEW))
    }
    with pytest.raises(CloudError, match=f"{key}$"):
        list(rekey.rekey(OLD, secrets, revoke))
    admitted = {"new"}
    assert list(rekey.rekey(OLD, secrets, revoke)) == []
    assert not keys.exists()


def test_only_initialized_repositories_are_listed(keys, tmp_path):
    config = replace(OLD, repository=f"sftp:backup@nas.invalid:{tmp_path}")
    assert rekey.list_repositories(config) == ["control-plane"]
    for name in ("7/config", "job_100/config", "8/keys"):
        (tmp_path / "vms" / name).parent.mkdir(parents=True)
        (tmp_path / "vms" / name).touch()
    assert rekey.list_repositories(config) == ["control-plane", "vms/7", "vms/job_100"]
