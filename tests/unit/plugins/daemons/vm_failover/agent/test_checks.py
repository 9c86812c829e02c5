# SPDX-License-Identifier: Apache-2.0
"""The agent's checks of disk and storage."""

from __future__ import annotations

import errno
import os
import socket
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import checks
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph


@pytest.fixture
def clock(monkeypatch):
    found = SimpleNamespace(now=100.0)
    monkeypatch.setattr(checks, "time", SimpleNamespace(monotonic=lambda: found.now))
    return found


def raising(number):
    def fail(*_arguments):
        raise OSError(number, os.strerror(number))

    return fail


@pytest.fixture
def share(tmp_path, monkeypatch):
    (tmp_path / "share").mkdir()
    (tmp_path / "link").symlink_to("share")
    monkeypatch.setattr(checks, "MOUNTS", tmp_path / "mounts")
    checks.MOUNTS.write_text(f"nas:/one {tmp_path}/share nfs4 rw,hard 0 0\n")
    return tmp_path / "link"


def test_storage_check_passes_only_while_mounted(share):
    mounts = checks.MOUNTS.read_text()
    checks.MOUNTS.write_text(mounts.replace("/share ", "/share2 "))
    assert (checks.shared_storage_works(share, "node0"), list(share.iterdir())) == (False, [])
    checks.MOUNTS.write_text(mounts)
    assert checks.shared_storage_works(share, "node0")


@pytest.mark.parametrize(("error", "works"), [("ENOSPC", True), ("EACCES", True), ("EIO", False), ("ESTALE", False)])
def test_full_storage_does_not_count_as_lost(share, monkeypatch, error, works):
    monkeypatch.setattr(checks, "_write", raising(getattr(errno, error)))
    assert checks.shared_storage_works(share, "node0") is works


def test_ceph_check_falls_back_to_tcp_if_ping_is_not_permitted(tmp_path, monkeypatch):
    monkeypatch.setattr(checks, "find_reachable", raising(errno.EACCES))
    ceph = Ceph(str(tmp_path / "ceph.conf"), "", "")
    assert checks.ceph_works(ceph), "no monitor is known"
    with socket.socket() as monitor:
        monitor.bind(("127.0.0.1", 0))
        (tmp_path / "ceph.conf").write_text(f"mon_host = 127.0.0.1:{monitor.getsockname()[1]}\n")
        assert not checks.ceph_works(ceph)
        monitor.listen()
        assert checks.ceph_works(ceph)


def test_storage_uptime_is_counted_anew_after_a_failed_or_hung_check(clock):
    results = iter([True, True, False, True, True])
    check, seen = checks.StorageCheck(lambda: next(results)), []
    assert check.seconds() < 0
    for _check in range(4):
        check.update()
        clock.now += 2
        seen.append(check.seconds())
    clock.now += 58
    assert [*seen, check.seconds()] == [2, 4, -4, 2, -60]
    check.update()
    assert check.seconds() == 0


@pytest.mark.parametrize(("error", "seconds"), [(errno.EIO, 10), (errno.EROFS, 10), (errno.ENOSPC, 0)])
def test_disk_check_fails_on_io_errors_but_not_when_full(tmp_path, monkeypatch, clock, error, seconds):
    check = checks.DiskCheck(tmp_path / "alive")
    with monkeypatch.context() as patch:
        patch.setattr(checks, "_write", raising(error))
        for _check in range(2):
            check.update()
            clock.now += 5
    assert check.seconds() == seconds
    check.update()
    assert check.seconds() == 0
