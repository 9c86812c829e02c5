# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sessions, and which accounts they may name. No I/O.

oned does not confine a server account's session to the user or the groups for which it was issued (7.4.0,
UserPool::authenticate_server). So only the cloud's services and the declared addresses may present one.
"""

from __future__ import annotations

import io
import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple
from xml.etree import ElementTree

from ...module_utils._api.xml_names import without_namespaces
from ..lib.user_input.calls import AUTHENTICATION, Refusal

SERVICE_ACCOUNT = "serveradmin"
ADMIN_GROUP = 0


def is_server_driver(driver: str) -> bool:
    """Return whether oned lets an account with this authentication driver act for other users."""
    return driver.startswith("server")


class ServerSession(NamedTuple):
    """The session of a server account that acts for a user, optionally in only one group."""

    account: str
    user: str
    group: int | None
    token: str

    @classmethod
    def parse(cls, session: str) -> ServerSession:
        """Split a session as oned does, or raise Refusal."""
        found = re.fullmatch(r"([^:]+):([^:]+):(?:-1:|([0-9]{1,9}):)?([^:]+)", session)
        if not found:
            raise Refusal("The server account's session is malformed.", AUTHENTICATION)
        return cls(found[1], found[2], int(found[3]) if found[3] else None, found[4])

    def without_group(self) -> str:
        """Return the session with the user's own groups."""
        return f"{self.account}:{self.user}:{self.token}"


@dataclass(frozen=True)
class Directory:
    """The names of the zone's accounts."""

    ordinary: frozenset[str] = frozenset()
    servers: frozenset[str] = frozenset()
    # The accounts whose stored password has a line break. oned would pass it to its driver as a second request.
    multiline: frozenset[str] = frozenset()

    @classmethod
    def parse(cls, pool: str) -> Directory:
        """Read the user pool, one user at a time."""
        names: dict[bool, set[str]] = {False: set(), True: set()}
        multiline, depth = set(), 0
        for event, element in ElementTree.iterparse(io.BytesIO(without_namespaces(pool).encode()), ("start", "end")):
            depth += 1 if event == "start" else -1
            if event == "end" and depth == 1:
                if element.tag == "USER":
                    names[is_server_driver(element.findtext("AUTH_DRIVER", ""))].add(element.findtext("NAME", ""))
                    if re.search(r"[\r\n]", element.findtext("PASSWORD", "")):
                        multiline.add(element.findtext("NAME", ""))
                element.clear()
        return cls(frozenset(names[False]), frozenset(names[True]), frozenset(multiline))

    def may_be_server(self, name: str) -> bool:
        """Return whether oned could find a server account by a name."""
        return self._may_be_among(self.servers, name)

    def may_be_multiline(self, name: str) -> bool:
        """Return whether oned could find an account whose password has a line break by a name."""
        return bool(self.multiline) and self._may_be_among(self.multiline, name)

    def _may_be_among(self, accounts: frozenset[str], name: str) -> bool:
        """oned's database may ignore case and accents."""
        if name not in accounts and (name in self.ordinary or name in self.servers):
            return False
        return not _are_plain([name, *accounts]) or name.lower() in map(str.lower, accounts)


def _are_plain(names: Iterable[str]) -> bool:
    return all(re.fullmatch(r"[!-~]+", name) for name in names)


def read_groups(user: str, secret: str) -> frozenset[int]:
    """Return the groups that a user's document gives to the holder of a secret. A login token may have only one."""
    root = ElementTree.fromstring(without_namespaces(user))
    groups = frozenset(int(group.text or "") for group in root.iterfind("GROUPS/ID"))
    for token in root.iterfind("LOGIN_TOKEN"):
        if token.findtext("TOKEN") == secret and (scope := int(token.findtext("EGID") or -1)) >= 0:
            return groups & {scope}
    return groups


def read_token_expiry(user: ElementTree.Element, secret: str) -> int | None:
    """Return when the secret that oned has accepted expires, if it is a login token with an expiry."""
    tokens = (token for token in user.iterfind("LOGIN_TOKEN") if token.findtext("TOKEN") == secret)
    expiries = (int(token.findtext("EXPIRATION_TIME", "-1")) for token in tokens)
    return next((expiry for expiry in expiries if expiry != -1), None)
