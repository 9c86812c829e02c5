# SPDX-License-Identifier: Apache-2.0
"""The switch of a VM's disks."""

from __future__ import annotations

import itertools

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.disks import switch
from ansible_collections.nebula.ha.plugins.daemons.lib.disks.rbd import DiskError, Image

PLAN = switch.Plan(
    images=[switch.Replacement(Image("one/one-5"), "one/staged")],
    files={"disk.2": "staged"},
    obsolete=["disk.2.snap"],
    rollbacks=[switch.Rollback(Image("one/one-sys-7-1"), "nebula_vm_7", 4)],
)
NEW = {"one/one-5": "new", "one/one-sys-7-1": "saved", "one/one-5-8-0": "another VM's"}


def prepare(pool, directory):
    pool.clear()
    pool.add("one/one-5", "old", "3")
    pool.add("one/one-5-1:2", "older", "1", "2")
    pool.add("one/one-5-8-0", "another VM's")
    pool.add("one/staged", "new")
    pool.add("one/one-sys-7-1", "old", "0", "nebula_vm_7", "nebula_backup_ab")
    (directory / "disk.2.snap").mkdir(parents=True)
    (directory / "disk.2").write_text("old")
    (directory / "staged").write_text("new")


def kill_at(step):
    steps = itertools.count()

    def before(_words):
        if next(steps) == step:
            raise SystemExit

    return before


@pytest.mark.parametrize("features", [("object-map",), ()])
def test_switch_killed_at_any_step_leaves_all_old_disks_or_all_new_ones(pool, tmp_path, features):
    outcomes = set()
    for step in itertools.count():
        directory = tmp_path / str(step)
        prepare(pool, directory)
        pool["one/one-sys-7-1"].features = features
        old, pool.before = pool.read(), kill_at(step)
        try:
            switch.commit(directory, PLAN)
            break
        except SystemExit:
            switch.finish(directory)
        outcomes.add(outcome := (directory / "disk.2").read_text())
        assert pool.read() == (old if outcome == "old" else NEW)
        assert (directory / "disk.2.snap").exists() == (outcome == "old")
        assert pool["one/one-sys-7-1"].size == 4
        assert not switch.is_pending(directory)
    assert outcomes == {"old", "new"}


def test_rollback_removes_only_the_base_of_backups(pool, tmp_path):
    prepare(pool, tmp_path)
    switch.commit(tmp_path, PLAN)
    assert list(pool["one/one-sys-7-1"].snapshots) == ["0", "nebula_vm_7"]


@pytest.mark.parametrize("missing", ["image", "file"])
def test_missing_new_disk_changes_nothing(pool, tmp_path, missing):
    prepare(pool, tmp_path)
    if missing == "image":
        del pool["one/staged"]
    else:
        (tmp_path / "staged").unlink()
    old = pool.read()
    with pytest.raises((DiskError, OSError), match="staged"):
        switch.commit(tmp_path, PLAN)
    switch.finish(tmp_path)
    assert pool.read() == old
