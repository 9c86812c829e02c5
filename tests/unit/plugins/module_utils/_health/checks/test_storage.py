# SPDX-License-Identifier: Apache-2.0
"""Health checks of the shared storage."""

from __future__ import annotations

import os
import tempfile
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import storage
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeValues
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import Mount
from ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps import NAMED
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.limit import check_limit

from ..clouds import Case, Injection, Scenario, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns
from ..probing import run_probe


def storage_has(**values: object) -> Injection:
    return probe_returns("node2", "share", **values)


CASES = {
    "images are not on shared storage": Case(
        lambda scenario: setattr(scenario, "cloud", replace(scenario.cloud, share="")),
        {"images_unshared": [None]},
        "healthy",
        ("fe1", "healthy", "leader"),
    ),
    "storage is not mounted": Case(
        storage_has(path="/x", mounted=False),
        {"share_missing": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage not mounted"),
        ["/x on node2"],
    ),
    "storage of another cloud": Case(
        storage_has(sentinel="another's"),
        {"share_strange": ["node2"]},
        "degraded",
        ("node2", "degraded", "wrong shared storage mounted"),
        ["contains 'another's' instead of 'ours'"],
    ),
    "storage without a sentinel": Case(
        storage_has(sentinel=None),
        {"share_strange": ["node2"]},
        "degraded",
        ("node2", "degraded", ""),
        [".nebula-share is missing"],
    ),
    "full storage": Case(
        storage_has(free=4 << 30),
        {"share_full": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage full"),
        ["4 GiB of 100 GiB free"],
    ),
    "storage at the free-space limit": Case(
        storage_has(free=5 << 30), {}, "healthy", ("node2", "healthy", "MONITORED, 0 VMs")
    ),
    "storage of unknown size": Case(storage_has(size=0, free=0), {}, "healthy", ("node2", "healthy", "")),
    "NFS 3": Case(
        storage_has(fstype="nfs", path="/x"),
        {"share_nfs3": ["node2"]},
        "healthy",
        ("node2", "healthy", "MONITORED, 0 VMs"),
        ["unmount /x"],
    ),
    "NFS 4": Case(storage_has(fstype="nfs4"), {}, "healthy", ("node2", "healthy", "MONITORED, 0 VMs")),
    "write-behind": Case(
        storage_has(write_behind="one"),
        {"share_write_behind": ["node2"]},
        "healthy",
        ("node2", "healthy", ""),
        ["gluster volume set one"],
    ),
    "CephFS without recovery": Case(
        storage_has(recovers=False), {"share_no_recovery": ["node2"]}, "healthy", ("node2", "healthy", "")
    ),
    "storage that oneadmin cannot read": Case(
        storage_has(sentinel=None, readable=False, writable=False, reason="permission denied"),
        {"share_unwritable": ["node2"]},
        "degraded",
        ("node2", "degraded", ""),
    ),
    "unwritable storage": Case(
        storage_has(writable=False, reason="permission denied"),
        {"share_unwritable": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage not writable"),
        ["permission denied"],
    ),
    "unresponsive storage": Case(
        probe_fails("node2", "share", "no response within 5 s"),
        {"share_silent": ["node2"]},
        "degraded",
        ("node2", "degraded", "shared storage unresponsive"),
        ["no response within 5 s"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_shared_storage_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_playbook_command_advised_for_a_missing_mount_has_a_valid_limit() -> None:
    scenario = Scenario()
    storage_has(path="/x", mounted=False)(scenario)
    (problem,) = scenario.evaluate().problems
    found = NAMED.search(problem.next_step)
    assert found is not None
    run = found[2].split()[1:] if found[2] else scenario.groups
    assert check_limit(scenario.groups, run) == []


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, storage.KINDS)


def test_plain_directory_is_reported_as_not_mounted(tmp_path: Path) -> None:
    result = run_probe(
        storage.probe_storage, path=str(tmp_path), sentinel=".sentinel", belongs_to="ours", owner=os.getuid()
    )
    assert (result["mounted"], result["failure"]) == (False, None)


def probe_mount(monkeypatch: pytest.MonkeyPatch, directory: Path, owner: int, fstype="nfs4", options=()) -> ProbeValues:
    monkeypatch.setattr(storage, "read_mounts", lambda: {str(directory): Mount(fstype, "10.0.0.1:/one", options)})
    return run_probe(storage.probe_storage, path=str(directory), sentinel=".sentinel", belongs_to="ours", owner=owner)


def test_storage_probe_reports_a_writable_mount_and_cleans_up(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".sentinel").write_text("ours\n")
    os.chown(tmp_path, os.getuid(), os.getgid())
    result = probe_mount(monkeypatch, tmp_path, os.getuid())
    assert (result["sentinel"], result["wanted"], result["source"]) == ("ours", "ours", "10.0.0.1:/one")
    assert (result["writable"], result["reason"]) == (True, None)
    assert 0 < result["free"] <= result["size"]
    assert [item.name for item in tmp_path.iterdir()] == [".sentinel"]


def test_storage_probe_reports_an_unwritable_mount(monkeypatch: pytest.MonkeyPatch) -> None:
    with tempfile.TemporaryDirectory() as directory:  # another user cannot enter the parents of tmp_path
        Path(directory).chmod(0o755)
        result = probe_mount(monkeypatch, Path(directory), 9869)
    assert (result["sentinel"], result["writable"], result["reason"]) == (None, False, "permission denied")


def test_write_behind_setting_is_read_from_the_glusterfs_client(tmp_path, monkeypatch):
    for translator, volume in (("my-vms-open-behind", None), ("my-vms-write-behind", "my-vms")):
        (tmp_path / ".meta/graphs/active" / translator).mkdir(parents=True)
        assert probe_mount(monkeypatch, tmp_path, os.getuid(), "fuse.glusterfs")["write_behind"] == volume


def test_cephfs_option_recover_session_is_read_from_the_active_mount(tmp_path, monkeypatch):
    assert probe_mount(monkeypatch, tmp_path, os.getuid(), "ceph", ("rw", "recover_session=clean"))["recovers"]
    assert not probe_mount(monkeypatch, tmp_path, os.getuid(), "ceph", ("rw",))["recovers"]
