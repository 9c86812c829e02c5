# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The owners of declared resources, and the references of templates to them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from .._api.client import Client
from .._api.writer import ChangeError
from .account_pools import Account, parse_accounts
from .attributes import GNAME, UNAME, Attributes, Value, get_string
from .comparison import Resource

ONEADMIN = 0
# The last declared UNAME. It tells a declared resource from one of the same name that a user has created or cloned.
DECLARED_OWNER = "NEBULA_HA_OWNER"
# A kernel or a context file without an owner.
_FILE = re.compile(r'(\$FILE\[\s*IMAGE\s*=\s*"?([^",\]]+?)"?)\s*\]')


def read_accounts(client: Client, word: str) -> dict[str, Account]:
    """Fetch the pool of a `group` or `user`."""
    return client.info(lambda text: parse_accounts(word.upper(), text), f"one.{word}pool.info")


def select_declared(pool: Iterable[Resource], declared: Mapping[str, Attributes]) -> dict[str, Resource]:
    """Select oneadmin's resources by name, but prefer that of a declared owner. Other users' resources are ignored."""
    found: dict[str, Resource] = {}
    for item in pool:
        if item.properties.get(UNAME) == get_string(declared.get(item.name, {}), UNAME):
            found[item.name] = item
        elif item.owner == ONEADMIN:
            found.setdefault(item.name, item)
    return found


def mark_owner(wanted: Attributes) -> Attributes:
    """Add the attribute by which a later run recognizes the resource after a change of UNAME."""
    return {**wanted, DECLARED_OWNER: wanted[UNAME]} if UNAME in wanted else wanted


def has_declared_owner(found: Resource) -> bool:
    """Return whether a resource belongs to the user that a run has given it to."""
    return found.attributes.get(DECLARED_OWNER) == [found.properties.get(UNAME)]


def find_owner(wanted: Attributes, users: Mapping[str, Account], groups: Mapping[str, Account]) -> tuple[int, int]:
    """Return the arguments of a chown call, in which -1 keeps an ID. The group defaults to the user's."""
    user, group = get_string(wanted, UNAME), get_string(wanted, GNAME)
    for key, name, known in ((UNAME, user, users), (GNAME, group, groups)):
        if name and name not in known:
            raise ChangeError(f"{key} names {name}, which does not exist. Declare the account, or correct the name.")
    return users[user].id if user else -1, groups[group].id if group else users[user].groups[0]


def qualify_references(
    template: Attributes, resources: Mapping[str, Mapping[str, Attributes]], users: Mapping[str, Account]
) -> Attributes:
    """Add the owner to each reference by name. Otherwise oned searches the resources of whoever creates the VM."""
    admin = next((name for name, user in users.items() if user.id == ONEADMIN), "oneadmin")

    def owner_of(kind: str, name: str) -> str:
        if name in resources[kind]:
            return get_string(resources[kind][name], UNAME) or admin
        return get_string(template, UNAME) or admin

    def qualify(attribute: str, value: Value) -> Value:
        if isinstance(value, str):
            return value
        vector = {
            key: _FILE.sub(lambda file: f'{file[1]}, IMAGE_UNAME="{owner_of("images", file[2].strip())}"]', text)
            for key, text in value.items()
        }
        key = {"DISK": "IMAGE", "NIC": "NETWORK", "NIC_ALIAS": "NETWORK"}.get(attribute, "")
        if key in vector and f"{key}_UID" not in vector:
            vector.setdefault(f"{key}_UNAME", owner_of(f"{key.lower()}s", vector[key]))
        if attribute == "VMGROUP" and (owner := users.get(owner_of("vm_groups", vector.get("VMGROUP_NAME", "")))):
            vector.setdefault("VMGROUP_UID", str(owner.id))
        return vector

    return {attribute: [qualify(attribute, value) for value in values] for attribute, values in template.items()}
