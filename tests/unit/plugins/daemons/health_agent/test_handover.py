# SPDX-License-Identifier: Apache-2.0
"""Running agents tell a slow server from a hung one."""

from ansible_collections.nebula.ha.plugins.module_utils._raft.handover import FAULT_S

from tests.unit.plugins.daemons.health_agent.harness import assert_holds, wait_for, zone

# Above the time limits of the regular probes.
DELAY_S = 2.5


def delay_test_writes(agent, seconds):
    schema = agent.config["database"]["schema"]
    agent.database.query(
        f"CREATE OR REPLACE TRIGGER `{schema}`.delay BEFORE INSERT ON `{schema}`.probe FOR EACH ROW "
        f"SET @slept = SLEEP({seconds})"
    )


def test_leader_is_killed_for_a_hung_database_but_not_for_a_slow_one(directory, databases):
    with zone(directory, databases) as (one, *_others):
        delay_test_writes(one, DELAY_S)
        wait_for("a failed test write", lambda: "database" in one.get("/leader").value.get("reason", ""))
        assert_holds(lambda: not one.outlived.exists(), FAULT_S + 5)
        connection = one.database.connect()
        connection.cursor().execute(f"LOCK TABLES `{one.config['database']['zone_schema']}`.logdb READ")
        with connection:
            wait_for("the kill request", one.outlived.exists)
        assert one.outlived.read_text().startswith("its database does not accept writes")


def test_leader_is_killed_for_a_hung_oned_but_not_for_a_slow_one(directory, databases):
    with zone(directory, databases) as (one, *_others):
        one.oned.delay = DELAY_S
        wait_for("a failed poll", lambda: one.status_of("/leader") == 503)
        assert_holds(lambda: not one.outlived.exists(), FAULT_S + 5)
        one.oned.hung.set()
        wait_for("the kill request", one.outlived.exists)
        assert one.outlived.read_text() == "it does not report its state\n"
