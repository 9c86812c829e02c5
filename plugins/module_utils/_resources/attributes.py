# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attributes of an OpenNebula object, and how declared values compare with stored ones."""

from __future__ import annotations

# A vector attribute, such as NIC = [ NETWORK = "lan" ].
Vector = dict[str, str]
# pylint: disable-next=unsupported-binary-operation  # ansible-test 2.19 assumes Python 3.8
Value = str | Vector
# An attribute can occur more than once in a template.
Attributes = dict[str, list[Value]]

# Declared like attributes, but passed to oned as arguments of a call.
PERMISSIONS, DATASTORE = "PERMISSIONS", "DATASTORE"
UNAME, GNAME = "UNAME", "GNAME"
# oned 7.4 trims these characters from both ends of every value; 6.10 keeps them.
WHITESPACE = " \t\n\r\v\f"


def get_string(attributes: Attributes, name: str) -> str:
    """Return the first string of an attribute, which is the one that oned reads, or an empty string."""
    return next((value.strip(WHITESPACE) for value in attributes.get(name, ()) if isinstance(value, str)), "")


def get_strings(attributes: Attributes, name: str) -> list[str]:
    """Return all strings of an attribute."""
    return [value for value in attributes.get(name, ()) if isinstance(value, str)]


def get_vectors(attributes: Attributes, name: str) -> list[Vector]:
    """Return all vectors of an attribute."""
    return [value for value in attributes.get(name, ()) if isinstance(value, dict)]


def is_enabled(attributes: Attributes, name: str) -> bool:
    """Read a flag as oned does: only YES is true."""
    return get_string(attributes, name).upper() == "YES"


def satisfies(name: str, stored: Value, wanted: Value) -> bool:
    """Compare a stored value with a declared one. A stored vector may have additional keys."""
    if isinstance(stored, dict) and isinstance(wanted, dict):
        return all(satisfies(key, stored.get(key, ""), value) for key, value in wanted.items())
    return isinstance(stored, str) and isinstance(wanted, str) and _canonical(name, stored) == _canonical(name, wanted)


def _canonical(name: str, value: str) -> str:
    if name in ("SECURITY_GROUPS", "AFFINED", "ANTI_AFFINED", "HOST_AFFINED", "HOST_ANTI_AFFINED"):
        return ",".join(sorted({group.strip() for group in value.split(",")}))
    return (value.upper() if name in ("DISK_TYPE", "POLICY") else value).strip(WHITESPACE)
