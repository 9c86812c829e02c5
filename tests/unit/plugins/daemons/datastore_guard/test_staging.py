"""The guard's workspaces on a disk of 40 MiB. The driver runs a script from the request in its directory."""

import base64
import os
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard import scratch, staging
from ansible_collections.nebula.ha.plugins.daemons.lib import workspace

from tests.support.drift.play import ROOT
from tests.support.pace import wait_until
from tests.support.small_disk import small_disk

DRIVER = r"""
while read -r action id payload; do (
    field() { echo "$payload" | base64 -d | sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p"; }
    dir=$(field STAGING_DIR); dir=${dir:-$(field BASE_PATH)}
    mkdir -p "$dir" && cd "$dir" && timeout 60 sh -ec "$(field SCRIPT)" && status=SUCCESS || status=FAILURE
    echo "$action $status $id $dir/image raw"
) & done
"""
PROGRAMS = {
    "driver": DRIVER,
    "ssh": 'while [ "$1" != -- ]; do shift; done; [ "$2" = down ] && exit 255; exec sh -c "$3"',
    "rbd": '[ -e "$TOP/$2" ] || exit 2; [ "$1" = info ] || rm "$TOP/$2"',
}
START = """
import sys
from plugins.daemons.datastore_guard import relay, staging
top = sys.argv[1]
staging.DEFAULT_DIRECTORY, staging.UPLOADS, staging.REMOTES, relay.DATASTORES = f"{top}/disk", top, top, f"{top}/none"
relay.main([], f"{top}/driver")
"""
# The driver itself copies only backups.
BACKUP = "restic://100/3/0:0a1b2c3d/disk.0"
# Takes part of the reserve, and keeps the file open as a download does.
OVERFLOW = "fallocate -l 37M image; flock image sleep 60"


def request(driver, template="", image="", base=""):
    store = f"<DS_MAD>{driver}</DS_MAD><BASE_PATH>{base}</BASE_PATH><TEMPLATE>{template}</TEMPLATE>"
    return f"<DS_DRIVER_ACTION_DATA><IMAGE>{image}</IMAGE><DATASTORE>{store}</DATASTORE></DS_DRIVER_ACTION_DATA>"


class Guard:
    def __init__(self, process, disk):
        self.process, self.disk = process, disk

    def send(self, script, driver="ceph", image=7, action="CP", path=BACKUP, bridge="node1", template=""):
        template += f"<BRIDGE_LIST>{bridge}</BRIDGE_LIST><POOL_NAME>pool</POOL_NAME>" if driver == "ceph" else ""
        text = request(driver, template, f"<GID>0</GID><PATH>{path}</PATH><SCRIPT>{script}</SCRIPT>", self.disk)
        self.process.stdin.write(f"{action}  {image} {base64.b64encode(text.encode()).decode()}\n")

    def ask(self, *arguments, **options):
        self.send(*arguments, **options)
        return self.process.stdout.readline()

    def files(self):
        return sorted({path.name for path in self.disk.iterdir()} - {workspace.SCRATCH})

    def used(self):
        return shutil.disk_usage(self.disk).used


@pytest.fixture
def guard(tmp_path):
    (tmp_path / "pool").mkdir()
    for name, script in PROGRAMS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    env = {**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}", "TOP": str(tmp_path)}
    options = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1, "env": env}
    with (
        small_disk(tmp_path / "disk", 40) as disk,
        subprocess.Popen([sys.executable, "-c", START, tmp_path], cwd=ROOT, **options) as process,
    ):
        yield Guard(process, disk)
        process.kill()


def test_image_may_use_everything_but_the_reserve(guard, tmp_path):
    assert guard.ask("fallocate -l 35M image; touch $TOP/pool/one-7").startswith("CP SUCCESS 7 ")
    assert guard.files() == []
    assert (tmp_path / "pool/one-7").exists()
    assert guard.ask("fallocate -l 35M image", "fs") == f"CP SUCCESS 7 {guard.disk}/image raw\n"
    assert guard.files() == ["image"]


@pytest.mark.parametrize("driver", ["ceph", "fs"])
def test_image_that_does_not_fit_is_stopped_and_leaves_nothing(guard, driver):
    assert guard.ask(OVERFLOW, driver).startswith("CP FAILURE 7 Not enough free space for this image")
    assert (guard.files(), guard.used()) == ([], 0)


def test_only_the_largest_of_simultaneous_images_is_stopped(guard, tmp_path):
    guard.send("fallocate -l 6500K image; until test -e $TOP/go; do sleep 0.1; done", "fs", image=8)
    wait_until("the small image", guard.used)
    assert guard.ask("fallocate -l 30M image; flock image sleep 60").startswith("CP FAILURE 7 Not enough")
    (tmp_path / "go").touch()
    assert guard.process.stdout.readline().startswith("CP SUCCESS 8 ")


def test_small_image_stays_while_the_large_one_is_being_deleted(tmp_path, monkeypatch):
    large, small = (tmp_path / f"{workspace.PREFIX}{name}" for name in ("large", "small"))
    large.write_bytes(bytes(workspace.MIB))
    small.write_bytes(b"data")

    def count_bytes(path, count=workspace.count_bytes):
        if large.stat().st_size:
            large.rename(f"{large}{workspace.DELETING}")
            large.touch()
        return count(path)

    monkeypatch.setattr(workspace, "measure", lambda _parent: workspace.Space(free=90, reserve=100))
    monkeypatch.setattr(workspace, "count_bytes", count_bytes)
    assert not workspace.must_yield(small, tmp_path)
    Path(f"{large}{workspace.DELETING}").unlink()
    assert workspace.must_yield(small, tmp_path)


@pytest.mark.parametrize(
    ("elapsed_s", "free", "yields", "is_marked"),
    [(60, 90, False, True), (60, 70, True, True), (600, 90, True, False), (60, 200, False, False)],
)
def test_small_image_waits_minutes_for_the_space_of_an_evicted_one(
    tmp_path, monkeypatch, elapsed_s, free, yields, is_marked
):
    large, small = (tmp_path / f"{workspace.PREFIX}{name}" for name in ("large", "small"))
    large.write_bytes(bytes(workspace.MIB))
    monkeypatch.setattr(workspace, "measure", lambda _path: workspace.Space(90, 100))
    workspace.evict(large)
    workspace.sweep(tmp_path)
    small.write_bytes(b"data")
    marker = large.with_suffix(workspace.FREEING)
    os.utime(marker, (0, marker.stat().st_mtime - elapsed_s))
    monkeypatch.setattr(workspace, "measure", lambda _path: workspace.Space(free, 100))
    assert (workspace.must_yield(small, tmp_path), marker.exists()) == (yields, is_marked)


def test_full_disk_refuses_a_copy_but_not_a_deletion(guard, tmp_path):
    (guard.disk / "other").write_bytes(bytes(37 * workspace.MIB))
    assert "can spare 0 MiB" in guard.ask("touch $TOP/ran")
    assert not (tmp_path / "ran").exists()
    assert guard.ask("rm other", "fs", action="RM").startswith("RM SUCCESS 7 ")


@pytest.mark.parametrize("existed", [False, True])
def test_failure_removes_only_an_rbd_image_that_it_created(guard, tmp_path, existed):
    if existed:
        (tmp_path / "pool/one-7").touch()
    assert guard.ask("touch image $TOP/pool/one-7; false") == f"CP FAILURE 7 {guard.disk}/image raw\n"
    assert (guard.files(), (tmp_path / "pool/one-7").exists()) == ([], existed)


def test_killed_leader_leaves_nothing_on_the_bridge(guard):
    guard.send("flock image sh -c 'fallocate -l 9M image; sleep 60'")
    wait_until("the copy", guard.used)
    guard.process.kill()
    wait_until("the cleanup", lambda: (guard.files(), guard.used()) == ([], 0))


def test_next_leader_deletes_an_abandoned_workspace(guard, tmp_path):
    guard.disk = tmp_path / "datastore"
    (guard.disk / f"{workspace.PREFIX}1/partial").mkdir(parents=True)
    (guard.disk / "image").touch()
    guard.ask("true", "fs", action="MONITOR")
    wait_until("the cleanup", lambda: guard.files() == ["image"])


def test_operators_staging_directory_is_used(guard):
    assert f"{guard.disk}/own/image" in guard.ask("true", template=f"<STAGING_DIR>{guard.disk}/own</STAGING_DIR>")


def test_driver_chooses_the_bridge(guard, tmp_path):
    (tmp_path / "datastore").mkdir()
    (tmp_path / "datastore/libfs.sh").write_text('get_destination_host() { echo "${BRIDGE_LIST#* }"; }')
    assert guard.ask("true", bridge="down node2").startswith("CP SUCCESS")
    assert guard.ask("true", bridge="node1 down").startswith("CP FAILURE 7 The connection to down")


def test_restore_that_does_not_fit_is_stopped(guard):
    script = "cd $TMPDIR; mkdir restore; cd restore; flock image sh -c 'fallocate -l 37000K image; sleep 60'"
    assert "Not enough free space" in guard.ask(script)
    wait_until("the cleanup", lambda: guard.used() == 0)


@pytest.mark.parametrize("owner", ["", ".user-5"])
def test_upload_is_deleted_even_after_a_failed_copy_and_other_sources_stay(guard, tmp_path, owner):
    (tmp_path / "web1").mkdir()
    other, upload = tmp_path / "web1/disk.img", tmp_path / "web1" / ("a" * 32 + owner)
    for path in (other, upload):
        path.touch()
        assert "RESTRICTED_DIRS" in guard.ask("", path=path, template="<RESTRICTED_DIRS>/</RESTRICTED_DIRS>")
    wait_until("the deletion", lambda: not upload.exists())
    assert other.exists()


def test_scratch_file_stays_while_it_is_open(tmp_path):
    directory = scratch.Scratch(tmp_path)
    directory.create()
    (directory.path / "left").touch()
    with (directory.path / "open").open("w"):
        directory.sweep(0)
        assert (directory.path / "left").exists()
        directory.sweep(scratch.IDLE_S + 1)
    assert [path.name for path in directory.path.iterdir()] == ["open"]


@pytest.mark.parametrize(("system", "reserve"), [(True, 200), (False, 10)])
def test_only_a_system_disk_reserves_more_than_10_gib(monkeypatch, tmp_path, system, reserve):
    status = SimpleNamespace(f_blocks=2100, f_bfree=600, f_bavail=500, f_frsize=workspace.GIB)
    monkeypatch.setattr(os, "statvfs", lambda _path: status)
    monkeypatch.setattr(workspace, "SYSTEM_DATA", tmp_path if system else "/proc")
    assert workspace.measure(tmp_path).spare == (500 - reserve) * workspace.GIB


BRIDGE = "<BRIDGE_LIST>node1</BRIDGE_LIST>"


@pytest.mark.parametrize(
    ("action", "text", "attribute"),
    [
        ("MKFS", request("ceph", BRIDGE, "<FS>ext4</FS>"), staging.STAGING_DIR),
        ("MKFS", request("ceph", BRIDGE), ""),
        ("CLONE", request("ceph", BRIDGE), ""),
        ("CLONE", request("fs"), staging.BASE_PATH),
        ("MKFS", request("fs"), staging.BASE_PATH),
        ("MKFS", request("fs", image="<FORMAT>save_as</FORMAT>"), ""),
        ("CP", request("fs", BRIDGE), staging.STAGING_DIR),
        ("CP", request("fs", "<NFS_AUTO_ENABLE>YES</NFS_AUTO_ENABLE>"), ""),
        ("CP", request("restic"), ""),
    ],
)
def test_only_actions_that_write_files_get_a_workspace(action, text, attribute):
    assert staging.select_attribute(action, fromstring(text)) == attribute
