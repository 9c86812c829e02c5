# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the groups and users that an inventory declares, and collect all errors in them."""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable, Collection, Mapping
from typing import Any

from .._inventory.errors import InvalidValueError
from .attributes import Attributes, Value, Vector
from .reader import NAME, combine_errors, declared
from .values import read_value
from .viewer_group import VIEWER_GROUP

ADMINS, DEFAULT_VDC = "ADMINS", "DEFAULT_VDC"
GROUPS, PASSWORD, ENABLED = "GROUPS", "PASSWORD", "ENABLED"
ADMIN_GROUP, USERS_GROUP = "oneadmin", "users"
# The lists of what a group may use. In lower case, each is the name of a kind of resource.
GRANTS = ("DATASTORES", "SECURITY_GROUPS", "NETWORKS", "IMAGES", "VM_GROUPS", "TEMPLATES")
VM_QUOTA = "QUOTA"
_RUNNING = ("VMS", "CPU", "MEMORY", "PCI_DEV", "PCI_NIC")
QUOTAS: Mapping[str, Collection[str]] = {
    VM_QUOTA: (*_RUNNING, *(f"RUNNING_{limit}" for limit in _RUNNING), "SYSTEM_DISK_SIZE"),
    "DATASTORE_QUOTA": ("SIZE", "IMAGES"),
    "NETWORK_QUOTA": ("LEASES",),
}
DEFAULT_LIMIT = "-1"
# The keys that are not attributes of the account's template.
GROUP_KEYS = (ADMINS, DEFAULT_VDC, *GRANTS, *QUOTAS)
USER_KEYS = (GROUPS, PASSWORD, ENABLED, *QUOTAS)

_SERVICE_USERS = ("oneadmin", "serveradmin", "nebula-ha-manager")
_MAX_PASSWORD_BYTES = 256
# The quotas' names in OpenNebula's XML and in `onegroup quota`.
_QUOTA_SYNONYMS = {"VM_QUOTA": VM_QUOTA, "VM": VM_QUOTA, "DATASTORE": "DATASTORE_QUOTA", "NETWORK": "NETWORK_QUOTA"}
_NAMED_LIMITS = {"default": DEFAULT_LIMIT, "-1": DEFAULT_LIMIT, "unlimited": "-2", "-2": "-2"}
# Keys that oned would store in the template without any effect, with the fix.
_MISPLACED = {
    **{limit: f"write it below {quota}" for quota, limits in QUOTAS.items() for limit in limits},
    **dict.fromkeys(("USERS", "MEMBERS"), f"list the group in {GROUPS} of each user"),
    **dict.fromkeys(("ADMIN", ADMINS), f"list the user in {ADMINS} of the group"),
    **dict.fromkeys(("SSH_PRIVATE_KEY", "SSH_PASSPHRASE"), "remove it, and let the user set it"),
    **dict.fromkeys((PASSWORD, "AUTH_DRIVER", "UNAME", "GNAME", "PERMISSIONS"), "remove it"),
    "VM_QUOTA": f"write {VM_QUOTA}: {{VMS: 10}}",
    "IMAGE_QUOTA": "remove it, and set it with onegroup quota or oneuser quota",
    **dict.fromkeys(GRANTS, "list the resources in a group"),
}


def declared_user_groups(value: Any) -> dict[str, Attributes]:
    """Return each group's attributes by name, as `declared` does for resources."""
    return _read_accounts(value, GROUP_KEYS, _check_group)


def declared_users(value: Any) -> dict[str, Attributes]:
    """Return each user's attributes by name, as `declared` does for resources."""
    return _read_accounts(value, USER_KEYS, _check_user)


def _check_group(name: str, group: Attributes) -> None:
    if name == ADMIN_GROUP and (keys := [key for key in group if key in GROUP_KEYS]):
        raise InvalidValueError(f"{name} has {', '.join(keys)}, but its members may do everything", "remove that")
    if name == VIEWER_GROUP and (keys := [key for key in group if key in GROUP_KEYS]):
        raise InvalidValueError(f"{name} has {', '.join(keys)}, but its members may only read", "remove that")


def _check_user(name: str, user: Attributes) -> None:
    if name in _SERVICE_USERS:
        raise InvalidValueError(f"{name} is an account of the cloud itself", "choose another name")
    if user.get(GROUPS) == []:
        raise InvalidValueError(f"{GROUPS} of {name} is empty", "name at least one group")
    if VIEWER_GROUP in user.get(GROUPS, ()) and len(user[GROUPS]) > 1:
        raise InvalidValueError(f"{name} is in {VIEWER_GROUP} and in another group", "use a separate user for each")


def _read_accounts(
    value: Any, own_keys: Collection[str], check: Callable[[str, Attributes], None]
) -> dict[str, Attributes]:
    if not isinstance(value, Mapping):
        return declared(value)
    accounts: dict[str, Attributes] = {}
    errors: list[InvalidValueError] = []
    for key, given in value.items():
        name = str(key).strip()
        try:
            accounts[name] = _read_account(name, given or {}, own_keys, errors)
            check(name, accounts[name])
        except InvalidValueError as error:
            errors.append(error)
    if errors:
        raise combine_errors(errors)
    return accounts


def _read_account(name: str, given: Any, own_keys: Collection[str], errors: list[InvalidValueError]) -> Attributes:
    """Return an account's attributes, and add the errors of single keys to `errors`."""
    if re.search(r"\s", name):
        raise InvalidValueError(f"oned does not accept the name {name!r}", "write it without spaces")
    if not isinstance(given, Mapping):
        raise InvalidValueError(f"{name} is not a mapping of attributes", "write them below the name, as KEY: value")
    own: Attributes = {}
    rest = {}
    for typed, item in given.items():
        key = str(typed).strip().upper()
        if any(isinstance(one, Mapping) for one in (item if isinstance(item, (list, tuple)) else [item])):
            key = _QUOTA_SYNONYMS.get(key, key)
        try:
            if key in own:
                raise InvalidValueError("occurs twice", "merge both spellings into one key")
            if key not in own_keys:
                _check_template_key(key, own_keys)
                rest[typed] = item
            elif item is not None:
                own[key] = _read_own(key, item)
        except InvalidValueError as error:
            errors.append(InvalidValueError(f"{key} of {name} {error.problem}", error.fix))
    return {**declared({name: rest}).get(name, {}), **own}


def _check_template_key(key: str, own_keys: Collection[str]) -> None:
    """Reject a misspelled or misplaced key, which would leave a limit unset or store a password as plain text."""
    if not NAME.fullmatch(key):
        return  # `declared` reports an invalid key without showing a secret in it.
    if similar := difflib.get_close_matches(key, own_keys, 1, 0.8):
        raise InvalidValueError("is unknown", f"write {similar[0]}")
    if key in _MISPLACED:
        raise InvalidValueError("has no effect here", _MISPLACED[key])


def _read_own(key: str, given: Any) -> list[Value]:
    if key in QUOTAS:
        return list(_read_quota(key, given))
    if key not in (PASSWORD, ENABLED, DEFAULT_VDC):
        items = given.split(",") if isinstance(given, str) else given if isinstance(given, (list, tuple)) else [given]
        names = (read_value("NAME", item).strip() for item in items)
        return list(dict.fromkeys(name for name in names if name))
    single = given[0] if isinstance(given, (list, tuple)) and len(given) == 1 else given
    # A flag is read like that of an image.
    return [_read_password(single) if key == PASSWORD else read_value("PERSISTENT", single)]


def _read_password(given: Any) -> str:
    if not isinstance(given, str):
        raise InvalidValueError("is not a string", "put the value in quotes")
    password = given.strip()
    if not password.isprintable() or " " in password or not 0 < len(password.encode()) <= _MAX_PASSWORD_BYTES:
        raise InvalidValueError("is not accepted by oned", f"use 1 to {_MAX_PASSWORD_BYTES} bytes without whitespace")
    return password


def _read_quota(key: str, given: Any) -> list[Vector]:
    """Return a vector of limits, or one with a NAME for each datastore or network."""
    if key != VM_QUOTA and isinstance(given, Mapping):
        given = [{**item, "NAME": name} if isinstance(item, Mapping) else item for name, item in given.items()]
    items = given if isinstance(given, (list, tuple)) else [given]
    if not all(isinstance(item, Mapping) and ("NAME" in item) == (key != VM_QUOTA) for item in items) or (
        key == VM_QUOTA and len(items) > 1
    ):
        example = f"{{{next(iter(QUOTAS[key]))}: 10}}"
        raise InvalidValueError(
            "has the wrong form", f"write {key}: {example if key == VM_QUOTA else f'{{its name: {example}}}'}"
        )
    return [
        {name: _read_limit(key, name, limit) for name, limit in ((str(k).strip().upper(), v) for k, v in item.items())}
        for item in items
    ]


def _read_limit(quota: str, name: str, given: Any) -> str:
    if name == "NAME" and quota != VM_QUOTA:
        return read_value(name, given).strip()
    # oned.conf can add limits to the VM quota, so preflight checks their names.
    generic = quota == VM_QUOTA and NAME.fullmatch(name) and not re.fullmatch(r"VM|ID|NAME|CLUSTER_IDS|\w+_USED", name)
    if name not in QUOTAS[quota] and not generic:
        raise InvalidValueError(f"has the unknown limit {name}", f"choose from {', '.join(QUOTAS[quota])}")
    text = str(given).strip().lower()
    if text in _NAMED_LIMITS:
        return _NAMED_LIMITS[text]
    if name.endswith(("MEMORY", "SIZE")):
        try:
            return read_value("SIZE", given)
        except InvalidValueError as error:
            raise InvalidValueError(f"has a limit {name} that {error.problem}", error.fix) from None
    # oned stores two decimals.
    if not re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,2})?" if name.endswith("CPU") else "[0-9]{1,9}", text):
        raise InvalidValueError(f"has the invalid limit {name}: {given!r}", "write a number, unlimited or default")
    return text
