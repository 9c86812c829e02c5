# SPDX-License-Identifier: Apache-2.0
"""The stages of an adoption on the files of one-deploy, with a real MariaDB and recorded network commands."""

from __future__ import annotations

import contextlib
import functools
import gzip
import json
import os
import sqlite3
import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ZoneServer
from ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints import relist_statement

from tests.support.doubles.mariadb import Server, needs_mariadb

from .conftest import Run

pytestmark = needs_mariadb

VIRTUAL_IP, OLD, NEW = "192.0.2.10", "opennebula", "a new 'password' of the test"
CONF = f"""
DB = [ BACKEND = "mysql", SERVER = "localhost", USER = "oneadmin", PASSWD = "{OLD}", DB_NAME = "opennebula" ]
FEDERATION = [ MODE = "STANDALONE", SERVER_ID = 1 ]
RAFT_LEADER_HOOK = [ COMMAND = "raft/vip.sh", ARGUMENTS = "leader eth0 {VIRTUAL_IP}/24" ]
RAFT_FOLLOWER_HOOK = [ COMMAND = "raft/vip.sh", ARGUMENTS = "follower eth0 {VIRTUAL_IP}/24" ]
"""
HOOK, MARKER = "var/lib/one/remotes/hooks/raft/vip.sh", "var/lib/nebula-ha-adoption"
PROGRAM = "#!/bin/sh\necho moved\n"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    found = Server(tmp_path_factory.mktemp("adoption") / "db")
    yield found
    found.stop()


def write_program(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def set_keepalived(root: Path, state: str) -> None:
    write_program(root / "bin/systemctl", f"#!/bin/sh\nprintf 'Id=keepalived.service\\nActiveState={state}\\n'\n")


@pytest.fixture
def stage(run: Run, server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Run:
    """Run the module on a leader that has the virtual IP."""
    server.sql(
        "DROP DATABASE IF EXISTS opennebula; CREATE DATABASE opennebula; DROP USER IF EXISTS oneadmin@localhost;"
        "CREATE TABLE opennebula.zone_pool (oid INT, body TEXT); INSERT INTO opennebula.zone_pool VALUES (0, 'kept');"
        f"GRANT ALL ON *.* TO oneadmin@'%' IDENTIFIED BY '{OLD}';"
    )
    (tmp_path / "etc/one").mkdir(parents=True)
    (tmp_path / "etc/one/oned.conf").write_text(CONF)
    write_program(tmp_path / HOOK, PROGRAM)
    links = json.dumps([{"ifname": "br0", "addr_info": [{"local": VIRTUAL_IP, "prefixlen": 24}]}])
    log = tmp_path / "commands"
    write_program(tmp_path / "bin/ip", f"#!/bin/sh\necho ip \"$@\" >>{log}\necho '{links}'\n")
    write_program(tmp_path / "bin/nft", f'#!/bin/sh\necho nft "$@" >>{log}\n[ "$1" != --file ] || cat >>{log}\n')
    set_keepalived(tmp_path, "inactive")
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    return functools.partial(
        run,
        "adoption",
        root=str(tmp_path),
        directory=str(tmp_path / "saved"),
        socket=str(server.socket),
        db_password=NEW,
        address="192.0.2.11",
        virtual_ip=VIRTUAL_IP,
        frontends=3,
    )


def accepts(server: Server, password: str) -> bool:
    try:
        pymysql.connect(unix_socket=str(server.socket), user="oneadmin", password=password, database=OLD).close()
    except pymysql.err.OperationalError:
        return False
    return True


def test_check_mode_returns_the_pauses_and_saves_nothing(stage: Run, tmp_path: Path) -> None:
    plan = " ".join(stage(state="saved", check=True)["plan"])
    assert "one front-end at a time" in plan and "The API pauses once" in plan
    assert f"{VIRTUAL_IP} stays on its host until keepalived" in plan
    assert "serveradmin's password is replaced" in plan and "one_server_accounts" in plan
    assert not (tmp_path / "saved").exists()


def test_state_is_saved_once_and_only_for_root(stage: Run, tmp_path: Path) -> None:
    assert stage(state="saved")["changed"]
    (tmp_path / "etc/one/oned.conf").write_text("PORT = 2633\n")
    again = stage(state="saved")
    assert (again["changed"], again["hands_over"]) == (False, True)
    saved = (tmp_path / MARKER).resolve()
    assert list((tmp_path / "saved").iterdir()) == [saved] and saved.stat().st_mode & 0o077 == 0
    assert b"'kept'" in gzip.decompress((saved / "database.sql.gz").read_bytes())
    with tarfile.open(saved / "files.tar.gz") as archive:
        assert {"etc/one/oned.conf", HOOK} <= set(archive.getnames())


def test_failed_dump_leaves_nothing_behind(stage: Run, tmp_path: Path) -> None:
    result = stage(state="saved", database="missing")
    assert result["failed"] and "Unknown database" in result["msg"]
    assert not list((tmp_path / "saved").iterdir()) and not (tmp_path / MARKER).is_symlink()


def test_sqlite_database_is_copied(stage: Run, tmp_path: Path) -> None:
    (tmp_path / "etc/one/oned.conf").write_text('DB = [ BACKEND = "sqlite" ]\n')
    with contextlib.closing(sqlite3.connect(tmp_path / "var/lib/one/one.db")) as live:
        live.executescript("CREATE TABLE vm_pool (oid INT); INSERT INTO vm_pool VALUES (7);")
        assert "converted from SQLite" in stage(state="saved")["plan"][0]
    with contextlib.closing(sqlite3.connect(tmp_path / MARKER / "one.db")) as copy:
        assert copy.execute("SELECT oid FROM vm_pool").fetchall() == [(7,)]


def test_both_passwords_work_until_the_end_and_the_saved_account_restores_the_old_one(
    stage: Run, server: Server, tmp_path: Path
) -> None:
    stage(state="saved")
    account = (tmp_path / MARKER / "account.sql").read_text()
    assert not stage(state="prepared")["failed"]
    assert (accepts(server, OLD), accepts(server, NEW), accepts(server, "other")) == (True, True, False)
    assert not stage(state="finished")["failed"]
    assert server.sql("SELECT Host FROM mysql.user WHERE User = 'oneadmin'").split() == ["localhost"]
    server.sql(account)
    assert (accepts(server, OLD), accepts(server, NEW)) == (True, False)


def test_hooks_are_suspended_until_the_end_even_after_a_repeated_stage(stage: Run, tmp_path: Path) -> None:
    for state in ("saved", "prepared", "prepared"):
        stage(state=state)
    suspended = (tmp_path / HOOK).read_text().replace(f"/{MARKER}", str(tmp_path / MARKER))
    command = ["sh", "-c", suspended, str(tmp_path / HOOK)]
    assert subprocess.check_output(command) == b""
    (tmp_path / MARKER).rename(tmp_path / "aside")
    assert subprocess.check_output(command) == b"moved\n", "a copy on another front-end runs the original"
    (tmp_path / "aside").rename(tmp_path / MARKER)
    stage(state="finished")
    assert [path.read_text() for path in (tmp_path / HOOK).parent.iterdir()] == [PROGRAM]
    assert not (tmp_path / MARKER).is_symlink()


@pytest.mark.parametrize(
    ("keepalived", "given", "moves"),
    [("inactive", {}, True), ("active", {}, False), ("inactive", {"virtual_ip": "192.0.2.99"}, False)],
)
def test_address_is_forwarded_and_released_only_if_keepalived_is_to_take_it(
    stage: Run, tmp_path: Path, keepalived: str, given: dict[str, Any], moves: bool
) -> None:
    set_keepalived(tmp_path, keepalived)
    (tmp_path / "commands").touch()
    for state in ("saved", "prepared", "released"):
        assert not stage(state=state, **given)["failed"]
    commands = (tmp_path / "commands").read_text()
    assert (f"ip daddr {VIRTUAL_IP} tcp dport {{ 2633 }} dnat to 192.0.2.11" in commands) == moves
    assert (f"ip address delete {VIRTUAL_IP}/24 dev br0" in commands) == moves


@pytest.mark.usefixtures("stage")
def test_relisting_replaces_only_plain_host_names(server: Server) -> None:
    old = ["http://fe1:2633/RPC2", "http://fe10:2633/RPC2", "http://192.0.2.9:2633/RPC2", "http://o'hara:2633/RPC2"]
    new = {f"s{number}": f"http://192.0.2.{number + 1}:2633/RPC2" for number in range(4)}
    servers = [ZoneServer(number, f"s{number}", endpoint) for number, endpoint in enumerate(old)]
    server.sql(f'USE opennebula; UPDATE zone_pool SET body = "{" ".join(old)}"; {relist_statement(0, servers, new)}')
    assert server.sql("SELECT body FROM opennebula.zone_pool").split() == [new["s0"], new["s1"], *old[2:]]
