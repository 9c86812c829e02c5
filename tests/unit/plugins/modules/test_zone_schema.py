# SPDX-License-Identifier: Apache-2.0
"""The indexes and the triggers in oned's database, on a real MariaDB."""

from __future__ import annotations

import subprocess
from contextlib import suppress

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.daemons.oned_start.election import LOCK
from ansible_collections.nebula.ha.plugins.module_utils._database.triggers import restore_term

from tests.support.doubles.mariadb import needs_mariadb

pytestmark = needs_mariadb
TABLE = """
CREATE OR REPLACE DATABASE zone; USE zone;
CREATE OR REPLACE USER oned@localhost; GRANT ALL ON zone.* TO oned@localhost;
CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INT, sqlcmd MEDIUMTEXT, timestamp INT,
    fed_index BIGINT UNSIGNED, applied BOOLEAN, INDEX (fed_index), INDEX (applied));
INSERT INTO logdb SELECT seq, 5, REPEAT('x', 2000), 1700000000, ~0, 1 FROM seq_1_to_500; ANALYZE TABLE logdb;
CREATE TABLE system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT);
INSERT INTO system_attributes VALUES ('RAFT_STATE', '<TEMPLATE><TERM><![CDATA[5]]></TERM></TEMPLATE>');
CREATE TABLE zone_pool (oid INT PRIMARY KEY, name VARCHAR(8));
"""
PURGE = "SELECT log_index FROM zone.logdb WHERE fed_index = ~0 AND applied = '1' ORDER BY log_index DESC LIMIT 400"


@pytest.fixture
def server(servers):
    servers[1].sql(TABLE)
    return servers[1]


@pytest.fixture
def apply(run, server):
    return lambda **options: run("zone_schema", database="zone", user="oned", socket=str(server.socket), **options)


def receive(server, index, term):
    """Store a record as a follower does, and return its flag and timestamp."""
    store = f"REPLACE INTO zone.logdb VALUES ({index}, {term}, 'x', 0, ~0, '0')"
    return server.sql(f"{store}; SELECT applied, timestamp FROM zone.logdb WHERE log_index = {index}").split()


def test_purge_reads_only_the_index(apply, server):
    assert apply()["changed"]
    plan = server.sql(f"EXPLAIN {PURGE}").split("\t")
    assert (plan[5], plan[9]) == ("nebula_purge_idx", "Using where; Using index")
    assert not apply()["changed"]


def test_search_for_pending_vms_reads_no_terminated_vm(apply, server):
    server.sql(
        "USE zone; CREATE TABLE vm_pool (oid INT PRIMARY KEY, body TEXT, state INT, lcm_state INT, resched INT, "
        "INDEX (state, oid)); INSERT INTO vm_pool SELECT seq, REPEAT('x', 2000), 6, 0, 0 FROM seq_1_to_500"
    )
    apply()
    pending = "state = 1 OR (resched = 1 AND (state = 8 OR lcm_state IN (3, 16)))"
    assert "nebula_pending_idx" in server.sql(f"EXPLAIN SELECT oid FROM zone.vm_pool WHERE {pending}").split("\t")[5]


def test_table_of_an_older_schema_gets_no_index(apply, server):
    server.sql("CREATE TABLE zone.vm_pool (oid INT PRIMARY KEY, state INT, lcm_state INT)")
    assert "ALTER TABLE vm_pool" not in " ".join(apply()["statements"])


def test_only_a_retransmitted_record_stays_applied(apply, server):
    apply()
    assert receive(server, 499, 5) == ["1", "1700000000"]
    assert receive(server, 500, 6) == ["0", "0"], "another leader's record must still show as skipped"
    assert receive(server, 501, 6) == receive(server, 501, 6) == ["0", "0"]


def test_check_mode_changes_nothing_and_the_switches_undo_both(apply, server):
    assert apply(check=True)["statements"] == apply()["statements"] != []
    off = dict.fromkeys(["purge_index", "keep_applied", "keep_term", "watch_effects"], False)
    assert [apply(**off)["changed"], apply(**off)["changed"]] == [True, False]
    assert server.sql("SHOW TRIGGERS FROM zone; SHOW TABLES FROM zone LIKE 'nebula%'") == ""
    assert receive(server, 499, 5) == ["0", "0"]


def test_oneds_user_can_restore_its_own_dump(apply, server):
    apply()
    options = [*server.client[1:], "--user=oned", "zone"]
    dump = subprocess.run(["mariadb-dump", *options], capture_output=True, check=True).stdout
    subprocess.run(["mariadb", *options], input=dump, check=True)
    assert apply()["statements"] == []


def test_change_gives_way_to_a_running_dump(apply, server):
    with pymysql.connect(unix_socket=str(server.socket), user="root") as dump:
        dump.query("SELECT COUNT(*) FROM zone.logdb")
        assert "Lock wait timeout" in apply(wait=0)["msg"]


@pytest.mark.parametrize("missing", ["TABLE zone.logdb", "DATABASE zone"])
def test_new_front_end_has_nothing_to_change(apply, server, missing):
    server.sql(f"DROP {missing}")
    assert apply()["statements"] == []


@pytest.mark.parametrize("change", ["DROP USER oned@localhost", "REVOKE TRIGGER ON zone.* FROM oned@localhost"])
def test_table_has_no_trigger_that_its_owner_cannot_run(apply, server, change):
    apply()
    server.sql(change)
    with pytest.raises(subprocess.CalledProcessError):
        receive(server, 501, 5)
    assert [apply()["changed"], apply()["changed"]] == [True, False]
    assert receive(server, 501, 5) == ["0", "0"]


class Oned:
    """Writes as oned does, with its account."""

    def __init__(self, server):
        self.connection = pymysql.connect(unix_socket=str(server.socket), user="oned", database="zone", autocommit=True)
        self.run = self.connection.query
        self.index = 500

    def apply(self, *statements, term=5):
        for sql in statements:
            self.index += 1
            self.run(f"REPLACE INTO logdb VALUES ({self.index}, {term}, 'x', 0, ~0, '0')")
            with suppress(pymysql.MySQLError):
                self.run(sql)
            self.run(f"UPDATE logdb SET timestamp = 1, applied = '1' WHERE log_index = {self.index} AND timestamp = 0")

    def store_term(self, term):
        body = f"<TEMPLATE><TERM><![CDATA[{term}]]></TERM></TEMPLATE>"
        self.run(f"UPDATE system_attributes SET body = '{body}' WHERE name = 'RAFT_STATE'")


@pytest.fixture
def oned(apply, server):
    apply()
    found = Oned(server)
    with found.connection:
        found.apply("DO 0")
        yield found


def list_no_effect(server):
    return server.sql(
        "SELECT CONCAT(log_index, IF(gap, ' gap', '')) FROM zone.nebula_no_effect ORDER BY 1"
    ).splitlines()


def test_only_records_that_reach_no_row_are_noted(oned, server):
    oned.apply(
        "INSERT INTO zone_pool VALUES (0, 'a')",
        "UPDATE zone_pool SET name = 'a'",
        "REPLACE INTO zone_pool VALUES (0, 'a')",
        "REPLACE INTO system_attributes VALUES ('QUOTA', '')",
        "DELETE FROM zone_pool",
    )
    assert list_no_effect(server) == []
    oned.apply("DELETE FROM zone_pool", "INSERT INTO zone_pool VALUES (0, 'a'), (1, 'far too long')", "nonsense")
    assert list_no_effect(server) == ["507", "508", "509"]
    assert server.sql("SELECT first_index, last_index FROM zone.nebula_watch") == "502\t509"


def test_write_outside_raft_does_not_hide_a_refused_record(oned, server):
    server.sql("INSERT INTO zone.zone_pool VALUES (0, 'root')")
    oned.store_term(6)
    oned.apply("nonsense")
    assert list_no_effect(server) == ["502"]


def test_record_that_is_applied_again_after_a_crash_keeps_its_effect(oned, server):
    oned.run("INSERT INTO zone_pool VALUES (0, 'a')")
    oned.apply("INSERT INTO zone_pool VALUES (0, 'a')")
    assert list_no_effect(server) == []


def test_replacing_an_applied_record_is_a_gap_and_a_retransmission_is_not(oned, server):
    receive(server, 501, 5)
    receive(server, 502, 5)
    receive(server, 502, 6)
    assert list_no_effect(server) == []
    receive(server, 501, 6)
    assert list_no_effect(server) == ["501 gap"]


def test_only_gaps_are_kept_for_good(oned, server):
    server.sql("INSERT INTO zone.nebula_no_effect VALUES (7, 5, FALSE), (8, 5, TRUE)")
    oned.index = 200_000
    oned.apply("DO 0")
    assert list_no_effect(server) == ["8 gap"]


def test_restored_backup_has_no_gaps_and_a_rebuilt_table_keeps_them(apply, oned, server):
    server.sql("INSERT INTO zone.nebula_no_effect VALUES (8, 5, TRUE); CREATE OR REPLACE TABLE zone.zone_pool (a INT)")
    assert len(apply()["statements"]) == 3
    assert list_no_effect(server) == ["8 gap"]
    server.sql("DROP TRIGGER zone.nebula_applied")
    apply()
    assert list_no_effect(server) == []


def test_lock_of_a_slow_start_holds_up_no_other_table(oned, server):
    with pymysql.connect(unix_socket=str(server.socket), user="root", database="zone", autocommit=True) as supervisor:
        for statement in LOCK.split(";")[:-1]:
            supervisor.query(statement)
        oned.run("SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1")
        oned.store_term(6)
        oned.apply("DO 0")
    assert list_no_effect(server) == ["502"]


@pytest.mark.parametrize("terms", [[2**32 - 1], [2**32 - 1, 0, 1], [0, 5]])
def test_no_record_is_accepted_in_a_restarted_term(oned, server, terms):
    for term in terms:
        oned.store_term(term)
    stored = server.sql("SELECT body FROM zone.system_attributes")
    assert restore_term(stored, 5) == "<TEMPLATE><TERM><![CDATA[5]]></TERM></TEMPLATE>" != stored
    with pytest.raises(pymysql.MySQLError, match="lost its Raft term"):
        oned.apply("DO 0", term=terms[-1] % 2**31)
    oned.store_term(6)
    oned.apply("DO 0", term=6)


def test_terms_that_are_stored_out_of_order_stop_no_write(oned, server):
    oned.store_term(7)
    oned.store_term(6)
    oned.apply("DO 0", term=7)
    assert server.sql("SELECT body FROM zone.system_attributes") == "<TEMPLATE><TERM><![CDATA[7]]></TERM></TEMPLATE>"


def test_votes_and_a_log_that_wrapped_earlier_are_left_alone(oned, server):
    server.sql("UPDATE zone.system_attributes SET body = '<TEMPLATE><TERM>1</TERM></TEMPLATE>'")
    for term in (1, 1, 2, 1_000_002):
        oned.store_term(term)
        oned.apply("DO 0", term=term)


@pytest.mark.parametrize(("stored", "restored"), [(2**32 - 1, 7), (0, 7), (7, 7), (9, 9)])
def test_term_from_before_the_triggers_is_raised_to_the_logs(stored, restored):
    assert restore_term(f"<TERM><![CDATA[{stored}]]></TERM>", 7) == f"<TERM><![CDATA[{restored}]]></TERM>"
