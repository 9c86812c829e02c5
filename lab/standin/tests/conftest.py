"""Fixtures for the tests that use a real MariaDB."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.standin.tests import zone
from lab.standin.tests.zone import NUMBERS, Database, Oned, copy_database, leader_of, server_text, wait_for
from tests.support.pace import slowness


@pytest.fixture(scope="session")
def maria() -> Iterator[zone.Database]:
    if shutil.which("mariadb-install-db") is None:
        pytest.fail("mariadb-install-db is missing: install Debian's mariadb-server (make tools does)")
    # Avoid pytest's directory, because the path of a Unix socket must be short. Prefer tmpfs: these tests are not about
    # the disk, and other processes may keep it busy.
    memory = Path("/dev/shm")  # noqa: S108
    where = memory if memory.is_dir() and shutil.disk_usage(memory).free > 2**29 else None
    with tempfile.TemporaryDirectory(prefix="standin-", dir=where) as root, zone.database(Path(root)) as found:
        yield found


@pytest.fixture
def solo(maria: Database, tmp_path: Path) -> Iterator[Oned]:
    server = Oned(tmp_path, f"solo{next(NUMBERS)}", maria)
    server.start()
    yield server
    server.kill()


@pytest.fixture(scope="session")
def slower() -> float:
    """The factor by which to scale a zone's timers on this host, so that a merely slow leader is not replaced."""
    return slowness()


@pytest.fixture
def trio(maria: Database, tmp_path: Path, slower: float) -> Iterator[list[Oned]]:
    """Three servers, bootstrapped as the roles do it: start one solo, add all servers, and copy its database."""
    number = next(NUMBERS)

    def timers(rank: int) -> tuple[int, int, int]:
        return round((600 + 400 * rank) * slower), round(100 * slower), round(300 * slower)

    servers = [Oned(tmp_path, f"z{number}s{rank}", maria, timers(rank)) for rank in range(3)]
    servers[0].start()
    for server in servers:
        assert servers[0].call("one.zone.addserver", 0, server_text(server)) == [True, 0, 0]
    assert servers[0].stop() == 0
    for rank, server in enumerate(servers):
        if rank:
            copy_database(maria, servers[0], server)
        server.configure(rank)
        server.spawn()
    for server in servers:
        server.ready()
    wait_for("a leader", lambda: leader_of(servers))
    # A follower cannot forward calls until it has heard from the new leader.
    wait_for("all servers to know the leader", lambda: all(server.call("one.system.version")[0] for server in servers))
    yield servers
    for server in servers:
        server.kill()
