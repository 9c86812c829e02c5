# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.ceph_osd import activate
from ansible_collections.nebula.ha.plugins.module_utils._ceph import devices
from ansible_collections.nebula.ha.plugins.module_utils._ceph.disks import Device
from ansible_collections.nebula.ha.plugins.module_utils._ceph.label import Label

from tests.unit.plugins.module_utils._ceph.recorded import FSID, LABEL, UUID


@pytest.fixture
def commands(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[list[str]]:
    """Provide another OSD's disk, a DB device, and a multipath device with one path. Return the commands that run."""
    found: list[list[str]] = []
    own = Label("a", FSID, 1)
    disks = {"/disks/other": Label("b", FSID, 2), "/disks/db": Label("a"), "/disks/path": own, "/disks/multipath": own}
    monkeypatch.setattr(devices, "find_labelled", lambda: [Device(path, label=disks[path]) for path in disks])
    monkeypatch.setattr(devices, "is_busy", lambda path: path == "/disks/path")
    monkeypatch.setattr(activate, "run", found.append)
    (tmp_path / "block").symlink_to("/disks/other")
    return found


def test_renamed_osd_disk_is_found_by_its_label(tmp_path: Path, commands: list[list[str]]) -> None:
    (tmp_path / "fsid").write_text("a\n")
    assert activate.main([str(tmp_path)]) == 0
    assert (tmp_path / "block").readlink() == Path("/disks/multipath")
    assert "--dev=/disks/multipath" in commands[0] and commands[1][-1] == "/disks/multipath"


@pytest.mark.parametrize("uuid", ["gone", "", None])
def test_osd_activation_fails_instead_of_using_another_disk(
    tmp_path: Path, commands: list[list[str]], uuid: str | None
) -> None:
    if uuid is not None:
        (tmp_path / "fsid").write_text(uuid)
    assert (activate.main([str(tmp_path)]), commands) == (1, [])


@pytest.mark.parametrize(
    ("contents", "uuid", "stays"),
    [
        pytest.param(bytes(4096), UUID, False, id="blank replacement"),
        pytest.param(LABEL, "gone", False, id="disk of another OSD"),
        pytest.param(LABEL, UUID, True, id="own disk that is busy or not scanned"),
        pytest.param(None, UUID, True, id="unreadable disk"),
        pytest.param(bytes(4096), "", True, id="OSD in creation"),
    ],
)
def test_failed_osd_activation_removes_a_block_link_that_points_to_a_foreign_disk(
    tmp_path, commands, contents, uuid, stays
):
    disk, link = tmp_path / "disk", tmp_path / "block"
    if contents:
        disk.write_bytes(contents)
    link.unlink()
    link.symlink_to(disk)
    (tmp_path / "fsid").write_text(uuid)
    assert (activate.main([str(tmp_path)]), link.is_symlink(), commands) == (1, stays, [])


def test_failed_osd_activation_never_deletes_a_regular_block_file(tmp_path, commands):
    (tmp_path / "block").unlink()
    (tmp_path / "block").write_bytes(b"data behind a damaged label")
    (tmp_path / "fsid").write_text(UUID)
    assert (activate.main([str(tmp_path)]), (tmp_path / "block").exists()) == (1, True)
