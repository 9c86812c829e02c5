# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize and describe Raft log records whose SQL statement the database rejects. No I/O.

Before 6.10.4, oned retries such a record forever and applies no later record. Renaming a VM to a name that contains a
tab is enough to cause this. https://github.com/OpenNebula/one/issues/7025
"""

from __future__ import annotations

import base64
import re
import zlib
from dataclasses import dataclass

FIXED_IN = (6, 10, 4)

# The no-op that replaces a rejected statement. Every server can apply it, including one that receives it later.
NOTHING = "DO 0"

# MariaDB errors caused by the record itself, which recur on every server and every attempt. Other errors (a full disk,
# a lock, a damaged table) are transient or can be repaired, after which the record is applied.
OWN_ERRORS = {
    1048: "a required value is NULL",
    1064: "the statement is not valid SQL",
    1264: "a number is too large",
    1265: "a value does not fit its column",
    1292: "a value has the wrong type for its column",
    1300: "a string contains characters that the database does not support",
    1366: "a string contains characters that the database does not support",
    1406: "a string is too long",
    4025: "a string contains characters that OpenNebula did not escape, such as a tab",
}
# A duplicate key is tolerated, as in oned: a server that applied the record before already has the row.
DUPLICATE = 1062

# Statements that can be tried and rolled back. OpenNebula's log contains no others.
TRIABLE = re.compile(r"\s*(INSERT|REPLACE|UPDATE|DELETE|DO)\b", re.IGNORECASE)

OBJECT_NAMES = {
    "acl": "access rule",
    "backupjob_pool": "backup job",
    "cluster_pool": "cluster",
    "datastore_pool": "datastore",
    "document_pool": "document",
    "group_pool": "group",
    "history": "history of virtual machine",
    "hook_pool": "hook",
    "host_pool": "host",
    "image_pool": "image",
    "marketplace_pool": "marketplace",
    "marketplaceapp_pool": "marketplace app",
    "network_pool": "virtual network",
    "secgroup_pool": "security group",
    "template_pool": "template",
    "user_pool": "user",
    "vdc_pool": "VDC",
    "vm_pool": "virtual machine",
    "vmgroup_pool": "VM group",
    "vn_template_pool": "network template",
    "vrouter_pool": "virtual router",
    "zone_pool": "zone",
}

TEXT = r"'((?:[^'\\]|\\.|'')*)'"
STATEMENT = re.compile(r"\s*(INSERT\s+INTO|REPLACE\s+INTO|UPDATE|DELETE\s+FROM)\s+`?(\w+)`?", re.IGNORECASE)
VALUES = re.compile(rf"\s*(?:\([^()]*\))?\s*VALUES\s*\(\s*(\d+)\s*,\s*(?:{TEXT})?", re.IGNORECASE | re.DOTALL)
NAMED = re.compile(rf"\s*SET\s+name\s*=\s*{TEXT}", re.IGNORECASE | re.DOTALL)
NUMBERED = re.compile(r"\b(?:oid|vid)\s*=\s*(\d+)[^']*$", re.IGNORECASE)
ESCAPED = re.compile(r"\\(.)|''", re.DOTALL)
CONTROLS = {"0": "\0", "n": "\n", "r": "\r", "t": "\t", "Z": "\x1a"}
# Maximum length of an object name in a message.
MAX_NAME_LENGTH = 60


@dataclass(frozen=True)
class Record:
    """A readable description of a log record: what it changes and why the database rejects it."""

    index: int
    change: str
    why: str = ""


def affected(version: str | None) -> bool:
    """Return whether an OpenNebula version stalls on a rejected record. False for an unknown version."""
    found = re.match(r"(\d+)\.(\d+)\.(\d+)", version or "")
    return found is not None and tuple(int(part) for part in found.groups()) < FIXED_IN


def packed(statement: str) -> str:
    """Encode an SQL statement in the format of OpenNebula's log table."""
    return base64.b64encode(zlib.compress(statement.encode())).decode()


def unpacked(kept: str | bytes) -> bytes:
    """Decode an SQL statement from the format of OpenNebula's log table."""
    return zlib.decompress(base64.b64decode(kept))


def described(statement: str) -> str:
    """Describe what an SQL statement changes in terms of OpenNebula objects instead of tables."""
    head = STATEMENT.match(statement)
    if head is None:
        return "a change of the database"
    verb, table, rest = head[1].split()[0].upper(), head[2].lower(), statement[head.end() :]
    noun = OBJECT_NAMES.get(table)
    if noun is None:
        return f"a change of the table {table}"
    values, numbered = VALUES.match(rest), NUMBERED.search(rest)
    number = values[1] if values else numbered[1] if numbered else ""
    named = values or NAMED.match(rest)
    # In both patterns, the last group is the name.
    text = named[named.re.groups] if named else None
    what = {"INSERT": "the new", "DELETE": "the deletion of"}.get(verb, "a change of")
    return f"{what} {noun}{' ' + number if number else ''}{' ' + _quote_name(text) if text else ''}"


def _quote_name(text: str) -> str:
    """Quote a name for a message and escape its non-printable characters."""
    plain = ESCAPED.sub(lambda found: CONTROLS.get(found[1], found[1]) if found[1] else "'", text)
    if len(plain) > MAX_NAME_LENGTH:
        plain = plain[:MAX_NAME_LENGTH] + "..."
    return "'" + "".join(sign if sign.isprintable() else repr(sign)[1:-1] for sign in plain) + "'"
