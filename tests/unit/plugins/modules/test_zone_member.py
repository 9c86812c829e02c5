# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import hashlib
import os
import time
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.modules import zone_member

from tests.support.doubles.mariadb import ZONE_SCHEMA, Server, needs_mariadb
from tests.support.doubles.oned import SESSION, Oned

from .conftest import Run

BODY = (
    "<ZONE><ID>0</ID><NAME>OpenNebula</NAME><STATE>0</STATE><TEMPLATE/><SERVER_POOL><SERVER>"
    "<ENDPOINT><![CDATA[http://10.0.0.1:2633/RPC2]]></ENDPOINT><ID><![CDATA[4]]></ID><NAME><![CDATA[fe1]]></NAME>"
    "</SERVER></SERVER_POOL></ZONE>"
)
HASH = hashlib.sha256(SESSION.split(":")[1].encode()).hexdigest()
ZONE = (
    f"{ZONE_SCHEMA} INSERT INTO zone_pool VALUES (0, '{BODY}');"
    f"INSERT INTO user_pool VALUES (0, 'oneadmin', '<USER><PASSWORD>{HASH}</PASSWORD></USER>'), (1, 'serveradmin', '');"
)
LOG = "INSERT INTO logdb VALUES (0,0,1,''),(5,1,1,''),(6,1,0,''),(7,2,1,''),(8,3,1,''),(9,3,0,''),(10,3,0,'');"


@pytest.fixture
def frontend(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create a front-end's files, and make systemd report oned as inactive."""
    (tmp_path / ".one").mkdir()
    (tmp_path / ".one" / "one_auth").write_text(SESSION + "\n")
    (tmp_path / ".one" / "one_key").write_text("k" * 64)
    (tmp_path / "oned.conf").write_text("PORT = 2633\nFEDERATION = [\n    # SERVER_ID = 9\n    SERVER_ID = 4\n]\n")
    monkeypatch.setattr(zone_member, "unit_state", lambda *_: {"LoadState": "loaded", "ActiveState": "inactive"})
    return tmp_path


def run_module(run: Run, frontend: Path, **arguments: Any) -> dict[str, Any]:
    given = {
        "name": "fe1",
        "endpoint": "http://10.0.0.1:2633/RPC2",
        "host": "127.0.0.1",
        "config": str(frontend / "oned.conf"),
        "home": str(frontend),
        "auth_file": str(frontend / ".one" / "one_auth"),
        "socket": str(frontend / "mysqld.sock"),
        **arguments,
    }
    result = run("zone_member", **given)
    assert not result["failed"], result
    assert not result["changed"]
    member: dict[str, Any] = result["member"]
    return member


@pytest.fixture
def database(servers: tuple[Server, Server]) -> Server:
    """Return the local MariaDB, without OpenNebula's database."""
    servers[1].sql("DROP DATABASE IF EXISTS opennebula")
    return servers[1]


@needs_mariadb
def test_stopped_server_is_read_from_oned_conf_and_its_database(run: Run, frontend: Path, database: Server) -> None:
    database.sql(ZONE + LOG)
    member = run_module(run, frontend, socket=str(database.socket))
    assert (member["installed"], member["server_id"], member["unit"], member["running"]) == (True, 4, "inactive", None)
    assert member["database"] == {
        "populated": True,
        "used": False,
        "born": "6.10.0 1765000000",
        "admits": True,
        "zone_name": "OpenNebula",
        "zone_endpoint": "",
        "servers": [{"id": 4, "name": "fe1", "endpoint": "http://10.0.0.1:2633/RPC2"}],
        "formed": True,
        "oldest": 5,
        "index": 10,
        "term": 3,
        "applied": 8,
        "skipped": 1,
        "waiting": 2,
    }


@needs_mariadb
@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ("DROP TABLE zone_pool", {"populated": False}),
        ("DELETE FROM zone_pool", {"populated": False}),
        ("DELETE FROM logdb WHERE term > 0", {"populated": True, "formed": False}),
        ("INSERT INTO document_pool VALUES (0, 'mine', '')", {"used": True}),
        ("INSERT INTO user_pool VALUES (2, 'me', '')", {"used": True}),
        ("UPDATE user_pool SET body = '<USER><PASSWORD>older</PASSWORD></USER>'", {"admits": False}),
    ],
    ids=[
        "interrupted import",
        "no such zone",
        "never had a leader",
        "has a document",
        "has another user",
        "other password",
    ],
)
def test_state_of_a_front_ends_database_is_derived_from_its_tables(
    run: Run, frontend: Path, database: Server, change: str, expected: dict[str, bool]
) -> None:
    database.sql(f"{ZONE} INSERT INTO logdb VALUES (0,0,1,''),(1,1,1,''); {change}")
    found = run_module(run, frontend, socket=str(database.socket))["database"]
    assert {name: found[name] for name in expected} == expected


def test_stopped_mariadb_is_not_mistaken_for_a_missing_database(run: Run, frontend: Path) -> None:
    (frontend / "mysql" / "opennebula").mkdir(parents=True)
    arguments = {"name": "fe1", "endpoint": "http://10.0.0.1:2633/RPC2", "datadir": str(frontend / "mysql")}
    result = run("zone_member", socket=str(frontend / "no"), config=str(frontend / "oned.conf"), **arguments)
    assert "The database opennebula exists, but MariaDB is not running" in result["msg"]


def test_fresh_host_has_no_installation_or_database(run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(zone_member, "unit_state", lambda *_: {"LoadState": "not-found", "ActiveState": "inactive"})
    member = run_module(run, tmp_path)
    assert (member["installed"], member["server_id"], member["unit"]) == (False, None, "absent")
    assert member["credentials"] == {}
    assert not member["database"]["populated"]


def test_running_server_reports_its_raft_state(run: Run, frontend: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(zone_member, "unit_state", lambda *_: {"LoadState": "loaded", "ActiveState": "active"})
    with Oned(state=3, server_id=4, term=6) as oned:
        member = run_module(run, frontend, port=oned.port)
    assert member["unit"] == "active"
    assert {key: member["running"][key] for key in ("server_id", "state", "term")} == {
        "server_id": 4,
        "state": "leader",
        "term": 6,
    }


def test_whether_oned_is_enabled_and_lost_servers_are_blocked_is_read_from_systemd(
    run: Run, frontend: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    units = {
        "opennebula.service": {"ActiveState": "inactive", "UnitFileState": "enabled"},
        "nebula-lost-servers.service": {"ActiveState": "active"},
    }
    monkeypatch.setattr(zone_member, "unit_state", lambda _module, unit: units[unit])
    member = run_module(run, frontend)
    assert (member["enabled"], member["closed"]) == (True, True)
    units["opennebula.service"]["UnitFileState"] = "disabled"
    units["nebula-lost-servers.service"]["ActiveState"] = "inactive"
    member = run_module(run, frontend)
    assert (member["enabled"], member["closed"]) == (False, False)


@pytest.mark.parametrize(("given", "stale"), [("stale", True), ("outdated", True), ("database_stale", False)], ids=str)
def test_pending_change_options_are_echoed_and_can_mark_the_server_for_a_restart(
    run: Run, frontend: Path, given: str, stale: bool
) -> None:
    member = run_module(run, frontend, **{given: True})
    assert (member[given], member["stale"]) == (True, stale)
    assert not run_module(run, frontend)[given]


@pytest.mark.parametrize("seconds", [-60, 60])
@pytest.mark.parametrize(
    "touched_file", ["oned.conf", "monitord.conf", "defaultrc", ".one/one_auth", ".one/one_key", "one_tm.rb"]
)
def test_server_needs_a_restart_if_a_file_is_newer_than_the_oned_process(
    run: Run, frontend: Path, monkeypatch: pytest.MonkeyPatch, touched_file: str, seconds: int
) -> None:
    started = int(time.monotonic() * 1e6)
    monkeypatch.setattr(
        zone_member,
        "unit_state",
        lambda *_: {
            "LoadState": "loaded",
            "ActiveState": "active",
            "ExecMainStartTimestampMonotonic": str(started),
        },
    )
    (frontend / "monitord.conf").touch()
    (frontend / "defaultrc").touch()
    (frontend / "one_tm.rb").touch()
    monkeypatch.setattr(zone_member, "PATCHED", (str(frontend / "*.rb"),))
    for name in ("oned.conf", "monitord.conf", "defaultrc", ".one/one_auth", ".one/one_key", "one_tm.rb"):
        os.utime(frontend / name, (time.time() - 3600, time.time() - 3600))
    os.utime(frontend / touched_file, (time.time() + seconds, time.time() + seconds))
    with Oned() as oned:
        assert run_module(run, frontend, port=oned.port)["stale"] is (seconds > 0)


def test_credentials_are_reported_by_digest_mode_and_owner_except_the_password(run: Run, frontend: Path) -> None:
    (frontend / ".one" / "one_key").chmod(0o600)
    (frontend / ".one" / "fireedge_key").write_text("derived")
    before = run_module(run, frontend)["credentials"]
    assert list(before) == [".one/one_key"]
    digest, mode, owner = before[".one/one_key"].split()
    assert (len(digest), mode, owner) == (64, "0600", str(os.getuid()))
    (frontend / ".one" / "one_key").chmod(0o644)
    assert run_module(run, frontend)["credentials"] != before
