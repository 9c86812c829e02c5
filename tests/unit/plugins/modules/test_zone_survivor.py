# SPDX-License-Identifier: Apache-2.0
"""The recovery from one survivor, on a real MariaDB."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._database.triggers import RESET_TABLES
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import packed, unpacked

from tests.support.doubles.mariadb import ZONE_SCHEMA, needs_mariadb
from tests.unit.plugins.module_utils._raft.test_survivor import RAFT, SURVIVOR, ZONE

pytestmark = needs_mariadb
PENDING = packed("REPLACE INTO pool_control VALUES ('vm_pool', 8)")


def test_survivor_skips_ids_after_its_pending_records_and_has_no_gap(run, servers, machine, tmp_path):
    local = servers[1]
    machine.program("systemctl", "echo ActiveState=inactive")
    local.sql(
        f"""{ZONE_SCHEMA} {"; ".join(RESET_TABLES)};
        ALTER TABLE logdb ADD timestamp INT DEFAULT 0, ADD fed_index BIGINT UNSIGNED;
        CREATE TABLE pool_control (tablename VARCHAR(32) PRIMARY KEY, last_oid BIGINT UNSIGNED);
        CREATE TABLE system_attributes AS SELECT 'RAFT_STATE' AS name, CONCAT('{RAFT}', SPACE(99)) AS body;
        INSERT INTO zone_pool VALUES (0, '{ZONE}');
        INSERT INTO logdb (log_index, term, applied, sqlcmd)
            VALUES (1, 5, 0, ''), (2, 5, 1, ''), (3, 5, 0, '{PENDING}');
        INSERT INTO nebula_no_effect VALUES (1, 5, TRUE), (2, 5, TRUE)"""
    )
    options = {"endpoint": SURVIVOR, "socket": str(local.socket)}

    def count_gaps():
        return run("zone_member", name="ob2", home=str(tmp_path), **options)["member"]["database"]["skipped"]

    assert count_gaps() == 2
    result = run("zone_survivor", **options)
    assert result.get("changed"), result
    assert count_gaps() == 0
    for record in local.sql("SELECT sqlcmd FROM opennebula.logdb WHERE applied = 0 ORDER BY log_index").split():
        local.sql(f"USE opennebula; {unpacked(record).decode()}")
    assert local.sql("SELECT * FROM opennebula.pool_control").split() == ["image_pool", "999", "vm_pool", "1008"]
