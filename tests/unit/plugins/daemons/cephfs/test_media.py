# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import signal
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.cephfs import media, supervisor
from ansible_collections.nebula.ha.plugins.module_utils._system import domain_files

from tests.support.domain_status import write_status


@pytest.fixture
def cd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The context CD of VM 7, on storage that is not mounted. virsh logs its calls, and fails once if told to."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(domain_files, "STATUS_DIRECTORY", tmp_path)
    monkeypatch.setattr(media, "POLL_S", 0.01)
    monkeypatch.setattr(media, "RETRY_S", 0)
    Path("virsh").write_text('#!/bin/sh\necho "$3 $4 $5" >>calls\n! rm busy')
    Path("virsh").chmod(0o755)
    Path("share").mkdir()
    write_status(tmp_path, 7, hda=f"{tmp_path}/share/disk.2", vdb=f"{tmp_path}/share/disk.1")
    write_status(tmp_path, 8, hda=f"{tmp_path}/shared-elsewhere/disk.2")
    return tmp_path / "share/disk.2"


def test_supervisor_reinserts_a_cd_once_its_client_has_mounted(cd: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(signal, "signal", lambda *_arguments: None)
    client = "[ ! -e calls ] && touch share/disk.1 share/disk.2 && until [ -s calls ]; do sleep 0.01; done"
    assert supervisor.main(["asok", "timeout", "60", "sh", "-c", client, str(cd.parent)]) == 0
    assert Path("calls").read_text() == f"one-7 hda {cd.parent}/./disk.2\n"


def test_change_that_libvirt_refuses_is_repeated(cd: Path) -> None:
    cd.touch()
    Path("busy").touch()
    media.reinsert_all(str(cd.parent), media.list_cds(str(cd.parent)))
    assert Path("calls").read_text().count("one-7") == 2


@pytest.mark.parametrize("restarted", [True, False], ids=["restarted", "ejected"])
def test_drive_that_has_changed_since_the_remount_is_left_alone(cd: Path, restarted: bool) -> None:
    stale = media.list_cds(str(cd.parent))
    cd.touch()
    write_status(Path(), 7, 2, hda=str(cd)) if restarted else write_status(Path(), 7)
    media.reinsert_all(str(cd.parent), stale)
    assert stale and not Path("calls").exists()


def test_status_files_are_read_once_a_poll_while_nothing_is_mounted(cd: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for vm in range(10, 60):
        write_status(Path(), vm, hda=f"{cd}{vm}")
    stale = media.list_cds(str(cd.parent))
    listing = Mock(side_effect=[stale, []])
    monkeypatch.setattr(media, "list_cds", listing)
    media.reinsert_all(str(cd.parent), stale)
    assert (len(stale), listing.call_count) == (51, 2)


def test_spellings_of_a_path_alternate_and_name_the_same_file() -> None:
    path = "/var/lib/one//datastores/0/7/disk.2"
    other = media.respell(path)
    assert (other != path, os.path.normpath(other), media.respell(other)) == (True, os.path.normpath(path), path)
