# SPDX-License-Identifier: Apache-2.0
"""The module ceph_upgrade and the program that holds daemons back, on a model of a cluster."""

import json
import subprocess
import sys
from contextlib import suppress
from itertools import product
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.ceph_osd import hold
from ansible_collections.nebula.ha.plugins.module_utils._ceph import client, installation, rotation
from ansible_collections.nebula.ha.plugins.module_utils._ceph.releases import ORDER, STANDBY_REPLAY

from ..module_utils._ceph.recorded import load

HOSTS = ("one1", "one2", "one3")
OSDS = {"1": "one1", "2": "one2", "0": "one3"}
NAMES = {16: "pacific", 18: "reef"}
STEPS = [("begin", "one1"), *product(("mon", "mgr", "osd", "standby", "mds"), HOSTS), ("finish", "one1")]
PACKAGES = "ceph librbd1 installed\nceph ceph-osd half-installed\nceph radosgw config-files\nbash bash installed\n"


class Killed(BaseException):
    """The run has ended after a command."""


class Cluster:
    """Ceph 16 on hosts with the packages of 18. A daemon needs one poll to start, and a recovery another."""

    def __init__(self):
        self.installed, self.monitors, self.required = 18, 16, 16
        self.releases = {(kind, name): 16 for kind in ORDER for name in (OSDS if kind == "osd" else HOSTS)}
        self.down, self.starting, self.flags, self.changes = set(), set(), {}, []
        self.file_system = {"fs_name": "one", "max_mds": 1, "flags": 18}
        self.active, self.epoch, self.reported, self.started = "one1", 20, 20, dict.fromkeys(OSDS, 10)
        self.now, self.lifetime, self.responds = 0, None, True

    def list_up(self, kind):
        return [name for one, name in self.releases if one == kind and (kind, name) not in self.down]

    def advance(self, seconds):
        self.now, self.reported = self.now + seconds, self.epoch
        for kind, name in sorted(self.starting):
            if kind in ("mon", "mgr") or not installation.describe_hold(kind, name):
                self.releases[kind, name] = self.installed
                self.down.remove((kind, name))
                self.starting.remove((kind, name))
                if kind == "osd":
                    self.epoch = self.started[name] = self.epoch + 1
        if all(self.releases["mon", name] == 18 and name in self.list_up("mon") for name in HOSTS):
            self.monitors = 18

    def crash(self, kind, name):
        self.down.add((kind, name))
        self.starting.add((kind, name))
        if (kind, name) == ("mds", self.active):
            self.active = next(iter(self.list_up("mds")), name)

    def answer(self):
        responses, servers = load(), [{"name": name} for name in self.list_up("mds")]
        responses["status"].update(quorum_names=self.list_up("mon"), mgrmap={"available": True})
        responses["mon dump"].update(min_mon_release=self.monitors, min_mon_release_name=NAMES[self.monitors])
        responses["osd dump"].update(require_osd_release=NAMES[self.required], crush_node_flags=self.flags)
        for osd in responses["osd dump"]["osds"]:
            osd.update(up=int(str(osd["osd"]) in self.list_up("osd")), up_from=self.started[str(osd["osd"])])
        info = {"gid_1": {"name": self.active, **({"laggy_since": "1"} if ("mds", self.active) in self.down else {})}}
        responses["fs dump"] = {
            "standbys": [one for one in servers if one["name"] != self.active],
            "filesystems": [{"mdsmap": {**self.file_system, "info": info}}],
        }
        for kind in ORDER:
            responses[f"{kind} metadata"] = [
                {**({"id": int(name)} if kind == "osd" else {"name": name}), "ceph_version_short": f"{release}.2.7"}
                for (one, name), release in self.releases.items()
                if one == kind
            ]
        group = {"state": "active+clean", "up": [0, 1, 2], "reported_epoch": self.reported}
        return {**responses, "pg ls": {"pg_ready": True, "pg_stats": [group]}, "osd ok-to-stop": ""}

    def change(self, words):
        if words[0] == "systemctl":
            kind, name = words[-1].removeprefix("ceph-").removesuffix(".service").split("@")
            assert not [one for one in self.down if one[0] == kind] or kind in ("mgr", "mds"), "two are down"
            assert kind != "osd" or self.reported == self.epoch, "the last recovery may not have ended"
            self.crash(kind, name)
            self.changes.append(f"{kind}.{name}")
        else:
            self.changes.append(" ".join(words[2:]))
            self.flags = {"default": ["noout"]} if words[2] == "set-group" else {}
            self.required = 18 if words[-1] == "reef" else self.required
        if len(self.changes) == self.lifetime:
            raise Killed

    def run(self, command, **_options):
        words = [word for word in command if not word.startswith(("--connect-timeout", "--format"))]
        text, output = " ".join(words[1:3]), ""
        if words[0] == "dpkg-query":
            output = PACKAGES
        elif text == "--version":
            output = f"ceph version {self.installed}.2.7 (6b0e988) reef (stable)\n"
        elif not self.responds:
            return subprocess.CompletedProcess(command, 1, "", "timed out")
        elif text in (responses := self.answer()):
            output = json.dumps(responses[text])
        else:
            self.change(words)
        return subprocess.CompletedProcess(command, 0, output, "")


@pytest.fixture
def cluster(monkeypatch, tmp_path):
    found = Cluster()
    monkeypatch.setitem(sys.modules, "rados", None)
    monkeypatch.setattr(client, "subprocess", SimpleNamespace(**{**vars(subprocess), "run": found.run}))
    monkeypatch.setattr(client, "time", SimpleNamespace(monotonic=lambda: found.now, sleep=found.advance))
    monkeypatch.setattr(installation, "OSD_DATA", tmp_path)
    monkeypatch.setattr(rotation, "MARKER", tmp_path / "rotation")
    monkeypatch.setattr(hold, "RECORDS", tmp_path)
    return found


def upgrade(run, steps=STEPS, **options):
    """Run the steps up to the first that fails, and return its message."""
    for step, host in steps:
        result = run("ceph_upgrade", name=host, release=18, step=step, wait=5, **options)
        if result["failed"]:
            return result["msg"]
    return ""


ALL_CHANGES = [
    "set-group noout default",
    *(f"{kind}.{name}" for kind in ("mon", "mgr") for name in HOSTS),
    *("osd.1", "osd.2", "osd.0", "mds.one2", "mds.one3", "mds.one1"),
    *("unset-group noout default", "require-osd-release reef"),
]


def test_daemons_restart_in_order_and_only_once(run, cluster):
    assert (upgrade(run, check=True), cluster.changes) == ("", [])
    for _time in range(2):
        assert (upgrade(run), cluster.changes) == ("", ALL_CHANGES)


@pytest.mark.parametrize("lifetime", range(1, len(ALL_CHANGES) + 1))
def test_killed_run_is_finished_by_the_next(run, cluster, lifetime):
    cluster.lifetime = lifetime
    with suppress(Killed):
        upgrade(run)
    assert len(cluster.changes) == lifetime
    assert upgrade(run) == ""
    cluster.advance(1)
    assert (set(cluster.releases.values()), cluster.required, cluster.flags, cluster.down) == ({18}, 18, {}, set())


def test_held_daemons_do_not_block_the_upgrade_and_start_by_themselves(run, cluster):
    cluster.crash("osd", "2")
    cluster.crash("mds", "one1")
    assert upgrade(run, STEPS[:3]) == ""
    assert cluster.down == {("osd", "2"), ("mds", "one1")}
    assert (upgrade(run), cluster.down) == ("", set())
    assert {"osd.2", "mds.one1"}.isdisjoint(cluster.changes)


@pytest.mark.parametrize("step", ["mgr", "osd", "mds", "finish"])
def test_no_step_precedes_the_monitors(run, cluster, step):
    assert "mon.one1, mon.one2, mon.one3" in upgrade(run, [(step, "one1")])
    assert cluster.changes == []


@pytest.mark.parametrize(
    ("daemon", "message", "changes"), [(("mon", "one3"), "no quorum", 1), (("osd", "0"), "osd.0 of one3 is down", 7)]
)
def test_daemon_that_is_down_stops_the_upgrade(run, cluster, daemon, message, changes):
    cluster.down.add(daemon)
    assert message in upgrade(run)
    assert cluster.changes == ALL_CHANGES[:changes]


def test_old_packages_restart_nothing(run, cluster):
    cluster.installed = 16
    assert "does not have release 18" in upgrade(run, STEPS[1:])
    assert cluster.changes == []


@pytest.mark.parametrize(
    ("installed", "release", "settings", "refusal"),
    [
        (16, 16, {"max_mds": 2}, ""),
        (16, 18, {}, ""),
        (18, 18, {}, ""),
        (19, 0, {}, "first upgrade it to 18"),
        (16, 19, {}, "first upgrade it to 18"),
        (16, 15, {}, "cannot go back from release 16 to 15"),
        (18, 17, {}, "cannot go back from release 18 to 17"),
        (16, 18, {"max_mds": 2}, "ceph fs set one max_mds 1"),
        (16, 18, {"flags": 18 | STANDBY_REPLAY}, "ceph fs set one allow_standby_replay false"),
    ],
)
def test_check_refuses_what_ceph_does_not_allow(run, cluster, installed, release, settings, refusal):
    cluster.installed = installed
    cluster.file_system.update(settings)
    result = run("ceph_upgrade", name="one1", release=release, step="check")
    assert [refusal in one for one in result["refusals"]] == [True] * bool(refusal)
    assert (result["installed"], result["required"], result["packages"]) == (installed, 16, ["librbd1", "ceph-osd"])


def test_check_reports_a_rotation_and_a_silent_cluster_without_failing(run, cluster):
    rotation.MARKER.touch()
    assert "passwords_all" in run("ceph_upgrade", name="one1", release=18, step="check")["refusals"][0]
    cluster.responds = False
    result = run("ceph_upgrade", name="one1", release=18, step="check")
    assert (result["failed"], result["required"], "does not respond" in result["refusals"][0]) == (False, 0, True)


def test_osd_is_held_until_all_monitors_are_new_and_gets_no_backoff(cluster):
    record = hold.RECORDS / "1"
    record.touch()
    cluster.releases.update({("mon", name): 18 for name in HOSTS})
    cluster.down.add(("mon", "one3"))
    assert (hold.main(["osd", "1"]), record.exists()) == (1, False)
    cluster.down.clear()
    cluster.advance(1)
    assert (hold.main(["osd", "1"]), hold.main(["mds", "one1"])) == (0, 1)


def test_maintenance_is_refused_until_the_hosts_osds_could_return(run, cluster):
    assert "would not start again" in run("ceph_maintenance", name="one1", state="expendable")["msg"]
    upgrade(run, STEPS[:4])
    assert not run("ceph_maintenance", name="one1", state="expendable")["failed"]


def test_last_metadata_server_is_not_held(cluster):
    cluster.down = {("mds", "one1"), ("mds", "one3")}
    assert (hold.main(["mds", "one2"]), hold.main(["mds", "one3"])) == (0, 1)


@pytest.mark.parametrize(("recorded", "status"), [("18\n", 0), ("16\n", 1), ("", 1)])
def test_start_needs_the_monitors_only_during_an_upgrade(cluster, tmp_path, recorded, status):
    cluster.responds = False
    (tmp_path / "ceph-1").mkdir()
    (tmp_path / "ceph-1/require_osd_release").write_text(recorded)
    assert hold.main(["osd", "1"]) == status
