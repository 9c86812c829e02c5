# SPDX-License-Identifier: Apache-2.0
"""The exit statuses of rbd 18.2."""

from errno import EIO, EROFS
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.disks import rbd


def roll_back(monkeypatch, *statuses):
    run = Mock(side_effect=[Mock(returncode=status, stdout=b"", stderr=b"rollback failed") for status in statuses])
    monkeypatch.setattr(rbd.process.subprocess, "run", run)
    monkeypatch.setattr(rbd, "RETRY_S", 0)
    rbd.Image("one/one-5").roll_back("nebula_vm_7")
    return run.call_count


def test_rollback_waits_for_the_lock_of_a_killed_qemu(monkeypatch):
    assert roll_back(monkeypatch, EROFS, EROFS, 0) == 3


@pytest.mark.parametrize(("status", "seconds"), [(EIO, 90), (EROFS, 0)])
def test_rollback_gives_up_on_another_error_or_a_lasting_lock(monkeypatch, status, seconds):
    monkeypatch.setattr(rbd, "LOCK_S", seconds)
    with pytest.raises(rbd.DiskError, match="rollback failed"):
        roll_back(monkeypatch, status, 0)
