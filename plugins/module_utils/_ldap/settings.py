# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The directories of `one_ldap`, as the role frontend stores them for the login guard and the health check."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, unquote, urlsplit
from xml.etree import ElementTree

from .._api.client import Client

SETTINGS = "/etc/nebula-ha/ldap/directories.json"
# By schema, the attribute in which a group lists its members. With `ipa`, the driver reads the user's memberOf.
MEMBER_ATTRIBUTES = {
    "rfc2307bis": "member",
    "rfc2307": "memberUid",
    "uniquemember": "uniqueMember",
    "ad": "member",
    "ipa": "member",
}


@dataclass(frozen=True)
class Grant:
    """Membership of a cloud group. Of a user's grants, the one with the lowest rank gives the primary group."""

    rank: int
    group: str
    admin: bool = False

    @property
    def token(self) -> str:
        """The word that OpenNebula's driver returns in place of a group ID."""
        return f"{self.rank}/{'admin' if self.admin else 'member'}/{quote(self.group, safe='')}"

    @classmethod
    def from_token(cls, token: str) -> Grant:
        """Parse a token, or raise ValueError."""
        rank, role, group = token.split("/")
        return cls(int(rank), unquote(group), role == "admin")


@dataclass(frozen=True)
class Directory:
    """One directory. Its servers are replicas, as URLs with a port; `groups` and `group_admins` hold DNs."""

    servers: list[str]
    ca_certificate: str
    schema: str
    base: str
    bind_dn: str
    bind_password: str
    user_attribute: str
    groups: dict[str, list[str]]
    group_admins: dict[str, list[str]]
    default_group: str
    timeout_s: int
    group_base: str = ""

    @property
    def user_base(self) -> str:
        """Where to search for users. FreeIPA repeats them in cn=compat without memberOf, and may return those first."""
        accounts = f"cn=accounts,{self.base}"
        is_freeipa = self.schema == "ipa" and any(is_within(name, f"cn=groups,{accounts}") for name in self.grants)
        return accounts if is_freeipa else self.base

    @property
    def cloud_groups(self) -> list[str]:
        """The cloud groups that the directory's users can get, in the inventory's order."""
        return list(dict.fromkeys(filter(None, [*self.groups, *self.group_admins, self.default_group])))

    @property
    def grants(self) -> dict[str, list[Grant]]:
        """The grants of each directory group, by its DN in lower case."""
        found: dict[str, list[Grant]] = {}
        for mapping, admin in ((self.groups, False), (self.group_admins, True)):
            for group, names in mapping.items():
                for name in names:
                    found.setdefault(name.lower(), []).append(Grant(self.cloud_groups.index(group), group, admin))
        return found

    def grants_only_default(self, name: str) -> bool:
        """Return whether a directory group grants only what users without a mapped group get anyway."""
        return all(grant.group == self.default_group and not grant.admin for grant in self.grants[name])


def is_within(name: str, base: str) -> bool:
    """Return whether a DN is in the subtree of another."""
    return f",{name}".lower().endswith(f",{base}".lower())


def split_server(server: str) -> tuple[str, int, bool]:
    """Return a server's host and port, and whether TLS begins with StartTLS."""
    parts = urlsplit(server)
    return parts.hostname or "", parts.port or 0, parts.scheme == "ldap"


def load_directories(path: str) -> list[Directory]:
    """Load the stored directories."""
    with open(path, encoding="utf-8") as handle:
        stored: list[dict[str, Any]] = json.load(handle)
    return [Directory(**entry) for entry in stored]


def fetch_group_ids(client: Client) -> dict[str, str]:
    """Return the IDs of the cloud's groups, by name."""
    pool = ElementTree.fromstring(client.call("one.grouppool.info"))
    return {group.findtext("NAME", ""): group.findtext("ID", "") for group in pool.findall("GROUP")}
