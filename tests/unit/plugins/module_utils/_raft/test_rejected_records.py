# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import random

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import (
    affected,
    described,
    packed,
    unpacked,
)


@pytest.mark.parametrize(
    ("statement", "description"),
    [
        # The first three statements were recorded from OpenNebula 6.10.0.1.
        (
            "UPDATE vm_pool SET name = 'we\tb', body = '<VM><ID>0</ID><NAME>we\tb</NAME></VM>', uid = 0 WHERE oid = 12",
            "a change of virtual machine 12 'we\\tb'",
        ),
        ("REPLACE INTO pool_control (tablename, last_oid) VALUES ('vm_pool',1)", "a change of the table pool_control"),
        ("DELETE FROM image_pool WHERE oid=3", "the deletion of image 3"),
        (
            "INSERT INTO vm_pool (oid, name, body) VALUES (5,'it\\'s \\\\ \\n','x')",
            "the new virtual machine 5 'it's \\ \\n'",
        ),
        ("REPLACE INTO host_pool (oid, name, body) VALUES (7,'Müller 😀','')", "a change of host 7 'Müller 😀'"),
        ("INSERT INTO history (vid, seq, body) VALUES (9,0,'')", "the new history of virtual machine 9"),
        ("UPDATE user_pool SET body = 'SET name = \\'x\\'' WHERE oid = 2", "a change of user 2"),
        ("DO 0", "a change of the database"),
    ],
)
def test_sql_statement_is_described_by_the_object_it_changes(statement: str, description: str) -> None:
    assert described(statement) == description


def test_any_object_name_is_described_on_one_printable_line() -> None:
    rng = random.Random(7025)
    characters = "a'\\\"\n\r\t\0\x1aü😀\u2028(),;= "
    for _ in range(500):
        name = "".join(rng.choices(characters, k=rng.randrange(90)))
        escaped = "".join(
            {"'": "\\'", "\\": "\\\\", "\n": "\\n", "\0": "\\0"}.get(character, character) for character in name
        )
        description = described(f"UPDATE vm_pool SET name = '{escaped}', body = '{escaped}' WHERE oid = 4")
        assert description.startswith("a change of virtual machine 4"), (name, description)
        assert description.isprintable() and len(description) < 300
        shown = "".join(character if character.isprintable() else repr(character)[1:-1] for character in name[:60])
        assert not name or f"'{shown}" in description


def test_sql_statement_round_trips_through_the_raft_logs_encoding() -> None:
    sql = "UPDATE zone_pool SET body = 'ü' WHERE oid = 0"
    assert "\n" not in packed(sql)
    assert unpacked(packed(sql)).decode() == sql


def test_releases_before_6_10_4_stall_on_a_raft_record_that_the_database_rejects() -> None:
    assert [version for version in ("6.10.0", "6.10.0.1", "6.10.3", "6.8.3") if not affected(version)] == []
    assert [version for version in ("6.10.4", "6.10.5", "7.0.0", "7.4.0", "", None) if affected(version)] == []
