# SPDX-License-Identifier: Apache-2.0
"""The module ceph_keys finishes a replacement that was interrupted after any command."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph import client
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_key, render_keyring
from ansible_collections.nebula.ha.plugins.modules import ceph_keys

OLD, NEW = "kX3vR8mQ2pLw9sTnkX3vR8mQ", "Qm8Rv3XknTs9wLp2Qm8Rv3Xk"
USERS = ("client.admin", "client.one", "client.other", "osd.0", "osd.1")


class Cluster:
    """Monitors that check the caller's key, and this host's osd.0. The directory of osd.1 is a leftover."""

    def __init__(self, directory):
        self.keys = {user: derive_key(OLD, user) for user in USERS}
        self.label = self.live = self.keys["osd.0"]
        self.version, self.commands_left = "18.2.7", -1
        self.admin, self.osd = directory / "admin", directory / "ceph-0/keyring"
        self.admin.write_text(render_keyring(OLD, "client.admin"))
        for name, uuid in (("ceph-0", "a"), ("ceph-1", "gone")):
            (directory / name).mkdir()
            (directory / name / "fsid").write_text(f"{uuid}\n")
            (directory / name / "keyring").write_text(render_keyring(OLD, "osd.0"))

    def run(self, command, stdin="", timeout=0):
        self.commands_left -= 1
        if self.commands_left == 0:
            raise KeyboardInterrupt
        line = " ".join(command)
        assert not client.KEY.search(line)
        if "show-label" in line:
            return json.dumps({"block": {"osd_key": self.label}})
        keyring = re.search(r"--keyring=(\S+)", line)
        if self.keys["client.admin"] not in (Path(keyring[1]) if keyring else self.admin).read_text():
            raise client.CephError("RADOS permission denied")
        if "auth import" in line:
            assert stdin.count('caps mon = "allow r"') == stdin.count("key = ")
            self.keys.update(re.findall(r"\[(.*)\]\n\tkey = (.*)", stdin))
        self.label = stdin if "osd.0 rotate-stored-key" in line else self.label
        self.live = stdin if "osd.0 rotate-key" in line else self.live
        users = [{"entity": user, "key": key, "caps": {"mon": "allow r"}} for user, key in self.keys.items()]
        osds = [{"osd": 0, "uuid": "a"}, {"osd": 1, "uuid": "b"}]
        return json.dumps({"auth_dump": users, "osds": osds, "ceph_version_short": self.version})


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    found = Cluster(tmp_path)
    for module in (client, ceph_keys):
        monkeypatch.setattr(module, "run", found.run)
    monkeypatch.setattr(client, "MONITOR_QUERIES", {})
    monkeypatch.setattr(client, "ADMIN_KEYRING", str(found.admin))
    monkeypatch.setattr(ceph_keys, "OSD_DATA", tmp_path)
    return found


@pytest.mark.parametrize("commands", range(1, 14))
def test_next_run_finishes_an_interrupted_one(run, cluster, commands):
    options = {"secret": NEW, "users": ["client.one"], "osds": True, "wait": 0}
    cluster.commands_left = commands
    with pytest.raises(KeyboardInterrupt):
        run("ceph_keys", **options)
    assert not run("ceph_keys", **options).get("failed")
    assert [user for user, key in cluster.keys.items() if key != derive_key(NEW, user)] == ["client.other", "osd.1"]
    assert cluster.label == cluster.live == cluster.keys["osd.0"]
    assert cluster.label in cluster.osd.read_text()
    assert run("ceph_keys", **options)["changed"] is False


def test_osds_of_ceph_16_keep_their_keys(run, cluster):
    cluster.version = "16.2.15"
    assert run("ceph_keys", secret=NEW, osds=True, wait=0)["replaced"] == ["client.admin"]
    assert cluster.label == cluster.keys["osd.0"] == derive_key(OLD, "osd.0")
