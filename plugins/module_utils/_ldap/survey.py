# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask a directory whether OpenNebula's driver will find its users and the members of the mapped groups."""

from __future__ import annotations

from .client import Connection, LdapError, LimitError, equals
from .settings import MEMBER_ATTRIBUTES, Directory

# The relative ID of Active Directory's group Domain Users, whose name depends on the language.
_DOMAIN_USERS = b"513"


def check_users(connection: Connection, directory: Directory) -> None:
    """Raise LdapError if the driver can find no user."""
    if connection.find(directory.user_base) is None:
        raise LdapError(f"the base {directory.user_base} does not exist or is not readable")
    if not _may_have_user(connection, directory, f"({directory.user_attribute}=*)"):
        raise LdapError(f"no readable entry in the base has the user_attribute {directory.user_attribute}")


def find_group_problem(connection: Connection, directory: Directory, name: str) -> tuple[str, str] | None:
    """Return whether a group is `missing`, `empty` or `unusable`, with its DN and for the last kind the cause."""
    # The driver compares DNs as strings, so another spelling of the same entry does not match.
    spelled = connection.find(name) or ""
    if spelled.lower() != name:
        return "missing", f"{name}; write it as {spelled}" if spelled else name
    if directory.schema == "ad" and _DOMAIN_USERS in connection.read(name, "primaryGroupToken"):
        cause = f"{name} is a primary group, which does not list its users; use default_group instead"
        return None if directory.grants_only_default(name) else ("unusable", cause)
    if directory.schema == "ipa":
        expected, has_members = "the users' memberOf", _may_have_user(connection, directory, equals("memberOf", name))
    else:
        expected = MEMBER_ATTRIBUTES[directory.schema]
        has_members = connection.find(name, f"({expected}=*)") is not None
    if has_members:
        return None
    # If another group works, the schema is right: this one has only a placeholder, or members outside the base.
    others = (equals("memberOf", other) for other in directory.grants if other != name)
    if directory.schema == "ipa" and any(_may_have_user(connection, directory, other) for other in others):
        return "empty", name
    for schema, attribute in MEMBER_ATTRIBUTES.items():
        if attribute != expected and connection.find(name, f"({attribute}=*)"):
            return "unusable", f"{name} has its members in {attribute}, not in {expected}; write 'schema: {schema}'"
    return "empty", name


def _may_have_user(connection: Connection, directory: Directory, condition: str) -> bool:
    try:
        return connection.find_below(directory.user_base, condition) is not None
    except LimitError:
        # A large directory may lack an index for this search, which logins do not need.
        return True
