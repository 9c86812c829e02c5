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

from ..clouds import Break, Case, Scene, assert_catalog_is_covered, assert_reported, fails, says
from ..probing import ask


def has(**values: object) -> Break:
    return says("node2", "share", **values)


CASES = {
    "images are not on shared storage": Case(
        lambda scene: setattr(scene, "cloud", replace(scene.cloud, share="")),
        {"images_unshared": [None]},
        "healthy",
        ("fe1", "healthy", "leader"),
    ),
    "storage is not mounted": Case(
        has(path="/x", mounted=False),
        {"share_missing": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage not mounted"),
        ["/x on node2"],
    ),
    "storage of another cloud": Case(
        has(sentinel="another's"),
        {"share_strange": ["node2"]},
        "degraded",
        ("node2", "degraded", "wrong shared storage mounted"),
        ["contains 'another's' instead of 'ours'"],
    ),
    "storage without a sentinel": Case(
        has(sentinel=None),
        {"share_strange": ["node2"]},
        "degraded",
        ("node2", "degraded", ""),
        [".nebula-share is missing"],
    ),
    "full storage": Case(
        has(free=4 << 30),
        {"share_full": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage full"),
        ["4 GiB of 100 GiB free"],
    ),
    "storage at the free-space limit": Case(has(free=5 << 30), {}, "healthy", ("node2", "healthy", "MONITORED, 0 VMs")),
    "storage of unknown size": Case(has(size=0, free=0), {}, "healthy", ("node2", "healthy", "")),
    "NFS 3": Case(
        has(fstype="nfs", path="/x"),
        {"share_nfs3": ["node2"]},
        "healthy",
        ("node2", "healthy", "MONITORED, 0 VMs"),
        ["unmount /x"],
    ),
    "NFS 4": Case(has(fstype="nfs4"), {}, "healthy", ("node2", "healthy", "MONITORED, 0 VMs")),
    "write-behind": Case(
        has(write_behind="one"),
        {"share_write_behind": ["node2"]},
        "healthy",
        ("node2", "healthy", ""),
        ["gluster volume set one"],
    ),
    "CephFS without recovery": Case(
        has(recovers=False), {"share_no_recovery": ["node2"]}, "healthy", ("node2", "healthy", "")
    ),
    "storage that oneadmin cannot read": Case(
        has(sentinel=None, readable=False, writable=False, reason="permission denied"),
        {"share_unwritable": ["node2"]},
        "degraded",
        ("node2", "degraded", ""),
    ),
    "unwritable storage": Case(
        has(writable=False, reason="permission denied"),
        {"share_unwritable": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage not writable"),
        ["permission denied"],
    ),
    "unresponsive storage": Case(
        fails("node2", "share", "no response within 5 s"),
        {"share_silent": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage unresponsive"),
        ["no response within 5 s"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_shared_storage_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_run_advised_for_a_missing_mount_passes_the_limit_check() -> None:
    scene = Scene()
    has(path="/x", mounted=False)(scene)
    (problem,) = scene.verdict().problems
    found = NAMED.search(problem.next_step)
    assert found is not None
    run = found[2].split()[1:] if found[2] else scene.groups
    assert check_limit(scene.groups, run) == []


def test_every_problem_code_and_next_step_has_a_case() -> None:
    assert_catalog_is_covered(CASES, storage.KINDS)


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
