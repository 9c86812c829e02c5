# SPDX-License-Identifier: Apache-2.0
"""Conversions from SQLite into a real MariaDB. systemctl is a script that keeps oned's state in a file."""

from __future__ import annotations

import contextlib
import shutil
import sqlite3
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._database import sqlite as conversion
from ansible_collections.nebula.ha.plugins.modules import database_convert

from tests.support.doubles.mariadb import PASSWORD, SCHEMA, Machine, Server, needs_mariadb

from .conftest import Run

pytestmark = needs_mariadb
CONFIG = 'DB = [ BACKEND = "sqlite", TIMEOUT = 2500 ]\nMAC_PREFIX = "02:07"\n'
NAMES = ["bob", "Bob", "bob ", "résumé", "resume", "網 😀", "it's 100%s \\n"]
TABLES = """
CREATE TABLE zone_pool (oid INTEGER PRIMARY KEY, body MEDIUMTEXT);
CREATE TABLE "user_pool" (oid INTEGER PRIMARY KEY, name VARCHAR(16), body MEDIUMTEXT, UNIQUE(name));
CREATE TABLE vm_pool (oid INTEGER PRIMARY KEY, body_json JSON);
CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, fed_index BIGINT UNSIGNED, applied BOOLEAN);
CREATE INDEX applied_idx on logdb (applied);
INSERT INTO zone_pool VALUES (0, '<ZONE/>');
INSERT INTO vm_pool VALUES (0, '{"VM": {}}'), (1, '{"VM":');
INSERT INTO logdb VALUES (0, 18446744073709551615, 1);
"""


class Frontend:
    """A front-end whose oned runs on SQLite."""

    def __init__(self, run: Run, machine: Machine, server: Server, directory: Path) -> None:
        self.run, self.server, self.config = run, server, machine.config
        self.path, self.state, self.scratch = directory / "one.db", directory / "state", directory / "copy"
        self.config.write_text(CONFIG)
        self.state.write_text("active")
        machine.program(
            "systemctl",
            f'case $1 in show) echo "ActiveState=$(cat {self.state})";; '
            f"stop) printf inactive > {self.state};; start) printf active > {self.state};; esac",
        )
        with contextlib.closing(sqlite3.connect(self.path)) as database, database:
            database.executescript(TABLES)
            database.executemany("INSERT INTO user_pool VALUES (?, ?, NULL)", enumerate(NAMES))
        self.places = {"config": str(self.config), "path": str(self.path), "socket": str(server.socket)}

    def write(self, statement: str) -> None:
        with contextlib.closing(sqlite3.connect(self.path)) as database, database:
            database.execute(statement)

    def convert(self, *, check: bool = False) -> dict[str, Any]:
        options = {"user": "oneadmin", "password": PASSWORD, "scratch": str(self.scratch)}
        return self.run("database_convert", check=check, **self.places, **options)

    def read_backends(self) -> tuple[str, str, str]:
        found = self.run("database_backend_info", **self.places)
        return found["backend"], found["sqlite"], found["mariadb"]

    def read_names(self) -> list[str]:
        rows = self.server.sql("SELECT HEX(name) FROM opennebula.user_pool ORDER BY oid")
        return [bytes.fromhex(row).decode() for row in rows.split()]


@pytest.fixture
def frontend(run: Run, machine: Machine, servers: tuple[Server, Server], tmp_path: Path) -> Frontend:
    return Frontend(run, machine, servers[1], tmp_path)


def test_conversion_keeps_every_value_and_leaves_the_sqlite_file_unchanged(frontend: Frontend) -> None:
    before = frontend.path.read_bytes()
    assert frontend.convert(check=True)["changed"]
    assert (frontend.read_backends(), frontend.state.read_text()) == (("sqlite", "used", "empty"), "active")
    assert frontend.convert()["rows"] == {"logdb": 1, "user_pool": len(NAMES), "vm_pool": 2, "zone_pool": 1}
    assert frontend.read_names() == NAMES
    assert frontend.server.sql("SELECT fed_index FROM opennebula.logdb USE INDEX (applied_idx)") == str(2**64 - 1)
    assert frontend.server.sql("SELECT body_json FROM opennebula.vm_pool ORDER BY oid") == '{"VM": {}}\nNULL'
    assert frontend.read_backends() == ("mysql", "empty", "zone")
    assert PASSWORD in frontend.config.read_text() and 'MAC_PREFIX = "02:07"' in frontend.config.read_text()
    assert frontend.path.read_bytes() == before and not frontend.scratch.exists()
    assert not frontend.convert()["changed"]


def test_write_to_sqlite_after_a_killed_conversion_reaches_mariadb(
    frontend: Frontend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def die(*_arguments: object) -> None:
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(database_convert, "replace_text", die)
        with pytest.raises(KeyboardInterrupt):
            frontend.convert()
    assert frontend.read_backends() == ("sqlite", "used", "converting")
    frontend.write("INSERT INTO user_pool VALUES (99, 'later', NULL)")
    assert frontend.convert()["changed"]
    assert frontend.read_names() == [*NAMES, "later"]


def test_write_to_mariadb_survives_a_conversion_that_was_killed_after_the_switch(frontend: Frontend) -> None:
    frontend.convert()
    frontend.server.sql(
        f"USE opennebula; CREATE TABLE {conversion.MARKER} (id INT); INSERT INTO user_pool VALUES (99, 'later', NULL)"
    )
    assert frontend.convert()["changed"]
    assert (frontend.read_names(), frontend.read_backends()[2]) == ([*NAMES, "later"], "zone")


def test_unfinished_transaction_of_a_killed_oned_is_not_copied(frontend: Frontend, tmp_path: Path) -> None:
    live = shutil.copy(frontend.path, tmp_path / "live.db")
    with contextlib.closing(sqlite3.connect(live)) as database:
        # With a small cache, the transaction reaches the file before its commit.
        database.execute("PRAGMA cache_size = 1")
        database.execute("UPDATE user_pool SET name = oid, body = hex(zeroblob(99999))")
        for suffix in ("", "-journal"):
            shutil.copy(f"{live}{suffix}", f"{frontend.path}{suffix}")
    before = frontend.path.read_bytes()
    assert b"000000" in before
    assert frontend.convert()["changed"]
    assert frontend.read_names() == NAMES and frontend.path.read_bytes() == before


@pytest.mark.parametrize(
    ("name", "reason"), [("'seventeen letters'", "too long"), ("CAST(x'e9' AS TEXT)", "not valid UTF-8")]
)
def test_rejected_row_is_named_and_oned_restarts_on_sqlite(frontend: Frontend, name: str, reason: str) -> None:
    frontend.write(f"INSERT INTO user_pool VALUES (99, {name}, NULL)")
    result = frontend.convert()
    assert "user_pool with oid 99" in result["msg"] and reason in result["msg"], result
    assert (frontend.config.read_text(), frontend.state.read_text()) == (CONFIG, "active")


def test_copy_that_differs_from_the_original_is_not_used(frontend: Frontend, monkeypatch: pytest.MonkeyPatch) -> None:
    def misread(row: tuple[Any, ...]) -> tuple[Any, ...]:
        return tuple(value.decode("latin-1") if isinstance(value, bytes) else value for value in row)

    monkeypatch.setattr(conversion, "_decode", misread)
    assert "user_pool (7 rows) differs" in frontend.convert()["msg"]
    assert frontend.config.read_text() == CONFIG


def test_database_that_another_process_has_open_is_not_converted(frontend: Frontend) -> None:
    with frontend.path.open("rb"):
        assert "has the file open" in frontend.convert()["msg"]
    assert frontend.config.read_text() == CONFIG


def test_zone_in_mariadb_is_never_overwritten(frontend: Frontend) -> None:
    frontend.server.sql(f"{SCHEMA} INSERT INTO zone_pool VALUES (0, 'newer');")
    assert "already holds a zone" in frontend.convert()["msg"]
    assert frontend.server.sql("SELECT body FROM opennebula.zone_pool") == "newer"
    assert frontend.state.read_text() == "active"
