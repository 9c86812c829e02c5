# SPDX-License-Identifier: Apache-2.0
"""Health checks of the shared storage."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import storage
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeValues
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import Mount
from ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps import NAMED
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.limit import check_limit

from ..clouds import Break, Fault, Scene, check, check_texts, fails, says
from ..probing import ask


def has(**values: object) -> Break:
    return says("node2", "share", **values)


FAULTS: dict[str, Fault] = {
    "images are not on shared storage": (
        lambda scene: setattr(scene, "cloud", replace(scene.cloud, share="")),
        ["images_unshared"],
        "healthy",
        ("fe1", "healthy", "leader"),
    ),
    "storage is not mounted": (
        has(path="/x", mounted=False),
        ["share_missing"],
        "degraded",
        ("node2", "degraded", "shared storage not mounted"),
    ),
    "storage of another cloud": (
        has(sentinel="another's"),
        ["share_strange"],
        "degraded",
        ("node2", "degraded", "wrong shared storage mounted"),
    ),
    "storage without a sentinel": (has(sentinel=None), ["share_strange"], "degraded", ("node2", "degraded", "")),
    "full storage": (has(free=4 << 30), ["share_full"], "degraded", ("node2", "degraded", "shared storage full")),
    "storage at the free-space limit": (has(free=5 << 30), [], "healthy", ("node2", "healthy", "MONITORED, 0 VMs")),
    "storage of unknown size": (has(size=0, free=0), [], "healthy", ("node2", "healthy", "")),
    "NFS 3": (
        has(fstype="nfs", path="/x"),
        ["share_nfs3"],
        "healthy",
        ("node2", "healthy", "MONITORED, 0 VMs"),
    ),
    "NFS 4": (has(fstype="nfs4"), [], "healthy", ("node2", "healthy", "MONITORED, 0 VMs")),
    "write-behind": (has(write_behind="one"), ["share_write_behind"], "healthy", ("node2", "healthy", "")),
    "CephFS without recovery": (has(recovers=False), ["share_no_recovery"], "healthy", ("node2", "healthy", "")),
    "storage that oneadmin cannot read": (
        has(sentinel=None, readable=False, writable=False, reason="permission denied"),
        ["share_unwritable"],
        "degraded",
        ("node2", "degraded", ""),
    ),
    "unwritable storage": (
        has(writable=False, reason="permission denied"),
        ["share_unwritable"],
        "degraded",
        ("node2", "degraded", "shared storage not writable"),
    ),
    "unresponsive storage": (
        fails("node2", "share", "no response within 5 s"),
        ["share_silent"],
        "degraded",
        ("node2", "degraded", "shared storage unresponsive"),
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_run_advised_for_a_missing_mount_passes_the_limit_check() -> None:
    scene = Scene()
    has(path="/x", mounted=False)(scene)
    (problem,) = scene.verdict().problems
    found = NAMED.search(problem.next_step)
    assert found is not None
    run = found[2].split()[1:] if found[2] else scene.groups
    assert check_limit(scene.groups, run) == []


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/storage.txt", FAULTS, storage.KINDS)


def test_mount_is_found_in_mountinfo(fixtures: Path) -> None:
    text = (fixtures / "cloud/mountinfo.txt").read_text()
    assert storage.mounted_at(text, "/var/lib/one/datastores") == ("fuse.glusterfs", "10.213.92.51:/one")
    assert storage.mounted_at(text, "/var/lib/one") is None
    twice = text + text.replace("10.213.92.51:/one", "elsewhere:/two")
    assert storage.mounted_at(twice, "/var/lib/one/datastores") == ("fuse.glusterfs", "elsewhere:/two")


def test_plain_directory_is_reported_as_not_mounted(tmp_path: Path) -> None:
    answer = ask(storage.probe_storage, path=str(tmp_path), sentinel=".sentinel", belongs_to="ours", owner=os.getuid())
    assert (answer["mounted"], answer["failure"]) == (False, None)


def on_a_mount(monkeypatch: pytest.MonkeyPatch, folder: Path, owner: int, fstype="nfs4", options=()) -> ProbeValues:
    monkeypatch.setattr(storage, "read_mounts", lambda: {str(folder): Mount(fstype, "10.0.0.1:/one", options)})
    return ask(storage.probe_storage, path=str(folder), sentinel=".sentinel", belongs_to="ours", owner=owner)


def test_storage_probe_reports_a_writable_mount_and_cleans_up(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".sentinel").write_text("ours\n")
    os.chown(tmp_path, os.getuid(), os.getgid())
    answer = on_a_mount(monkeypatch, tmp_path, os.getuid())
    assert (answer["sentinel"], answer["wanted"], answer["source"]) == ("ours", "ours", "10.0.0.1:/one")
    assert (answer["writable"], answer["reason"]) == (True, None)
    assert 0 < answer["free"] <= answer["size"]
    assert [item.name for item in tmp_path.iterdir()] == [".sentinel"]


def test_storage_probe_reports_an_unwritable_mount(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for folder in (tmp_path, *tmp_path.parents[:2]):
        folder.chmod(0o755)
    answer = on_a_mount(monkeypatch, tmp_path, 9869)
    assert (answer["sentinel"], answer["writable"], answer["reason"]) == (None, False, "permission denied")


def test_write_behind_is_read_from_the_gluster_client(tmp_path, monkeypatch):
    for translator, volume in (("my-vms-open-behind", None), ("my-vms-write-behind", "my-vms")):
        (tmp_path / ".meta/graphs/active" / translator).mkdir(parents=True)
        assert on_a_mount(monkeypatch, tmp_path, os.getuid(), "fuse.glusterfs")["write_behind"] == volume


def test_cephfs_recovery_is_read_from_the_live_mount(tmp_path, monkeypatch):
    assert on_a_mount(monkeypatch, tmp_path, os.getuid(), "ceph", ("rw", "recover_session=clean"))["recovers"]
    assert not on_a_mount(monkeypatch, tmp_path, os.getuid(), "ceph", ("rw",))["recovers"]
