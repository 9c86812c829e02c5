# SPDX-License-Identifier: Apache-2.0
"""The probe of oned: its credential digest, and when it requests the Raft status."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.oned import OnedProbe, digest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState, DatabaseStatus
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
)

from lab.standin.tests.zone import Database
from tests.support.ports import free_port
from tests.support.programs import DAEMONS
from tests.unit.plugins.daemons.health_agent.components import Log, settings
from tests.unit.plugins.daemons.health_agent.harness import SESSION, FakeOned


def test_credential_digest_depends_on_password_and_zone(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(f"{DAEMONS}.health_agent.oned.ROUNDS", 10)
    assert digest("oneadmin:a", "one") == digest("oneadmin:a", "one")
    assert len({digest("oneadmin:a", "one"), digest("oneadmin:b", "one"), digest("oneadmin:a", "two")}) == 3


def test_credential_digest_is_updated_after_zone_rename(monkeypatch: pytest.MonkeyPatch) -> None:
    """With a stale digest, running agents would disagree with an agent that starts after the rename."""
    monkeypatch.setattr(f"{DAEMONS}.health_agent.oned.ROUNDS", 10)
    oned = FakeOned("one1", 0, free_port())
    respond = oned.respond
    agent = AgentState(parse(settings(endpoint=oned.endpoint, intervals={"zone": 0}), ""), 0.0)
    probe = OnedProbe(agent, SESSION, lambda: None)
    probe()
    assert agent.credentials == digest(SESSION, "OpenNebula")
    monkeypatch.setattr(oned, "respond", lambda *call: [True, respond(*call)[1].replace("OpenNebula", "new"), 0])
    probe()
    assert agent.credentials == digest(SESSION, "new")
    oned.stop()


def test_raft_status_is_requested_only_when_it_may_have_changed(
    databases: list[Database], log: Log, tmp_path: Path
) -> None:
    """Between status requests the agent only checks that oned responds, which adds no line to oned's log."""
    log.sql("CREATE TABLE system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT)")
    oned = FakeOned("one1", 0, free_port())
    text = settings(
        endpoint=oned.endpoint,
        start_link=str(tmp_path / "start"),
        database={"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name},
        intervals={"state": 1000, "zone": 1000},
        timeouts={"vote": 30, "first": 30, "oned": 30},
    )
    agent = AgentState(parse(text, ""), 0.0)
    agent.database = DatabaseStatus(DatabaseState.OK)
    probe = OnedProbe(agent, SESSION, lambda: None)

    def poll(vote: str) -> str:
        log.sql(f"REPLACE INTO system_attributes VALUES ('RAFT_STATE', '{vote}')")
        oned.calls.clear()
        probe()
        return oned.calls[0][1].rpartition(".")[2]

    assert [poll("5"), poll("5")] == ["raftstatus", "knock"]
    log.records(1, 120)
    assert poll("5") == "knock"
    assert agent.own.raft is not None and agent.own.raft.log_index == 120
    (tmp_path / "start").symlink_to("another")
    assert [poll("5"), poll("5")] == ["raftstatus", "knock"], "oned has restarted"
    oned.term, oned.state = 6, "candidate"
    assert [poll("6"), poll("6")] == ["raftstatus", "raftstatus"], "a candidate may lead at any moment"
    oned.state, oned.log_term, oned.uncommitted = "leader", 5, 1
    assert [poll("6"), poll("6")] == ["raftstatus", "raftstatus"], "a new leader refuses writes for a moment"
    oned.uncommitted = 0
    assert [poll("6"), poll("6")] == ["raftstatus", "knock"]
    log.sql("DROP TABLE system_attributes")
    probe()
    assert oned.calls[-1][1] == "one.zone.raftstatus", "the vote cannot be read from MariaDB"
    oned.stop()


@pytest.mark.parametrize(
    ("vote", "busy_seconds", "keeps_state"), [("5", 1000, True), ("6", 1000, False), ("5", 0, False)]
)
def test_oned_that_is_busy_with_its_log_keeps_its_state_for_a_while_unless_it_has_voted(
    databases, log, monkeypatch, vote, busy_seconds, keeps_state
):
    monkeypatch.setattr(f"{DAEMONS}.health_agent.oned.BUSY_SECONDS", busy_seconds)
    log.sql("CREATE TABLE system_attributes SELECT 'RAFT_STATE' AS name, '5' AS body")
    oned = FakeOned("one1", 0, free_port())
    database = {"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name}
    text = settings(
        endpoint=oned.endpoint, database=database, intervals={"state": 0}, timeouts={"vote": 30, "first": 2}
    )
    agent = AgentState(parse(text, ""), 0.0)
    agent.database = DatabaseStatus(DatabaseState.OK)
    probe = OnedProbe(agent, SESSION, lambda: None)
    probe()
    seen, oned.log_busy = agent.own.seen, True
    log.sql(f"UPDATE system_attributes SET body = '{vote}'")
    probe()
    oned.stop()
    assert (agent.own.failure is None, agent.own.seen > seen) == (keeps_state, keeps_state)
