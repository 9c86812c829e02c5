# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.ceph_osd import activate
from ansible_collections.nebula.ha.plugins.module_utils.ceph import devices
from ansible_collections.nebula.ha.plugins.module_utils.ceph.disks import Device
from ansible_collections.nebula.ha.plugins.module_utils.ceph.label import Label


@pytest.fixture
def commands(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[list[str]]:
    """Provide another OSD's disk, and a multipath device with one of its paths. Return the commands that are run."""
    found: list[list[str]] = []
    disks = {"/disks/other": "b", "/disks/path": "a", "/disks/multipath": "a"}
    monkeypatch.setattr(devices, "find_labelled", lambda: [Device(path, label=Label(disks[path])) for path in disks])
    monkeypatch.setattr(devices, "is_busy", lambda path: path == "/disks/path")
    monkeypatch.setattr(activate, "run", found.append)
    (tmp_path / "block").symlink_to("/disks/other")
    return found


def test_a_renamed_disk_is_found_by_its_label(tmp_path: Path, commands: list[list[str]]) -> None:
    (tmp_path / "fsid").write_text("a\n")
    assert activate.main([str(tmp_path)]) == 0
    assert (tmp_path / "block").readlink() == Path("/disks/multipath")
    assert "--dev=/disks/multipath" in commands[0] and commands[1][-1] == "/disks/multipath"


@pytest.mark.parametrize("uuid", ["gone", "", None])
def test_no_other_disk_is_used(tmp_path: Path, commands: list[list[str]], uuid: str | None) -> None:
    if uuid is not None:
        (tmp_path / "fsid").write_text(uuid)
    assert (activate.main([str(tmp_path)]), commands) == (1, [])
