# SPDX-License-Identifier: Apache-2.0
"""A server that lacks a write or has lost its term, with agents, the start guard, the triggers and real MariaDBs."""

from __future__ import annotations

import gzip
import json
import os
import random
import shutil
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.effects import parse_effects
from ansible_collections.nebula.ha.plugins.daemons.health_agent.rebuild import Rebuild
from ansible_collections.nebula.ha.plugins.module_utils._database import triggers
from ansible_collections.nebula.ha.plugins.module_utils._raft.gaps import SETTLE_S, Effects

from lab.standin.tests.zone import Database
from tests.unit.plugins.daemons.health_agent.components import settings
from tests.unit.plugins.daemons.health_agent.harness import Agent, assert_holds, wait_for, zone
from tests.unit.plugins.daemons.health_agent.test_start_guard import Guard, log_of, wait_for_held, write_log

REFUSE = (
    "CREATE TRIGGER refuse BEFORE INSERT ON template_pool FOR EACH ROW SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1114"
)
WRITE = "INSERT INTO template_pool VALUES (1)"


@pytest.fixture(scope="module")
def three_databases(databases: list[Database], tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Database]]:
    third = Database(tmp_path_factory.mktemp("maria"))
    yield [*databases, third]
    third.stop()


@pytest.fixture
def agents(directory: Path, three_databases: list[Database], monkeypatch: pytest.MonkeyPatch) -> Iterator[list[Agent]]:
    """Run a zone whose databases have the same name and the triggers. SSH leads to the first server's MariaDB."""
    programs = {
        "runuser": 'shift 3; exec "$@"',
        "ssh": f'for last; do :; done; MYSQL_UNIX_PORT={three_databases[0].socket} exec sh -c "$last"',
        # The package's option files name the default socket.
        "mariadb-dump": 'case $1 in --defaults-extra*) shift; set -- --no-defaults --user=oned "$@";; esac\n'
        f'exec {shutil.which("mariadb-dump")} "$@"',
    }
    for name, body in programs.items():
        (directory / name).write_text(f"#!/bin/sh\n{body}\n")
        (directory / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{directory}:{os.environ['PATH']}")
    with zone(directory, three_databases, schema=directory.name) as found:
        for agent in found:
            write_log(agent, [5], applied=1)
            with Path(agent.config["oned_conf"]).open("a") as conf:
                conf.write('DB = [ USER = "oned", PASSWD = "unused", DB_NAME = "unused" ]\n')
            sql(agent, "CREATE USER IF NOT EXISTS oned@localhost")
            sql(agent, "GRANT ALL ON * TO oned@localhost")
            sql(agent, "CREATE TABLE template_pool (oid INTEGER PRIMARY KEY)")
            with agent.database.connect(schema(agent)) as connection, connection.cursor() as cursor:
                wanted = {**triggers.KEEP_TERM, **triggers.watch_effects(triggers.list_tables(cursor))}
                for statement in [*triggers.RESET_TABLES, *triggers.list_creations(cursor, wanted, "oned")]:
                    cursor.execute(statement)
        apply(found, 2, "DO 0")
        yield found


def schema(agent: Agent) -> str:
    return str(agent.config["database"]["zone_schema"])


def sql(agent: Agent, statement: str) -> list[tuple[Any, ...]]:
    return agent.database.query(statement, schema(agent))


def as_oned(agent: Agent, *statements: str) -> None:
    options = {"unix_socket": str(agent.database.socket), "user": "oned", "database": schema(agent), "autocommit": True}
    with pymysql.connect(**options) as connection:  # type: ignore[call-overload]
        for statement in statements:
            with suppress(pymysql.MySQLError):
                connection.query(statement)


def apply(agents: list[Agent], index: int, statement: str) -> None:
    """Apply a record as oned does, which marks it whatever its result."""
    for agent in agents:
        store = f"REPLACE INTO logdb VALUES ({index}, 5, 'x', 0, 0, 0)"
        as_oned(agent, store, statement, f"UPDATE logdb SET applied = 1 WHERE log_index = {index}")


def refuse(agents: list[Agent], refusing: list[Agent]) -> None:
    for agent in refusing:
        sql(agent, REFUSE)
    apply(agents, 3, WRITE)


def make_gap(agents: list[Agent]) -> Agent:
    """Give the last server a gap, and stop its oned as systemd would."""
    three = agents[2]
    refuse(agents, [three])
    wait_for("the stop marker", three.outlived.exists)
    three.oned.stop()
    return three


def rebuild_files(agent: Agent) -> list[Path]:
    return sorted(Path(agent.config["rebuild_directory"]).glob("*"))


def test_follower_that_refused_a_write_without_its_agent_is_rebuilt(agents: list[Agent]) -> None:
    one, two, three = agents
    three.stop()
    refuse(agents, [three])
    three.start()
    wait_for("the stop marker", three.outlived.exists)
    assert three.get("/server").value["reason"] == "the database on one3 lacks log record 3"
    assert three.oned.heartbeats > 0 == one.oned.heartbeats == two.oned.heartbeats
    three.oned.stop()
    assert "The database is rebuilt" in Guard(three).wait_for_output()
    assert sql(three, "SELECT * FROM template_pool") == [(1,)]
    (dump,) = rebuild_files(three)
    assert b"refuse" in gzip.decompress(dump.read_bytes())
    assert (dump.stat().st_mode & 0o777, dump.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    three.oned.start()
    wait_for("reads", lambda: three.status_of("/server") == 200)
    assert_holds(lambda: not any(agent.outlived.exists() for agent in agents), SETTLE_S + 1)


def test_same_refusal_on_all_servers_is_left_alone(agents: list[Agent]) -> None:
    refuse(agents, agents)
    for agent in agents:
        agent.oned.term = 6
    wait_for("the record", lambda: all(agent.get("/effects").value["without"] == [[3, 5]] for agent in agents))
    wait_for("writes", lambda: agents[0].status_of("/leader") == 200)
    assert_holds(
        lambda: not any(log_of(agent).get("skipped") or agent.outlived.exists() for agent in agents), SETTLE_S + 1
    )


def test_new_leader_serves_only_once_a_peer_has_confirmed_a_record_without_effect(agents: list[Agent]) -> None:
    one = agents[0]
    apply([one], 3, "DO 0")
    wait_for("the record", lambda: one.get("/effects").value["without"])
    wait_for("writes", lambda: one.status_of("/leader") == 200)
    for agent in agents:
        agent.oned.term = 6
    wait_for("the doubt", lambda: "record 3 had no effect" in one.get("/leader").value.get("reason", ""))
    apply(agents[1:2], 3, "DO 0")
    wait_for("writes", lambda: one.status_of("/leader") == 200)


def test_without_a_complete_quorum_the_leader_yields_and_nothing_is_stopped_or_overwritten(agents: list[Agent]) -> None:
    one, two, three = agents
    refuse(agents, [one, three])
    wait_for("the end of the leadership", lambda: one.oned.state == "follower")
    assert_holds(lambda: not any(agent.outlived.exists() for agent in agents), SETTLE_S + 1)
    assert [agent.status_of("/server") for agent in agents] == [503, 200, 503]
    steps = [item["next_step"] for item in two.get("/health").value["problems"] if item["code"] == "record_skipped"]
    assert ["run nebula.ha.site" in step for step in steps] == [True, True]
    three.oned.stop()
    assert "oned starts without it" in Guard(three).wait_for_output()
    assert (rebuild_files(three), sql(three, "SELECT * FROM template_pool")) == ([], [])


def test_servers_keep_serving_if_each_has_a_gap(agents: list[Agent]) -> None:
    for agent in agents:
        agent.stop()
        sql(agent, "UPDATE logdb SET applied = 0 WHERE log_index = 1")
    for agent in agents:
        agent.start()
    wait_for("the gaps", lambda: all(agent.status_of("/status") and log_of(agent).get("skipped") for agent in agents))
    wait_for("writes", lambda: agents[0].status_of("/leader") == 200)
    assert_holds(lambda: not any(agent.outlived.exists() for agent in agents), SETTLE_S + 1)


def test_server_with_the_only_copy_of_another_write_is_not_overwritten(agents: list[Agent]) -> None:
    one, two, three = agents
    three.stop()
    refuse(agents, [three])
    sql(three, "DROP TRIGGER refuse")
    for agent in (one, two):
        sql(agent, REFUSE)
    apply(agents, 4, "INSERT INTO template_pool VALUES (2)")
    three.start()
    wait_for("the gaps", lambda: [log_of(agent).get("skipped") for agent in (one, two)] == [[4], [4]])
    assert_holds(lambda: not any(agent.outlived.exists() for agent in agents), SETTLE_S + 1)


def test_leader_resets_the_replication_of_a_server_that_was_held_for_long(agents: list[Agent]) -> None:
    three = make_gap(agents)
    assert "The database is rebuilt" in Guard(three).wait_for_output()
    assert not any(method == "one.zone.resetserver" for _time, method in agents[0].oned.calls)
    sql(three, "UPDATE logdb SET applied = 0 WHERE log_index = 2")
    agents[0].oned.index = agents[1].oned.index = 60_000
    wait_for("the index", lambda: agents[0].get("/status").value["raft"]["index"] == 60_000)
    assert "The database is rebuilt" in Guard(three).wait_for_output()
    assert any(method == "one.zone.resetserver" for _time, method in agents[0].oned.calls)


def test_failed_load_is_reported_without_its_data_and_keeps_the_copy(agents: list[Agent], directory: Path) -> None:
    rebuild = Rebuild(parse(json.dumps(agents[2].config), ""), lambda: None)
    rebuild.copy.parent.mkdir()
    statement = f"\\! touch {directory}/shell\nINSERT INTO missing VALUES ('{'secret' * 100_000}');\n"
    rebuild.copy.write_bytes(gzip.compress(statement.encode() * 10))
    with pytest.raises(OSError, match="cannot load the copy: ERROR") as caught:
        rebuild.load()
    assert "secret" not in str(caught.value)
    assert (rebuild.copy.exists(), (directory / "shell").exists()) == (True, False)
    assert sql(agents[2], "SHOW TABLES LIKE 'zone_pool'") == []


def test_skipped_record_is_rebuilt_and_only_two_dumps_are_kept(agents: list[Agent]) -> None:
    three = agents[2]
    three.oned.stop()
    for index in (3, 4, 5):
        apply(agents, index, "DO 0")
        sql(three, "UPDATE logdb SET applied = 0 WHERE log_index = 2")
        assert "The database is rebuilt" in Guard(three).wait_for_output()
    assert [path.name for path in rebuild_files(three)] == ["before-5-4.sql.gz", "before-5-5.sql.gz"]


def test_truncated_copy_overwrites_nothing(agents: list[Agent], directory: Path) -> None:
    three = make_gap(agents)
    (directory / "ssh").write_text(f"#!/bin/sh\necho 'DROP DATABASE {schema(three)};'\n")
    guard = Guard(three)
    try:
        wait_for("the failure", lambda: "the dump is incomplete" in wait_for_held(three)["sentence"])
    finally:
        guard.process.kill()
        guard.process.communicate()
    assert [path.name for path in rebuild_files(three)] == ["before-5-3.sql.gz"]
    assert sql(three, "SELECT log_index FROM nebula_no_effect WHERE gap") == [(3,)]


@pytest.mark.parametrize("is_loading", [True, False])
def test_killed_load_is_finished_unless_the_database_is_whole(agents: list[Agent], is_loading: bool) -> None:
    three = agents[2]
    three.oned.stop()
    apply(agents[:2], 3, WRITE)
    rebuild = Rebuild(parse(json.dumps(three.config), ""), lambda: None)
    rebuild.copy.parent.mkdir()
    rebuild.fetch("127.0.0.1")
    if is_loading:
        sql(three, "DROP TABLE zone_pool")
    Guard(three).wait_for_output()
    assert (rebuild_files(three), len(sql(three, "SELECT * FROM template_pool"))) == ([], is_loading)


def test_dump_leaves_space_on_the_disk(tmp_path: Path) -> None:
    rebuild = Rebuild(parse(settings(rebuild_directory=str(tmp_path)), ""), lambda: None)
    with pytest.raises(OSError, match="too little space"):
        rebuild.dump_own("5-3", shutil.disk_usage(tmp_path).free)
    assert list(tmp_path.iterdir()) == []


def test_oned_with_a_restarted_term_is_stopped_and_starts_in_its_last_term(agents: list[Agent]) -> None:
    three = agents[2]
    as_oned(three, "UPDATE system_attributes SET body = '<TEMPLATE><TERM>4294967295</TERM></TEMPLATE>'")
    wait_for("the stop marker", three.outlived.exists)
    three.oned.stop()
    Guard(three).wait_for_output()
    assert sql(three, "SELECT body FROM system_attributes") == [("<TEMPLATE><TERM>5</TERM><follower/></TEMPLATE>",)]
    wait_for("the stop marker's removal", lambda: not three.outlived.exists())


def test_onedb_neither_hides_nor_feigns_a_refusal(agents: list[Agent]) -> None:
    three = agents[2]
    sql(three, "CREATE OR REPLACE TABLE template_pool (oid INTEGER PRIMARY KEY)")
    as_oned(three, "UPDATE zone_pool SET oid = 0")
    Guard(three).wait_for_output()
    apply([three], 3, "DO 0")
    apply([three], 4, WRITE)
    assert sql(three, "SELECT log_index FROM nebula_no_effect") == [(3,)]


def test_damaged_effects_are_parsed_or_rejected() -> None:
    rng, valid = random.Random(1), b'{"first": 1, "last": 9, "without": [[3, 5], [4, 5]]}'
    assert parse_effects(valid) == Effects(1, 9, ((3, 5), (4, 5)))
    for _round in range(2000):
        start = rng.randrange(len(valid))
        piece = rng.choice([b"", b"null", b"[", b"]", b'"', b"1e999", b"{}", b"\xff", b","])
        with suppress(ValueError):
            found = parse_effects(valid[:start] + piece + valid[start + rng.randrange(8) :])
            assert all(type(number) is int for pair in (*found.without, (found.first, found.last)) for number in pair)
