# SPDX-License-Identifier: Apache-2.0
"""Database copies between two real MariaDB servers. SSH is a script that runs the command locally and logs it."""

from __future__ import annotations

import fcntl
import os
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._database.peer import PeerError, database_values, defaults_file

from tests.support.doubles.mariadb import PASSWORD, SCHEMA, Machine, Server, needs_mariadb
from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

from .conftest import Run


@needs_mariadb
def test_clone_replaces_the_local_database_with_a_copy_from_the_peer(
    run: Run, servers: tuple[Server, Server], machine: Machine
) -> None:
    peer, local = servers
    local.sql(SCHEMA + "CREATE TABLE stale (a INT); INSERT INTO logdb VALUES (99,9,0,'');")
    result = run("database_clone", **machine.arguments(local))
    assert (result["failed"], result["changed"], result["index"]) == (False, True, 42), result
    assert result["bytes"] > 500
    for query in ("SELECT * FROM opennebula.logdb ORDER BY 1", "SHOW TABLES FROM opennebula"):
        assert local.sql(query) == peer.sql(query)
    assert list(machine.scratch.iterdir()) == []
    ssh_log = machine.seen.read_text()
    assert PASSWORD not in ssh_log and "--single-transaction" in ssh_log and "BatchMode=yes" in ssh_log
    assert "-rw-------" in ssh_log


@needs_mariadb
def test_copy_of_the_zones_keeps_the_other_tables(run: Run, servers: tuple[Server, Server], machine: Machine) -> None:
    local = servers[1]
    local.sql(f"{SCHEMA} INSERT INTO logdb VALUES (40,2,1,''); INSERT INTO zone_pool VALUES (0, 'older')")
    assert run("database_clone", only_zones=True, **machine.arguments(local))["index"] == 40
    assert local.sql("SELECT body FROM opennebula.zone_pool") == "<ZONE/>"


@needs_mariadb
def test_password_reaches_the_peer_when_stdin_is_a_socket(
    run: Run, servers: tuple[Server, Server], machine: Machine
) -> None:
    """Sshd may pass a socket as standard input, which cannot be opened by name."""
    machine.program(
        "ssh",
        "for last; do :; done\n"
        "exec python3 -c 'import socket, subprocess, sys, threading\n"
        "ours, theirs = socket.socketpair()\n"
        'process = subprocess.Popen(["sh", "-c", sys.argv[1]], stdin=theirs)\n'
        "theirs.close(); ours.sendall(sys.stdin.buffer.read()); ours.close()\n"
        'sys.exit(process.wait())\' "$last"',
    )
    result = run("database_clone", **machine.arguments(servers[1]))
    assert result["index"] == 42, result


@needs_mariadb
@pytest.mark.parametrize(
    ("program", "body", "message"),
    [
        ("systemctl", "echo active", "unless oned is stopped: opennebula.service is active"),
        ("systemctl", "echo deactivating", "opennebula.service is deactivating"),
        ("systemctl", "echo no systemd >&2; exit 1", "opennebula.service is unknown (no systemd)"),
        (
            "ssh",
            "echo Permission denied >&2; exit 255",
            "dump from 127.0.0.1 failed (exit status 255): Permission denied",
        ),
        ("mariadb-dump", "echo '-- half'", "dump from 127.0.0.1 is incomplete"),
        ("mariadb-dump", "echo 'no such syntax;'; echo '-- Dump completed'", "MariaDB failed to load the dump"),
        ("mariadb-dump", "echo '-- Dump completed on'", "The copied database contains no zone"),
    ],
)
def test_failed_clone_is_reported_and_leaves_no_dump_file(
    run: Run, servers: tuple[Server, Server], machine: Machine, program: str, body: str, message: str
) -> None:
    machine.program(program, body)
    result = run("database_clone", **machine.arguments(servers[1]))
    assert result["failed"] and message in result["msg"], result
    assert PASSWORD not in str(result)
    assert list(machine.scratch.iterdir()) == []


@needs_mariadb
@pytest.mark.parametrize(
    ("applied", "ahead"),
    [("(42,2,1,'')", False), ("(12,1,1,''),(13,1,0,'')", False), ("(42,3,1,'')", True), ("(43,2,1,'')", True)],
    ids=["the same record", "older than the peer's log", "of another term", "newer than the peer's log"],
)
def test_copy_refuses_to_discard_applied_records_unless_forced(
    run: Run, servers: tuple[Server, Server], machine: Machine, applied: str, ahead: bool
) -> None:
    peer, local = servers
    # Oned recreates record 0 at every start, even after the records that follow it were purged.
    peer.sql("REPLACE INTO opennebula.logdb VALUES (0,0,1,'')")
    local.sql(f"{SCHEMA} INSERT INTO logdb VALUES {applied}; INSERT INTO zone_pool VALUES (0, 'mine')")
    result = run("database_clone", **machine.arguments(local))
    assert result["failed"] is ahead, result
    if ahead:
        assert "which is missing from the Raft log of 127.0.0.1" in result["msg"]
        assert local.sql("SELECT body FROM opennebula.zone_pool") == "mine"
        assert not run("database_clone", force=True, **machine.arguments(local))["failed"]
    assert local.sql("SELECT body FROM opennebula.zone_pool") == "<ZONE/>"


@needs_mariadb
def test_concurrent_clones_are_serialized_and_stale_dumps_removed(
    run: Run, servers: tuple[Server, Server], machine: Machine
) -> None:
    (machine.scratch / "nebula-ha-clone-killed.sql").write_text("half a dump")
    with ThreadPoolExecutor() as threads, machine.config.open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        def release_when_awaited() -> bool:
            waiter = re.compile(rf"-> FLOCK +ADVISORY +WRITE +{os.getpid()} ").search
            locks = wait_for(Path("/proc/locks").read_text, waiter, TIMEOUT_S, every=0.05)
            contacted = machine.seen.exists()
            fcntl.flock(lock, fcntl.LOCK_UN)
            assert waiter(locks), "the clone did not wait for the lock"
            return contacted

        first = threads.submit(release_when_awaited)  # AnsibleModule needs the main thread
        assert run("database_clone", **machine.arguments(servers[1]))["index"] == 42
        assert not first.result(), "the peer was contacted during another copy"
    assert list(machine.scratch.iterdir()) == []


@needs_mariadb
def test_database_of_a_running_oned_is_not_replaced(run: Run, servers: tuple[Server, Server], machine: Machine) -> None:
    local = servers[1]
    local.sql(SCHEMA)
    machine.program("systemctl", "echo active")
    assert run("database_clone", **machine.arguments(local))["failed"]
    assert not machine.seen.exists()
    assert local.sql("SHOW TABLES FROM opennebula") == "logdb\nzone_pool"


@needs_mariadb
def test_database_clone_in_check_mode_does_not_contact_the_peer(
    run: Run, servers: tuple[Server, Server], machine: Machine
) -> None:
    result = run("database_clone", check=True, **machine.arguments(servers[1]))
    assert (result["failed"], result["changed"]) == (False, True)
    assert not machine.seen.exists()


def test_mariadb_option_file_quotes_values_and_omits_port_0() -> None:
    values = {"USER": "u", "PASSWD": "p #1", "SERVER": "localhost", "PORT": "0"}
    assert defaults_file(values) == '[client]\nuser="u"\npassword="p #1"\nhost="localhost"\n'
    assert defaults_file({**values, "PORT": "3307"}).endswith("\nport=3307\n")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("PORT = 1\n", "has no DB section"),
        ('DB = [ BACKEND = "sqlite" ]\n', "lacks USER, PASSWD, DB_NAME"),
        ("DB = [", "line 1"),
    ],
)
def test_oned_conf_without_database_settings_is_rejected(tmp_path: Path, text: str, message: str) -> None:
    path = tmp_path / "oned.conf"
    path.write_text(text)
    with pytest.raises(PeerError, match=message):
        database_values(str(path))


@pytest.mark.parametrize("source", ["-oProxyCommand=x", "fe1;id", ""])
def test_database_clone_rejects_an_invalid_source_host(run: Run, tmp_path: Path, source: str) -> None:
    config = tmp_path / "oned.conf"
    config.write_text('DB = [ USER = "a", PASSWD = "b", DB_NAME = "c" ]\n')
    result = run("database_clone", source=source, config=str(config))
    assert result["failed"] and "specify a host name or address" in result["msg"]
