# SPDX-License-Identifier: Apache-2.0
"""The database probe and the scanner of the Raft log, with a real MariaDB."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent import database as agent_database
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.database import LogScanner, QueryTimeout
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState, PeerStatus
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
    HostFacts,
    LogFacts,
    ServerResponse,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.large_records import LARGE
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import packed
from jinja2 import Template

from lab.standin.tests.zone import Database
from tests.support.pace import wait_until
from tests.unit.plugins.daemons.health_agent.components import Log, settings

GRANTS = Path(__file__).resolve().parents[5] / "roles/health_agent/templates/health-agent.sql.j2"


def scan(scanner: LogScanner, term: int = 5) -> LogFacts | None:
    scanner.refresh(term)
    for _ in range(500):
        if scanner.position >= scanner.applied - 1:
            break
        scanner.step()
    return scanner.facts()


def test_raft_log_scanner_handles_an_empty_log_and_its_first_record(log: Log) -> None:
    scanner = LogScanner(log.query)
    assert scan(scanner) is None
    log.sql("INSERT INTO logdb VALUES (0, 0, 'first', 0, 0, 1), (18446744073709551615, 0, 'state', 0, 0, 0)")
    assert scan(scanner) == LogFacts(0, 0, 0, terms=((0, 0),))


def test_recreated_record_zero_is_not_the_beginning_of_a_purged_log(log: Log) -> None:
    log.sql("INSERT INTO logdb VALUES (0, 0, 'first', 0, 0, 1)")
    log.records(4_000_000, 4_000_060)
    assert scan(LogScanner(log.query)) == LogFacts(4_000_000, 4_000_060, 4_000_060, terms=((4_000_000, 5),))


def test_unapplied_records_at_the_end_of_the_raft_log_do_not_count_as_skipped(log: Log) -> None:
    log.records(0, 60, "30, 58, 59, 60")
    assert scan(LogScanner(log.query)) == LogFacts(0, 60, 57, (30,), 1, ((0, 5),))


def test_skipped_records_deep_in_a_long_raft_log_are_found_and_counted(log: Log) -> None:
    waiting = ", ".join(str(index) for index in [5, *range(20_000, 20_050), 39_999])
    log.records(1, 40_000, waiting)
    scanner = LogScanner(log.query)
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert facts.skipped == (39_999,), "the tail is scanned first"
    facts = scan(scanner)
    assert facts == LogFacts(1, 40_000, 40_000, (5, *range(20_000, 20_019)), 52, ((1, 5),))
    # No query of the scanner reads the whole Raft log table.
    for text in log.queries:
        assert "LIMIT 1" in text or "SET STATEMENT max_statement_time = 0.05 FOR SELECT" in text
    chunks = [text for text in log.queries if "applied = 0" in text]
    assert len(chunks) >= 40_000 // agent_database.CHUNK_MAX


def test_raft_log_is_rescanned_for_replaced_records_in_a_new_term(log: Log) -> None:
    log.records(1, 20_000)
    scanner = LogScanner(log.query)
    assert scan(scanner) == LogFacts(1, 20_000, 20_000, terms=((1, 5),))
    log.sql("UPDATE logdb SET applied = 0 WHERE log_index IN (100, 19000)")
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert facts.skipped == (19_000,)
    # Records are replaced when the leader changes, so a new term triggers a full rescan.
    found = scan(scanner, term=6)
    assert found is not None
    assert found.skipped == (100, 19_000)


def test_committed_records_that_stay_unapplied_count_as_skipped(log: Log) -> None:
    log.records(1, 60, "59, 60")
    scanner = LogScanner(log.query)
    scanner.refresh(5, 60)
    assert skipped(scanner) == (), "the record may be about to be applied"
    scanner.refresh(5, 60)
    assert skipped(scanner) == (59, 60)
    # Raft records that await their commit do not count as skipped, nor do those that were applied late.
    scanner.refresh(5, 58)
    scanner.refresh(5, 58)
    assert skipped(scanner) == ()
    log.sql("UPDATE logdb SET applied = 1")
    scanner.refresh(5, 60)
    scanner.refresh(5, 60)
    assert skipped(scanner) == ()


def skipped(scanner: LogScanner) -> tuple[int, ...]:
    facts = scanner.facts()
    assert facts is not None
    return facts.skipped


def test_scanner_finds_the_term_boundaries_of_the_raft_log(log: Log) -> None:
    log.sql(
        "INSERT INTO logdb SELECT seq, 1 + (seq > 10) + 2 * (seq > 11) + (seq > 900), 'x', 0, 0, 1 FROM seq_0_to_1000"
    )
    scanner = LogScanner(log.query)
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert facts.terms == ((0, 1), (11, 2), (12, 4), (901, 5))
    # The scanner searches for the term boundaries again only when the newest term changes.
    count = len(log.queries)
    scanner.read_bounds()
    assert len(log.queries) - count == 2
    log.sql("DELETE FROM logdb WHERE log_index > 11")
    log.sql("INSERT INTO logdb VALUES (12, 7, 'x', 0, 0, 1)")
    scanner.read_bounds()
    facts = scanner.facts()
    assert facts is not None
    assert facts.terms == ((0, 1), (11, 2), (12, 7))


def test_scanner_follows_a_purged_or_rebuilt_raft_log(log: Log) -> None:
    log.records(1, 9000, "50, 8000")
    scanner = LogScanner(log.query)
    found = scan(scanner)
    assert found is not None
    assert found.skipped == (50, 8000)
    log.sql("DELETE FROM logdb WHERE log_index <= 1000")
    log.sql("UPDATE logdb SET applied = 1")
    # On a busy host the query for one chunk of the log may time out. The next pass retries with a smaller chunk.
    for _ in range(20):
        scanner.refresh(5)
        if scanner.facts() == LogFacts(1001, 9000, 9000, terms=((1, 5),)):
            break
    assert scanner.facts() == LogFacts(1001, 9000, 9000, terms=((1, 5),))
    log.sql("DELETE FROM logdb")
    log.records(1, 500, "77")
    assert scan(scanner) == LogFacts(1, 500, 500, (77,), 1, ((1, 5),))
    log.sql("DELETE FROM logdb")
    assert scan(scanner) is None


def test_skipped_raft_record_is_no_longer_reported_after_the_database_is_replaced(log: Log) -> None:
    """The server gets a copy of the leader's database within one term, while its agent keeps running."""
    log.records(1, 20_000, "50, 60, 9000")
    scanner = LogScanner(log.query)
    found = scan(scanner)
    assert found is not None
    assert found.skipped == (50, 60, 9000)
    log.sql("UPDATE logdb SET applied = 1 WHERE log_index <> 60")
    for _ in range(20):
        scanner.read_bounds()
        scanner.step()
    assert skipped(scanner) == (60,)


def test_log_scan_retries_with_a_smaller_chunk_after_a_query_timeout(log: Log) -> None:
    log.records(1, 30_000, "3, 20000")

    def query(text: str) -> Sequence[Sequence[Any]]:
        if "applied = 0" in text:
            first, last = (int(part.split()[0]) for part in (text.split("> ")[1], text.split("<= ")[1]))
            if last - first > 600:
                raise QueryTimeout
        return log.query(text)

    scanner = LogScanner(query)
    scanner.refresh(5)
    assert scanner.position == 0, "the first chunk was too large"
    for _ in range(10):
        facts = scan(scanner)
        assert facts is not None
        if facts.skipped_count == 2:
            break
    assert facts is not None
    assert (facts.skipped_count, facts.applied) == (2, 30_000)
    # If the query for the newest applied record times out, the previous result is kept.
    log.records(30_001, 30_010)

    def later(text: str) -> Sequence[Sequence[Any]]:
        if "applied = 1" in text:
            raise QueryTimeout
        return log.query(text)

    scanner._query = later
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert (facts.newest, facts.applied) == (30_010, 30_000)


def test_database_write_timeout_is_reported_without_crashing_the_agent(monkeypatch: pytest.MonkeyPatch) -> None:
    """The agent's test write can time out, because an operator may have set max_statement_time globally."""

    def query(_connection: object, _text: str) -> Sequence[Sequence[Any]]:
        raise pymysql.OperationalError(agent_database.STATEMENT_TIMEOUT, "max_statement_time exceeded")

    monkeypatch.setattr(agent_database.Connection, "query", query)
    agent = AgentState(parse(settings(), ""), 0.0)
    agent_database.DatabaseProbe(agent)()
    assert (agent.database.state, agent.database.fault) == (
        DatabaseState.REFUSES_WRITES,
        "max_statement_time exceeded",
    )


def test_raft_log_is_not_reported_until_its_last_applied_index_is_known(log: Log) -> None:
    """Without the applied index, committed records would look like a rejoining server's uncommitted ones."""
    log.records(1, 10)

    def query(text: str) -> Sequence[Sequence[Any]]:
        if "applied = 1" in text:
            raise QueryTimeout
        return log.query(text)

    with pytest.raises(QueryTimeout):
        LogScanner(query).refresh(5)


def test_slow_query_times_out_and_connection_is_kept(databases: list[Database], log: Log, directory: Path) -> None:
    """MariaDB enforces the statement timeout, and the agent sees a QueryTimeout."""
    where = {"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name}
    probe = agent_database.DatabaseProbe(
        AgentState(parse(settings(database=where, timeouts={"database": 60}), ""), 0.0)
    )
    endless = f"SELECT COUNT(*) FROM {log.name}.logdb, seq_1_to_30000 AS a, seq_1_to_30000 AS b WHERE a.seq <> b.seq"
    log.records(1, 1)
    probe._query(f"USE {log.name}")
    connection = probe._connection
    with pytest.raises(QueryTimeout):
        probe._query(f"SET STATEMENT max_statement_time = 0.05 FOR {endless}")
    assert probe._query("SELECT log_index FROM {log}") == ((1,),)
    assert probe._connection is connection
    connection.close()


def test_abandoned_query_does_not_keep_running(databases: list[Database], log: Log) -> None:
    database = {"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name}
    connection = agent_database.Connection(parse(settings(database=database), "").database, 1.0)
    with pytest.raises(pymysql.OperationalError):
        connection.query("SELECT BENCHMARK(10000000000, MD5('x'))")
    running = "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'SELECT BENCHMARK%'"
    wait_until("the end of the query", lambda: not log.sql(running), 30)


def test_table_lock_of_a_dump_is_a_fault_but_row_locks_are_not(log: Log, databases: list[Database]) -> None:
    log.sql("CREATE USER reader@localhost")
    log.sql(f"GRANT CREATE, INSERT, DELETE ON {log.name}.probe TO reader@localhost")
    log.sql(f"GRANT SELECT (applied, log_index, term) ON {log.name}.logdb TO reader@localhost")
    database = {"socket": str(databases[0].socket), "user": "reader", "schema": log.name, "zone_schema": log.name}
    agent = AgentState(parse(settings(database=database), "/auth"), 0.0)
    probe = agent_database.DatabaseProbe(agent)
    log.records(1, 9)
    log.sql("START TRANSACTION WITH CONSISTENT SNAPSHOT")
    log.sql("DELETE FROM logdb")
    wait_until("a test write", lambda: probe() or not agent.database.fault)
    log.sql("LOCK TABLES logdb READ LOCAL")
    probe()
    log.sql("UNLOCK TABLES")
    assert agent.database.fault


@pytest.mark.parametrize(
    ("stored", "found"),
    [(packed("x" * (LARGE + 1)), 10), (packed("x" * LARGE), 0), (packed("x" * LARGE)[:200], 0), (None, 0)],
    ids=["large", "at the limit", "truncated", "missing"],
)
def test_stall_at_a_large_record_is_found_with_the_roles_grants(
    log: Log, databases: list[Database], stored: str | None, found: int
) -> None:
    log.records(1, 10, "10")
    log.sql(f"UPDATE logdb SET sqlcmd = {'NULL' if stored is None else repr(stored)} WHERE log_index = 10")
    log.sql("CREATE TABLE system_attributes (name TEXT, body TEXT)")
    log.sql("CREATE USER IF NOT EXISTS agent@localhost")
    names = {"health_agent_database": f"{log.name}_own", "health_agent_zone_database": log.name}
    grants = Template(GRANTS.read_text()).render(**names, __health_agent_user="agent")
    for statement in re.sub("--.*", "", grants).split(";")[:-1]:
        log.sql(statement)
    where = {"socket": str(databases[0].socket), "user": "agent", "schema": f"{log.name}_own", "zone_schema": log.name}
    agent = AgentState(parse(settings(database=where, timeouts={"database": 60}), ""), 0.0)
    probe = agent_database.DatabaseProbe(agent)
    wait_until("the log's bounds", lambda: probe() or agent.log)
    assert agent.large_record == 0
    agent.stall = "record 10 is overdue"
    probe()
    assert agent.large_record == found
    agent.stall = ""
    probe()
    assert agent.large_record == 0
    # A follower that cannot receive the record.
    follower = HostFacts(log=LogFacts(1, 9, 9), stall="record 10 is overdue")
    agent.peers = [PeerStatus(agent.own, ServerResponse(""), follower)]
    probe()
    assert agent.large_record == found
