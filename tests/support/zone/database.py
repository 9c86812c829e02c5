"""Read a server's database directly, bypassing oned, as root over the socket."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping

from testinfra.host import Host

from tests.support.zone.api import wait_for

# Tables that legitimately differ between servers. All others must be equal.
OWN = {
    "logdb": "timestamps, purging and the applied flag differ per server; the query LOG compares the records",
    "system_attributes": "RAFT_STATE holds the server's own vote and term",
    "nebula_watch": "each server notes from which record on it has watched their effects",
    "nebula_no_effect": "the same",
    "host_monitoring": "the leader writes node metrics without replicating them",
    "vm_monitoring": "the leader writes VM metrics without replicating them",
}
LOG = "SELECT log_index, term, MD5(sqlcmd), fed_index FROM logdb WHERE log_index >= 0 ORDER BY log_index"
# Unapplied records below the newest applied one. A server that has any has silently diverged.
SKIPPED = (
    "SELECT log_index FROM logdb WHERE log_index > 0 AND applied = '0' "
    "AND log_index < (SELECT MAX(log_index) FROM logdb WHERE applied = '1')"
)
# The records at which the term falls. A server whose log ends before one could be elected, and drop all that follow.
TERM_FALLS = (
    "SELECT log_index FROM (SELECT log_index, term, LAG(term) OVER (ORDER BY log_index) AS previous FROM logdb "
    "WHERE log_index > 0 AND applied = '1') AS records WHERE term < previous"
)


def query(host: Host, statement: str, database: str = "opennebula") -> list[list[str]]:
    text = host.check_output("mariadb --batch --skip-column-names %s --execute %s", database, statement)
    return [line.split("\t") for line in text.splitlines()]


def documents(host: Host, prefix: str) -> list[str]:
    return [row[0] for row in query(host, f"SELECT name FROM document_pool WHERE name LIKE '{prefix}%'")]


def contents(host: Host) -> dict[str, str]:
    """Return a digest of each table and of the log. They are equal on all servers of a healthy, idle zone."""
    options = ["single-transaction", "skip-comments", "skip-extended-insert", "no-create-info"]
    options += ["order-by-primary", "hex-blob"]
    options += [f"ignore-table=opennebula.{table}" for table in OWN]
    dump = host.check_output(f"mariadb-dump --{' --'.join(options)} opennebula")
    rows: dict[str, list[str]] = {row[0]: [] for row in query(host, "SHOW TABLES") if row[0] not in OWN}
    for table, row in re.findall(r"^INSERT INTO `(\w+)` (.*)$", dump, re.MULTILINE):
        rows[table].append(row)
    rows["logdb"] = ["\t".join(row) for row in query(host, LOG)]
    return {table: hashlib.sha256("\n".join(lines).encode()).hexdigest() for table, lines in rows.items()}


def unapplied(host: Host) -> list[str]:
    """Return the indexes of skipped log records. A server that has any has silently diverged."""
    return [row[0] for row in query(host, SKIPPED)]


def differing(held: Mapping[str, Mapping[str, str]]) -> list[str]:
    tables = {table for tables in held.values() for table in tables}
    return sorted(table for table in tables if len({tables.get(table) for tables in held.values()}) > 1)


def wait_until_equal(hosts: Mapping[str, Host], seconds: float = 20) -> list[str]:
    """Wait until the servers' databases are equal, and return the tables that still differ."""
    return wait_for(lambda: differing({name: contents(host) for name, host in hosts.items()}), [].__eq__, seconds)
