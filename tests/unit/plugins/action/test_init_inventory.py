# SPDX-License-Identifier: Apache-2.0
"""Writing the inventory to a file system without file modes."""

import os
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.action import init_inventory
from ansible_collections.nebula.ha.plugins.plugin_utils._init.model import Proposal, ProposalError


def test_windows_drive_is_refused_and_nothing_is_left(tmp_path, monkeypatch):
    with monkeypatch.context() as drive:
        drive.setattr(init_inventory, "os", SimpleNamespace(fstat=lambda _file: os.stat_result([0o100777] + [0] * 9)))
        with pytest.raises(ProposalError, match=r"mode 777, as on a Windows drive.* -e init_inventory="):
            init_inventory.write(tmp_path / "mine", Proposal())
    assert not list(tmp_path.iterdir())
    init_inventory.write(tmp_path / "mine", Proposal())
    assert sorted(path.name for path in (tmp_path / "mine").iterdir()) == ["group_vars", "hosts.yml"]
