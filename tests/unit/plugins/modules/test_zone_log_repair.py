# SPDX-License-Identifier: Apache-2.0
"""The repair of unreadable log records, on two real MariaDB servers."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import NOTHING, packed

from tests.support.doubles.mariadb import PASSWORD, SCHEMA, needs_mariadb

pytestmark = needs_mariadb
INTACT = packed("DELETE FROM vm_pool WHERE oid = 7")
STORED = "SELECT sqlcmd FROM opennebula.logdb WHERE log_index = 50"


@pytest.fixture
def repair(run, servers, machine):
    """Provide a function that gives each server a record (index, term, applied, statement), and repairs."""
    peer, local = servers

    def call(own, other, **options):
        local.sql(f"{SCHEMA} INSERT INTO logdb VALUES (49, 2, 1, '{INTACT}'), ({own})")
        peer.sql(f"INSERT INTO opennebula.logdb VALUES ({other})")
        result = run(
            "zone_log_repair", peers=["127.0.0.1"], config=str(machine.config), socket=str(local.socket), **options
        )
        return result["repaired"], result["left"], local.sql(STORED)

    yield call
    peer.sql("DELETE FROM opennebula.logdb WHERE log_index > 42")


@pytest.mark.parametrize("damage", ["NULL", "''", "'not base64 \u00e4'", f"'{INTACT[:20]}'"])
def test_unreadable_record_is_copied_from_a_peer(repair, machine, damage):
    assert repair(f"50, 2, 0, {damage}", f"50, 2, 0, '{INTACT}'") == ([50], [], INTACT)
    assert PASSWORD not in machine.seen.read_text()


def test_record_that_every_server_has_applied_and_none_can_read_becomes_a_no_op(repair):
    assert repair("50, 2, 1, NULL", "50, 2, 1, NULL") == ([50], [], packed(NOTHING))


@pytest.mark.parametrize(
    ("applied", "other"),
    [(1, "50, 2, 0, NULL"), (1, f"49, 2, 1, '{INTACT}'"), (0, "50, 2, 1, NULL"), (0, f"50, 3, 1, '{INTACT}'")],
    ids=["unapplied on the peer", "missing on the peer", "unapplied here", "another term"],
)
def test_record_that_a_server_still_needs_never_becomes_a_no_op(repair, applied, other):
    assert repair(f"50, 2, {applied}, NULL", other) == ([], [50], "NULL")


def test_unreachable_peer_may_still_need_the_record(repair, machine):
    machine.program("ssh", "exit 255")
    assert repair("50, 2, 1, NULL", "50, 2, 1, NULL") == ([], [50], "NULL")


def test_check_mode_leaves_the_record(repair):
    assert repair("50, 2, 1, NULL", "50, 2, 1, NULL", check=True) == ([50], [], "NULL")


def test_intact_log_needs_no_peer(repair, machine):
    assert repair(f"50, 2, 1, '{INTACT}'", "50, 2, 1, NULL") == ([], [], INTACT)
    assert not machine.seen.exists()
