# SPDX-License-Identifier: Apache-2.0
"""How a fetched file reaches its target."""

from contextlib import nullcontext
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import files
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError


def fetch(monkeypatch, target, write):
    monkeypatch.setattr(files, "_open_backup", lambda *_: nullcontext(("backup 1.0", [])))
    monkeypatch.setattr(files, "_write", lambda _disks, _request, partial: write(partial))
    list(files.fetch(None, files.Request("web1", "", "/a"), target))


def test_target_needs_no_hard_links(monkeypatch, tmp_path):
    monkeypatch.setattr("os.link", Mock(side_effect=PermissionError))
    fetch(monkeypatch, tmp_path / "a", lambda partial: partial.write_text("data"))
    (file,) = tmp_path.iterdir()
    assert (file.name, file.read_text(), file.stat().st_mode & 0o777) == ("a", "data", 0o600)


def test_file_that_appears_meanwhile_stays(monkeypatch, tmp_path):
    with pytest.raises(CloudError, match="exists"):
        fetch(monkeypatch, tmp_path / "a", lambda _partial: (tmp_path / "a").write_text("other"))
    assert [file.read_text() for file in tmp_path.iterdir()] == ["other"]
