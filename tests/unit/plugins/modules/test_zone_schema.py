# SPDX-License-Identifier: Apache-2.0
"""The indexes and the trigger in oned's database, on a real MariaDB."""

from __future__ import annotations

import subprocess

import pymysql
import pytest

from tests.support.doubles.mariadb import needs_mariadb

pytestmark = needs_mariadb
TABLE = """
CREATE OR REPLACE DATABASE zone; USE zone;
CREATE OR REPLACE USER oned@localhost; GRANT ALL ON zone.* TO oned@localhost;
CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INT, sqlcmd MEDIUMTEXT, timestamp INT,
    fed_index BIGINT UNSIGNED, applied BOOLEAN, INDEX (fed_index), INDEX (applied));
INSERT INTO logdb SELECT seq, 5, REPEAT('x', 2000), 1700000000, ~0, 1 FROM seq_1_to_500; ANALYZE TABLE logdb;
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
    assert "vm_pool" not in " ".join(apply()["statements"])


def test_only_a_retransmitted_record_stays_applied(apply, server):
    apply()
    assert receive(server, 499, 5) == ["1", "1700000000"]
    assert receive(server, 500, 6) == ["0", "0"], "another leader's record must still show as skipped"
    assert receive(server, 501, 6) == receive(server, 501, 6) == ["0", "0"]


def test_check_mode_changes_nothing_and_the_switches_undo_both(apply, server):
    assert apply(check=True)["statements"] == apply()["statements"] != []
    assert len(apply(purge_index=False, keep_applied=False)["statements"]) == 2
    assert not apply(purge_index=False, keep_applied=False)["changed"]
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
