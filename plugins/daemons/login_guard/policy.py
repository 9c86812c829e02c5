# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read directory logins and the results of OpenNebula's driver `ldap`. No I/O."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import unquote

from ...module_utils._ldap.settings import Grant

# The driver's messages for an unusable server, and for a login on which a server has decided.
_UNUSABLE = re.compile("(timed out|Exception raised) with LDAP")
_DECIDED = re.compile("not found|differes|Bad user/password|does not belong to a mapped group")
# How FireEdge's domain_logins.js passes on a login as name@domain.
_WITH_DOMAIN = re.compile(rb"nebula-ha-domain/([a-z0-9.-]+)/(.*)", re.DOTALL)


class RefusedError(Exception):
    """The login must fail."""


@dataclass(frozen=True)
class Login:
    """A directory login. `stored_dn` is from the user's first login, and `line` is the request for the driver."""

    request_id: str
    stored_dn: str
    has_password: bool
    line: bytes
    # What the user has typed after an @.
    domain: str = ""


def parse_login(line: bytes) -> Login | None:
    """Parse "AUTHENTICATE ID UID DRIVER USER STORED SECRET". Return None unless it is a directory login."""
    words = line.split()
    # The driver `default` is oned's choice for an unknown user, unless DEFAULT_AUTH names another.
    if len(words) < 6 or words[0] != b"AUTHENTICATE" or (words[3] != b"ldap" and words[2:4] != [b"-1", b"default"]):
        return None
    # oned has lost its database, and the patch `lost_database` must keep any refusal from its peers.
    if (words[2], words[4]) == (b"-1", b"oneadmin"):
        return None
    try:
        password = base64.b64decode(b"".join(words[6:]))
    except binascii.Error:
        password = b""
    domain = ""
    if match := _WITH_DOMAIN.fullmatch(password):
        domain, password = match[1].decode(), match[2]
        words[6:] = [base64.b64encode(password)]
    # A bind with an empty password succeeds as an anonymous one (RFC 4513, 5.1.2), and the driver's XML drops blanks.
    usable = re.search(rb"[^\0- ]", password) is not None
    request = b" ".join([*words[:3], b"ldap", *words[4:]]) + b"\n"
    return Login(words[1].decode("latin-1"), words[5].decode("latin-1"), usable, request, domain)


def is_outage(failure: str) -> bool:
    """Return whether the driver's failure message shows that no server was usable."""
    return _UNUSABLE.search(failure) is not None and _DECIDED.search(failure) is None


def find_base(escaped_dn: str, bases: Sequence[str]) -> str | None:
    """Return the longest base that contains a DN."""
    name = f",{unquote(escaped_dn).lower()}"
    return max((base.lower() for base in bases if name.endswith(f",{base.lower()}")), key=len, default=None)


def resolve(login: Login, result: str, bases: Sequence[str], group_ids: Mapping[str, str]) -> str:
    """Replace the grants in the driver's result "ldap USER DN TOKEN..." with group IDs, the primary group's first."""
    driver, user, name, *tokens = result.split()
    base = find_base(name, bases)
    if base is None:
        # The driver also accepts any DN as a user name.
        raise RefusedError(f"{name} is outside the base")
    if find_base(login.stored_dn, bases) not in (None, base):
        raise RefusedError(f"the user {user} belongs to another directory")
    grants = sorted(map(Grant.from_token, tokens), key=lambda grant: grant.rank)
    groups = [f"{'*' if grant.admin else ''}{group_ids[grant.group]}" for grant in grants if grant.group in group_ids]
    if not groups:
        # Without a group, oned would put a new user into `users`, and leave an existing user's groups as they are.
        raise RefusedError(f"none of the groups of {user} exists in the cloud")
    return " ".join([driver, user, name, *dict.fromkeys(groups)])
