# SPDX-License-Identifier: Apache-2.0
"""A Raft log with records that a real MariaDB rejects, and an oned that applies what it can."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import packed, unpacked

from tests.support.doubles.mariadb import Server, needs_mariadb
from tests.support.doubles.oned import SESSION, Oned

from .conftest import Run

pytestmark = needs_mariadb

TABLES = """
CREATE DATABASE opennebula CHARACTER SET utf8mb4;
USE opennebula;
CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, applied BOOLEAN, sqlcmd MEDIUMTEXT) ENGINE=InnoDB;
CREATE TABLE vm_pool (oid INT PRIMARY KEY, name VARCHAR(128), body_json JSON) ENGINE=InnoDB;
INSERT INTO vm_pool VALUES (0, 'web', '{}');
"""
INVALID_JSON_SQL = "UPDATE vm_pool SET name = 'we\tb', body_json = '{\"NAME\": \"we\tb\"}' WHERE oid = 0"


class OldOned(Oned):
    """Oned 6.10.0.1: a status query (on followers) or a write applies the log up to the first failing record."""

    socket = ""
    version = "6.10.0.1"

    def _system_version(self) -> str:
        return self.version

    def _zone_raftstatus(self) -> str:
        if self.state != 3:
            self.apply()
        return super()._zone_raftstatus()

    def _user_update(self, user: int, template: str, merge: int) -> int:
        assert (user, template, merge) == (1, "", 1), "the write must change nothing"
        self.apply()
        return 0

    def apply(self) -> None:
        with (
            pymysql.connect(unix_socket=self.socket, user="root", database="opennebula", autocommit=True) as connection,
            connection.cursor() as cursor,
        ):
            cursor.execute("SELECT log_index, sqlcmd FROM logdb WHERE applied = 0 ORDER BY log_index")
            with contextlib.suppress(pymysql.MySQLError):
                for index, command in cursor.fetchall():
                    cursor.execute(unpacked(command).decode())
                    cursor.execute(f"UPDATE logdb SET applied = 1 WHERE log_index = {index}")


@pytest.fixture
def oned(servers: tuple[Server, Server]) -> Iterator[OldOned]:
    local = servers[1]
    statements = [
        INVALID_JSON_SQL,
        "INSERT INTO vm_pool VALUES (1, 'after', '{}')",
        INVALID_JSON_SQL.replace("oid = 0", "oid = 1"),
        "UPDATE vm_pool SET name = 'renamed' WHERE oid = 1",
        INVALID_JSON_SQL,
    ]
    rows = ", ".join(f"({index}, 0, '{packed(sql)}')" for index, sql in enumerate(statements, 2))
    local.sql(f"DROP DATABASE IF EXISTS opennebula; {TABLES} INSERT INTO logdb VALUES (1, 1, ''), {rows}")
    server = OldOned(index=5)
    server.socket = str(local.socket)
    with server:
        yield server
    local.sql("DROP DATABASE opennebula")


@pytest.mark.parametrize("state", [2, 3], ids=["follower", "leader"])
def test_raft_records_that_mariadb_rejects_are_skipped_and_the_rest_applied(
    run: Run, servers: tuple[Server, Server], oned: OldOned, tmp_path: Path, state: int
) -> None:
    local, oned.state = servers[1], state
    (tmp_path / "one_auth").write_text(SESSION)
    options = {"host": "127.0.0.1", "port": oned.port, "auth_file": str(tmp_path / "one_auth"), "socket": oned.socket}
    before = local.sql("SELECT * FROM opennebula.logdb; SELECT * FROM opennebula.vm_pool")
    predicted = run("zone_log", check=True, **options)
    assert [record["index"] for record in predicted["records"]] == [2, 4], "record 6 is not committed"
    assert predicted["records"][0]["change"] == "a change of virtual machine 0 'we\\tb'"
    assert local.sql("SELECT * FROM opennebula.logdb; SELECT * FROM opennebula.vm_pool") == before

    done = run("zone_log", **options)
    assert done["changed"] and done["records"] == predicted["records"], done
    assert local.sql("SELECT log_index FROM opennebula.logdb WHERE applied = 0") == "6"
    assert local.sql("SELECT COUNT(*) FROM opennebula.logdb") == "6"
    assert local.sql("SELECT oid, name FROM opennebula.vm_pool") == "0\tweb\n1\trenamed"
    assert not run("zone_log", **options)["changed"]


def test_raft_record_that_fails_although_its_data_is_valid_is_not_skipped(
    run: Run, servers: tuple[Server, Server], oned: OldOned, tmp_path: Path
) -> None:
    local = servers[1]
    (tmp_path / "one_auth").write_text(SESSION)
    options = {"host": "127.0.0.1", "port": oned.port, "auth_file": str(tmp_path / "one_auth"), "socket": oned.socket}
    local.sql("RENAME TABLE opennebula.vm_pool TO opennebula.lost")
    before = local.sql("SELECT * FROM opennebula.logdb")
    result = run("zone_log", **options)
    assert result["failed"] and "record 2 cannot be applied for a reason other than its contents" in result["msg"]
    oned.version = "6.10.5"
    assert not run("zone_log", **options)["changed"], "this release skips a rejected record by itself"
    assert local.sql("SELECT * FROM opennebula.logdb") == before
