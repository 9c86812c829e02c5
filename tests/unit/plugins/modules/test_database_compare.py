# SPDX-License-Identifier: Apache-2.0
"""Comparison of a local database with the zone's, on two real MariaDB servers."""

from __future__ import annotations

import base64
import zlib
from collections.abc import Iterator

import pytest

from tests.support.doubles.mariadb import PASSWORD, SCHEMA, ZONE_SCHEMA, Machine, Server, needs_mariadb

from .conftest import Run

pytestmark = needs_mariadb


def log_write_sql(index: int, oid: int, body: str, packed: bool = True) -> str:
    """Return the SQL that adds a Raft log record for a document and applies it."""
    quoted = body.replace("\\", "\\\\").replace("'", "\\'")
    sql = f"REPLACE INTO document_pool (oid, name, body) VALUES ({oid}, 'd{oid}', '{quoted}')"
    command = base64.b64encode(zlib.compress(sql.encode())).decode() if packed else sql
    literal = command.encode().hex()
    return f"INSERT INTO logdb VALUES ({index}, 2, 1, x'{literal}'); {sql};"


# The data on both database servers: one document that predates the Raft log, and others written through the log.
SHARED = (
    ZONE_SCHEMA
    + "INSERT INTO document_pool VALUES (0, 'd0', 'older than the log');"
    + "INSERT INTO user_pool VALUES (0, 'oneadmin', 'as it was');"
    + "INSERT INTO host_pool VALUES (0, 'node1', 'MONITORED');"
    + log_write_sql(1, 1, "first's \\ text\n")
    + log_write_sql(2, 2, "second", packed=False)
)


@pytest.fixture
def zone(servers: tuple[Server, Server]) -> Iterator[Server]:
    """Yield the peer's database server, which has changes that the local one lacks."""
    peer = servers[0]
    peer.sql(
        f"DROP DATABASE opennebula; {SHARED}"
        + log_write_sql(3, 1, "changed")
        + log_write_sql(4, 2, "changed, too")
        + log_write_sql(5, 3, "new")
        + "UPDATE user_pool SET body = 'other password'; UPDATE host_pool SET body = 'ERROR';"
    )
    yield peer
    peer.sql(f"DROP DATABASE opennebula; {SCHEMA}")


def test_database_that_only_lags_behind_the_zone_has_no_local_changes(
    run: Run, servers: tuple[Server, Server], machine: Machine, zone: Server
) -> None:
    servers[1].sql(SHARED)
    result = run("database_compare", **machine.places(servers[1]))
    assert (result.get("own"), result.get("apart")) == ([], False), result
    assert PASSWORD not in machine.seen.read_text()


def test_rows_written_outside_the_raft_log_are_reported_as_local_changes(
    run: Run, servers: tuple[Server, Server], machine: Machine, zone: Server
) -> None:
    """The local changes: a document whose ID the zone reused, a new and a changed document, a node and a user."""
    servers[1].sql(
        f"{SHARED} INSERT INTO document_pool VALUES (3, 'd3', 'solo'), (4, 'd4', 'solo, too');"
        "UPDATE document_pool SET body = 'changed alone' WHERE oid = 1;"
        "INSERT INTO host_pool VALUES (1, 'node2', 'INIT'); INSERT INTO user_pool VALUES (2, 'me', '');"
    )
    result = run("database_compare", **machine.places(servers[1]))
    assert result.get("own") == [
        {"table": "document_pool", "count": 3, "keys": ["1", "3", "4"]},
        {"table": "host_pool", "count": 1, "keys": ["1"]},
        {"table": "user_pool", "count": 1, "keys": ["2"]},
    ], result
    assert not result["apart"]


def test_local_raft_records_that_the_zone_lacks_are_reported(
    run: Run, servers: tuple[Server, Server], machine: Machine, zone: Server
) -> None:
    """The server wrote Raft records as a member, and the zone then continued without the server and its records."""
    servers[1].sql(SHARED + log_write_sql(3, 9, "acknowledged").replace("(3, 2, 1", "(3, 1, 1"))
    result = run("database_compare", **machine.places(servers[1]))
    assert result.get("own") == [{"table": "document_pool", "count": 1, "keys": ["9"]}], result
    assert (result["apart"], result["acted"]) == (True, True)


@pytest.mark.parametrize(
    ("sql", "acted"),
    [
        ("REPLACE INTO host_pool (oid, name, body) VALUES (0, 'node1', 'ERROR')", False),
        ("UPDATE `datastore_pool` SET body = '' WHERE oid = 1", False),
        ("DELETE FROM document_pool WHERE oid = 1", True),
        ("TRUNCATE acl", True),
    ],
)
def test_monitoring_writes_are_distinguished_from_user_actions(
    run: Run, servers: tuple[Server, Server], machine: Machine, zone: Server, sql: str, acted: bool
) -> None:
    servers[1].sql(f"{SHARED} INSERT INTO logdb VALUES (3, 1, 1, x'{sql.encode().hex()}')")
    result = run("database_compare", **machine.places(servers[1]))
    assert (result["own"], result["apart"], result["acted"]) == ([], True, acted), result


def test_unreadable_peer_database_is_reported(
    run: Run, servers: tuple[Server, Server], machine: Machine, zone: Server
) -> None:
    servers[1].sql(SHARED)
    machine.program("ssh", "echo Permission denied >&2; exit 255")
    result = run("database_compare", **machine.places(servers[1]))
    assert "The database of 127.0.0.1 cannot be read (exit status 255): Permission denied" in result["msg"]
    result = run("database_compare", check=True, **machine.places(servers[1]))
    assert (result["failed"], result["own"]) == (False, None)
    assert "Cannot predict which data a database copy would overwrite" in result["warnings"][0]
