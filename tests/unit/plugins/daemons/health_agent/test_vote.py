# SPDX-License-Identifier: Apache-2.0
"""Reading oned's vote from a real MariaDB."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState, DatabaseStatus
from ansible_collections.nebula.ha.plugins.daemons.health_agent.vote import Vote, VoteReader
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
)

from lab.standin.tests.zone import Database
from tests.unit.plugins.daemons.health_agent.components import Log, settings


def test_oneds_raft_vote_is_read_without_a_full_log_scan(databases: list[Database], log: Log) -> None:
    log.sql("CREATE TABLE system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT)")
    log.sql("INSERT INTO system_attributes VALUES ('RAFT_STATE', 'one'), ('USER_QUOTAS', 'two')")
    where = {"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name}
    agent = AgentState(parse(settings(database=where, timeouts={"vote": 30}), ""), 0.0)
    agent.database = DatabaseStatus(DatabaseState.OK)
    reader = VoteReader(agent)
    assert reader.read() == Vote("one", 0, 0)
    log.records(1, 5000)

    def rows_read() -> int:
        return sum(int(row[1]) for row in reader._connection.query("SHOW SESSION STATUS LIKE 'Handler_read%'"))

    before = rows_read()
    assert reader.read() == Vote("one", 5000, 5)
    assert rows_read() - before < 50
