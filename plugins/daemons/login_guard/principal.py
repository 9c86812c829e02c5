# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a login as name@domain, after the driver has accepted the password for `name`."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import unquote

from ...module_utils._ldap.client import LdapError, connect, equals
from ...module_utils._ldap.settings import Directory
from .policy import RefusedError, find_base


def check_principal(domain: str, result: str, directories: Sequence[Directory]) -> None:
    """Raise RefusedError unless name@domain is the entry in the driver's result "ldap USER DN ...".

    As in Active Directory, it is the entry with that userPrincipalName, or else the account `name` of that domain.
    """
    user, escaped_dn = result.split()[1:3]
    principal, name = f"{unquote(user)}@{domain}", unquote(escaped_dn).lower()
    base = find_base(escaped_dn, [directory.base for directory in directories])
    directory = next((directory for directory in directories if directory.base.lower() == base), None)
    if directory is None or directory.schema != "ad":
        raise RefusedError(f"{principal} is not a user of Active Directory")
    labels = name.split(",dc=")[1:]
    # The owner may be outside the base.
    owner = _find_owner(directory, ",".join(f"dc={label}" for label in labels) or directory.base, principal)
    if not (owner.lower() == name if owner else domain == ".".join(labels)):
        raise RefusedError(f"{principal} is not a name of the user {user}")


def _find_owner(directory: Directory, base: str, principal: str) -> str | None:
    errors = []
    for server in directory.servers:
        try:
            with connect(directory, server, directory.timeout_s) as connection:
                return connection.find_below(base, equals("userPrincipalName", principal))
        except LdapError as error:
            errors.append(f"{server}: {error}")
    raise RefusedError(f"{principal} cannot be looked up: {'; '.join(errors)}")
