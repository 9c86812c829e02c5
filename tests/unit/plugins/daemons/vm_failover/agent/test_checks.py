# SPDX-License-Identifier: Apache-2.0
"""The agent's checks of disk and storage."""

from __future__ import annotations

import errno
import os
import random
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
    assert (checks.SharedStorage(share, "node0").works(), list(share.iterdir())) == (False, [])
    checks.MOUNTS.write_text(mounts)
    assert checks.SharedStorage(share, "node0").works()


@pytest.mark.parametrize(("error", "works"), [("ENOSPC", True), ("EACCES", True), ("EIO", False), ("ESTALE", False)])
def test_full_storage_does_not_count_as_lost(share, monkeypatch, error, works):
    monkeypatch.setattr(checks, "_write", raising(getattr(errno, error)))
    assert checks.SharedStorage(share, "node0").works() is works


# The format of the messages is that of rados 16.2.15.
@pytest.mark.parametrize(
    ("script", "works"),
    [
        ('echo " error stat-ing $7/$9: (2) No such file or directory" >&2; exit 1', True),
        ('echo " error stat-ing $7/$9: (108) Cannot send after transport endpoint shutdown" >&2; exit 1', None),
        ('echo "error opening pool $7: (2) No such file or directory" >&2; exit 1', None),
        ("exec sleep 60", False),
        ('echo " error stat-ing $7/$9: (110) Connection timed out" >&2; exit 1', False),
    ],
)
def test_ceph_check_succeeds_only_if_an_osd_answers_and_fails_only_if_nothing_does(
    tmp_path, monkeypatch, script, works
):
    (tmp_path / "rados").write_text(f"#!/bin/sh\n{script}\n")
    (tmp_path / "rados").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    if "sleep" in script:
        monkeypatch.setattr(checks, "CEPH_TIMEOUT_S", 0.05)
    assert checks.ceph_works(Ceph("ceph.conf", "one", "one")) is works


def test_time_in_which_the_check_cannot_tell_does_not_count_as_an_outage(clock):
    results = iter([True, None, False])
    check = checks.StorageCheck("Ceph", lambda: next(results))
    check.update()
    clock.now += 500
    check.update()
    assert (check.is_known, check.is_failing()) == (False, False)
    clock.now += 20
    check.update()
    assert (check.is_failing(), check.seconds()) == (True, -20)


def test_nfs_byte_count_takes_only_what_the_server_has_completed_for_the_mount():
    generator = random.Random(7)
    for _case in range(100):
        mounts = {f"/srv/{'a' * size}": [generator.randrange(1 << 50) for _ in range(8)] for size in range(1, 4)}
        blocks = [
            f"device nas:/{path} mounted on {path} with fstype nfs4 statvers=1.1\n\tage:\t5\n"
            f"\tbytes:\t{' '.join(map(str, values))} \n\tper-op statistics\n"
            for path, values in mounts.items()
        ] + ["device tmpfs mounted on /run with fstype tmpfs\n", "\n", "device\n"]
        generator.shuffle(blocks)
        assert checks.count_nfs_bytes("".join(blocks), "/srv/aa") == sum(mounts["/srv/aa"][4:6])
        assert checks.count_nfs_bytes("".join(blocks), "/run") == 0


def test_storage_uptime_is_counted_anew_after_a_failed_or_hung_check(clock):
    results = iter([True, True, False, True, True])
    check, seen = checks.StorageCheck("Ceph", lambda: next(results)), []
    assert check.seconds() < 0
    for _check in range(4):
        check.update()
        clock.now += 2
        seen.append(check.seconds())
    clock.now += 58
    assert [*seen, check.seconds()] == [2, 4, -4, 2, -60]
    check.update()
    assert check.seconds() == 0


def test_slow_checks_that_succeed_keep_the_storage_uptime(clock):
    check = checks.StorageCheck("Ceph", lambda: True)
    check.update()
    for _check in range(5):
        clock.now += checks.CEPH_INTERVAL_S + 10
        check.update()
    assert check.seconds() == 70


@pytest.mark.parametrize(("error", "seconds"), [(errno.EIO, 5), (errno.EROFS, 5), (errno.ENOSPC, 0)])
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
