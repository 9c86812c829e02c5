# SPDX-License-Identifier: Apache-2.0
"""The module ceph_keys finishes a replacement that was interrupted after any command, and whatever disk has died."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph import client, keyrings, monitor
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_key, render_keyring
from ansible_collections.nebula.ha.plugins.modules import ceph_keys

from tests.support.ceph_keys import AES256K

OLD, NEW = "kX3vR8mQ2pLw9sTnkX3vR8mQ", "Qm8Rv3XknTs9wLp2Qm8Rv3Xk"
USERS = ("client.admin", "client.one", "client.other", "osd.0", "osd.1")


class Cluster:
    """Monitors that check the caller's key, and this host's osd.0. The directory of osd.1 is a leftover."""

    def __init__(self, directory):
        self.keys = {user: derive_key(OLD, user) for user in USERS}
        self.label = self.live = self.keys["osd.0"]
        self.version, self.commands_left = "18.2.7", -1
        self.up, self.is_in, self.dies_after, self.groups = True, True, -1, "active+clean"
        self.readable, self.quorum = True, ["a", "b", "c"]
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
        self.dies_after -= 1
        self.up &= self.dies_after != 0
        line = " ".join(command)
        assert not client.KEY.search(line)
        if " tell " in line and not self.up:
            raise client.CephError("problem getting command descriptions from osd.0")
        if "show-label" in line:
            if not self.readable:
                raise client.CephError("unable to read label: (5) Input/output error")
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
        osds = [
            {"osd": 0, "uuid": "a", "up": self.up, "in": self.is_in, "up_from": 5},
            {"osd": 1, "uuid": "b", "up": True, "in": True, "up_from": 5},
        ]
        status = {"quorum_names": self.quorum, "pgmap": {"pgs_by_state": [{"state_name": self.groups, "count": 9}]}}
        maps = {"osds": osds, "nodes": [], "mons": [{"name": name, "addr": ""} for name in "abc"]}
        return json.dumps({"auth_dump": users, "ceph_version_short": self.version, **status, **maps})


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    found = Cluster(tmp_path)
    for module in (client, ceph_keys):
        monkeypatch.setattr(module, "run", found.run)
    monkeypatch.setattr(client, "MONITOR_QUERIES", {})
    monkeypatch.setattr(client, "ADMIN_KEYRING", str(found.admin))
    monkeypatch.setattr(ceph_keys, "OSD_DATA", tmp_path)
    monkeypatch.setattr(keyrings, "ROOT", tmp_path)
    monkeypatch.setattr(monitor, "DATA", tmp_path / "var/lib/ceph/mon")
    return found


@pytest.mark.parametrize("commands", range(1, 24))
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


def check(run):
    return run("ceph_keys", secret=OLD, users=["client.one"], check=True, wait=0)


@pytest.mark.parametrize("readable", [True, False])
def test_rebuilt_osd_is_accepted_and_keeps_a_key_with_which_it_can_return(run, cluster, monkeypatch, readable):
    cluster.up = cluster.is_in = False
    cluster.readable = readable
    monkeypatch.setattr(client.time, "sleep", lambda _seconds: pytest.fail("waited for a rebuilt OSD"))
    assert not check(run).get("failed")
    assert cluster.keys["client.admin"] == derive_key(OLD, "client.admin")
    result = run("ceph_keys", secret=NEW, osds=True)
    assert result["replaced"] == ["client.admin"]
    assert cluster.label == cluster.keys["osd.0"] == derive_key(OLD, "osd.0")
    assert "osd.0 is down" in result["warnings"][0]


@pytest.mark.parametrize("commands", range(1, 21))
def test_osd_that_dies_at_any_moment_does_not_stop_the_run_and_can_return(run, cluster, commands):
    cluster.dies_after = commands
    assert not run("ceph_keys", secret=NEW, osds=True, wait=0).get("failed")
    assert not cluster.up
    assert cluster.label == cluster.keys["osd.0"]


def test_osd_that_an_interruption_has_locked_out_can_log_in_again(run, cluster):
    cluster.label, cluster.up, cluster.is_in = derive_key(NEW, "osd.0"), False, False
    assert not run("ceph_keys", secret=NEW, osds=True, wait=0).get("failed")
    assert cluster.keys["osd.0"] == cluster.label


def test_osd_that_is_briefly_down_gets_its_new_key(run, cluster, monkeypatch):
    cluster.up = False
    monkeypatch.setattr(client.time, "sleep", lambda _seconds: setattr(cluster, "up", True))
    assert "osd.0" in run("ceph_keys", secret=NEW, osds=True)["replaced"]


def test_running_osd_that_does_not_store_its_key_fails_the_run(run, cluster, monkeypatch):
    monkeypatch.setattr(ceph_keys, "read_stored_key", lambda _directory: "")
    assert "osd.0 has not stored its new key" in run("ceph_keys", secret=NEW, osds=True, wait=0)["msg"]


def test_monitor_that_has_not_rejoined_fails_the_run(run, cluster):
    cluster.quorum.pop()
    assert "the quorum has only a, b" in run("ceph_keys", secret=NEW, osds=True, wait=0)["msg"]


@pytest.mark.parametrize(("is_in", "groups"), [(True, "active+clean"), (False, "active+undersized+degraded")])
def test_osd_that_is_down_and_not_rebuilt_is_refused(run, cluster, is_in, groups):
    cluster.up, cluster.is_in, cluster.groups = False, is_in, groups
    assert "Nothing was changed. Ceph has not rebuilt the data of osd.0" in check(run)["msg"]


def test_daemons_keep_keys_of_the_type_aes256k(run, cluster):
    kept = dict.fromkeys(("mon.", "mgr.a", "osd.0"), AES256K)
    cluster.keys.update(kept)
    cluster.label = AES256K
    assert not check(run).get("failed")
    result = run("ceph_keys", secret=NEW, users=["mgr.a", "client.one"], osds=True, wait=0)
    assert kept.items() <= cluster.keys.items()
    assert (cluster.label, cluster.keys["client.one"]) == (AES256K, derive_key(NEW, "client.one"))
    assert {text.split()[0] for text in result["warnings"]} == set(kept)


@pytest.mark.parametrize("user", ["client.admin", "client.one"])
def test_rotation_is_refused_if_a_client_has_an_aes256k_key(run, cluster, user):
    cluster.keys[user] = AES256K
    cluster.admin.write_text(cluster.keys["client.admin"])
    assert f"{user} back to the type aes" in check(run)["msg"]


def test_rotation_is_refused_if_a_monitors_keyring_has_an_aes256k_key(run, cluster):
    (monitor.DATA / "ceph-a").mkdir(parents=True)
    (monitor.DATA / "ceph-a/keyring").write_text(f"[mon.]\n\tkey = {AES256K}\n")
    assert "ceph-a/keyring back to the type aes" in check(run)["msg"]
