# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The triggers with which oned's database protects acknowledged writes, whether or not the health agent runs.

Effects. oned marks a record as applied after any SQL error but a lost connection (LogDB::apply_log_record in 7.4.1).
Each replicated table therefore sets a flag when a statement reaches one of its rows, and a failed statement rolls
that back. A record that is marked without the flag goes into NO_EFFECT. That is ordinary if it is the same on the
other servers, so the health agent compares them (`_raft/gaps.py`) and sets the column `gap`.

Terms. oned takes the -1 of any failed authentication for term 4294967295, and its next election has term 0. It stores
each term before it uses it. The database keeps the last real term instead, adds TERM_MARK, and accepts no record while
that is there. No write is thus acknowledged in a restarted term, and a log that wrapped earlier needs no exemption.

Both ignore root, as which playbooks, onedb and the start guard edit the database.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

# One row: the flag, and the range of records for which NO_EFFECT is complete. The name makes a dump load it after
# that table, or a half-loaded database would tell the peers that every record has had an effect.
WATCH = "nebula_watch"
NO_EFFECT = "nebula_no_effect"
# Number of records after which a row of NO_EFFECT is deleted, unless it is a gap.
KEPT_RECORDS = 100_000
# Tables that differ between the servers. oned and monitord write to no other without Raft (exec_local_wr in 7.4.1).
LOCAL_TABLES = ("logdb", "host_monitoring", "vm_monitoring", WATCH, NO_EFFECT)
# An XML comment, which the readers of RAFT_STATE ignore.
TERM_MARK = "<!--restarted-->"
MAX_TERM = 2**31 - 1
MARKING = "nebula_applied"

# The event, table and body of each trigger, by name.
Triggers = Mapping[str, "tuple[str, str, str]"]

_ONED = "USER() NOT LIKE 'root@%'"
_TERM = "CAST(ExtractValue({}.body, '/TEMPLATE/TERM') AS UNSIGNED)"
_NEW_TERM, _OLD_TERM = _TERM.format("NEW"), _TERM.format("OLD")
# In Raft, records with the same index and term are the same record.
_APPLIED_COPY = "SELECT timestamp FROM logdb WHERE log_index = NEW.log_index AND term = NEW.term AND applied = 1"
_IS_NEXT = "last_index + 1 = NEW.log_index"

KEEP_APPLIED: Triggers = {
    "nebula_keep_applied": (
        "BEFORE INSERT",
        "logdb",
        (
            f"SET NEW.applied = NEW.applied OR EXISTS ({_APPLIED_COPY}), "
            f"NEW.timestamp = IFNULL(({_APPLIED_COPY}), NEW.timestamp)"
        ),
    )
}
KEEP_TERM: Triggers = {
    "nebula_keep_term": (
        "BEFORE UPDATE",
        "system_attributes",
        (
            f"IF NEW.name = 'RAFT_STATE' AND {_ONED} AND LOCATE('<TERM>', OLD.body) THEN "
            f"IF {_NEW_TERM} > {MAX_TERM} OR {_NEW_TERM} = 0 AND {_OLD_TERM} > 0 THEN "
            f"SET NEW.body = CONCAT(REPLACE(OLD.body, '{TERM_MARK}', ''), '{TERM_MARK}'); "
            # Without the mark, two threads have only stored their terms out of order.
            f"ELSEIF {_NEW_TERM} < {_OLD_TERM} + (LOCATE('{TERM_MARK}', OLD.body) > 0) THEN "
            "SET NEW.body = OLD.body; END IF; END IF"
        ),
    ),
    "nebula_require_term": (
        "BEFORE INSERT",
        "logdb",
        (
            f"IF {_ONED} AND EXISTS (SELECT 1 FROM system_attributes WHERE name = 'RAFT_STATE' "
            f"AND LOCATE('{TERM_MARK}', body)) THEN "
            "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'oned has lost its Raft term and must restart'; END IF"
        ),
    ),
}
_WATCH_LOG: Triggers = {
    # The server has applied another leader's record at this index.
    "nebula_replaced": (
        "AFTER INSERT",
        "logdb",
        (
            f"INSERT INTO {NO_EFFECT} SELECT NEW.log_index, NEW.term, TRUE FROM {WATCH} "
            "WHERE NOT NEW.applied AND NEW.log_index <= last_index ON DUPLICATE KEY UPDATE gap = TRUE"
        ),
    ),
    # It is created last. The first record of a range is left out, because the flag may be older than that record.
    MARKING: (
        "AFTER UPDATE",
        "logdb",
        (
            "IF NEW.applied AND NOT OLD.applied THEN "
            f"INSERT INTO {NO_EFFECT} SELECT NEW.log_index, NEW.term, FALSE FROM {WATCH} "
            f"WHERE NOT changed AND {_IS_NEXT} ON DUPLICATE KEY UPDATE gap = gap; "
            f"DELETE FROM {NO_EFFECT} WHERE NOT gap AND log_index < CAST(NEW.log_index AS SIGNED) - {KEPT_RECORDS}; "
            f"UPDATE {WATCH} SET first_index = IF({_IS_NEXT}, first_index, NEW.log_index + 1), "
            "last_index = NEW.log_index, changed = FALSE; END IF"
        ),
    ),
}
# Without the trigger MARKING, the tables' contents are outdated, for example in a restored backup. The tables are not
# replaced, because the other triggers may be in use.
RESET_TABLES = (
    (
        f"CREATE TABLE IF NOT EXISTS {NO_EFFECT} (log_index BIGINT PRIMARY KEY, term INTEGER NOT NULL, "
        "gap BOOLEAN NOT NULL, INDEX (gap)) ENGINE = InnoDB"
    ),
    (
        f"CREATE TABLE IF NOT EXISTS {WATCH} (id TINYINT PRIMARY KEY, changed BOOLEAN NOT NULL, first_index BIGINT, "
        "last_index BIGINT) ENGINE = InnoDB"
    ),
    f"REPLACE INTO {WATCH} VALUES (1, FALSE, NULL, NULL)",
    f"DELETE FROM {NO_EFFECT}",
)
DROP_TABLES = f"DROP TABLE IF EXISTS {WATCH}, {NO_EFFECT}"


def restore_term(state: str, log_term: int) -> str:
    """Return RAFT_STATE without the mark. A term from before the triggers may be invalid, or below the log's."""

    def correct(found: re.Match[str]) -> str:
        return found[0] if log_term <= int(found[2]) <= MAX_TERM else f"{found[1]}{log_term}"

    return re.sub(r"(<TERM>(?:<!\[CDATA\[)?)(\d+)", correct, state.replace(TERM_MARK, ""))


def list_tables(cursor: Any) -> list[str]:
    """Return the tables of the cursor's database."""
    cursor.execute("SHOW FULL TABLES WHERE Table_type = 'BASE TABLE'")
    return [row[0] for row in cursor.fetchall()]


def read_triggers(cursor: Any) -> dict[str, tuple[str, str]]:
    """Return the owner and body of each of the collection's triggers, by name."""
    cursor.execute(
        "SELECT trigger_name, definer, action_statement FROM information_schema.triggers "
        r"WHERE trigger_schema = DATABASE() AND trigger_name LIKE 'nebula\_%'"
    )
    return {name: (owner, body.strip()) for name, owner, body in cursor.fetchall()}


def watch_effects(tables: list[str]) -> Triggers:
    """Return the triggers that find the records without an effect, in the order of their creation."""
    triggers = {}
    for table in (table for table in tables if table not in LOCAL_TABLES):
        for event, row in (("insert", "NEW"), ("update", "NEW"), ("delete", "OLD")):
            replicated = f" AND {row}.name <> 'RAFT_STATE'" if table == "system_attributes" else ""
            body = f"IF {_ONED}{replicated} THEN UPDATE {WATCH} SET changed = TRUE; END IF"
            triggers[f"nebula_{event}_{table}"] = (f"BEFORE {event.upper()}", table, body)
    return {**triggers, **_WATCH_LOG}


def list_creations(cursor: Any, wanted: Triggers, user: str) -> Iterator[str]:
    """Yield the statements that create the triggers that are missing or differ."""
    found = read_triggers(cursor)
    definer = cursor.mogrify("DEFINER = %s@localhost", (user,))
    for name, (event, table, body) in wanted.items():
        if found.get(name) != (f"{user}@localhost", body):
            yield f"CREATE OR REPLACE {definer} TRIGGER `{name}` {event} ON `{table}` FOR EACH ROW {body}"
