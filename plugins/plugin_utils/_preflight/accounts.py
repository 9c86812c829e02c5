# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the declared groups and users against each other and against the declared resources."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import QUOTA_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.module_utils._resources.account_reader import (
    ADMINS,
    DEFAULT_VDC,
    GROUPS,
    QUOTAS,
    VM_QUOTA,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import (
    GNAME,
    PERMISSIONS,
    Attributes,
    get_string,
    get_strings,
    get_vectors,
    is_enabled,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import KINDS, list_dependencies
from ansible_collections.nebula.ha.plugins.module_utils._resources.security_groups import list_group_names

from .cloud import Cloud
from .findings import Finding

VARIABLE = "one_groups"


def check_accounts(cloud: Cloud) -> list[Finding]:
    """Return the errors that involve more than one variable."""
    return [*_check_admins(cloud), *([] if "one_oned_settings" in cloud.unresolved else _check_limits(cloud))]


def _check_limits(cloud: Cloud) -> Iterator[Finding]:
    """Find limits that are neither built in nor added to oned.conf, which oned would ignore."""
    settings = cloud.values.get("one_oned_settings", {})
    added = [name for path, name in settings.items() if name and path.startswith(f"{QUOTA_ATTRIBUTE}[")]
    known = [*QUOTAS[VM_QUOTA], *added, *(f"RUNNING_{name}" for name in added)]
    for variable in (VARIABLE, "one_users"):
        for name, account in cloud.values.get(variable, {}).items():
            for limit in (limit for quota in get_vectors(account, VM_QUOTA) for limit in quota if limit not in known):
                fix = (
                    f"choose from {', '.join(known)}, or if it is a numeric attribute of VMs, set in one_oned_settings "
                    f"{QUOTA_ATTRIBUTE}: [{', '.join([*added, limit.removeprefix('RUNNING_')])}]"
                )
                yield Finding(variable, "", None, f"{VM_QUOTA} of {name} has the unknown limit {limit}", fix)


def _check_admins(cloud: Cloud) -> list[Finding]:
    """Find administrators who are not members of their group, which oned refuses."""
    users = cloud.values.get("one_users", {})
    return [
        Finding(
            VARIABLE, "", None, f"{admin} is in {ADMINS} of {name}, but not a member", f"add {name} to its {GROUPS}"
        )
        for name, group in cloud.values.get(VARIABLE, {}).items()
        for admin in get_strings(group, ADMINS)
        if name not in users.get(admin, {}).get(GROUPS, [name])
    ]


def warn_about_accounts(cloud: Cloud) -> list[str]:
    """Warn about declarations that work, but probably not as intended."""
    return [*_warn_about_dependencies(cloud), *_warn_about_shared_users(cloud)]


def _warn_about_shared_users(cloud: Cloud) -> Iterator[str]:
    """Find users through whom a group's administrators can reach another group."""
    for name, user in cloud.values.get("one_users", {}).items():
        primary, *others = get_strings(user, GROUPS) or [""]
        if others and set(get_strings(cloud.values.get(VARIABLE, {}).get(primary, {}), ADMINS)) - {name}:
            yield (
                f"The administrators of {primary} can set the password of {name}, and then act as a member of "
                f"{', '.join(others)}: use a separate user for each group."
            )


def _warn_about_dependencies(cloud: Cloud) -> list[str]:
    """Find templates and networks that a group lists without what they need."""
    return [
        f"The group {name} may use the {KINDS[listed].word} {resource}, but not its {KINDS[kind].word} {missing}: "
        f"add that to the group's {kind.upper()}."
        for name, group in cloud.values.get(VARIABLE, {}).items()
        for listed in ("templates", "networks")
        for resource in get_strings(group, listed.upper())
        for kind in KINDS
        for missing in _list_unusable(cloud, name, group, listed, resource, kind)
    ]


def _list_unusable(
    cloud: Cloud, group_name: str, group: Attributes, listed: str, resource: str, kind: str
) -> Iterator[str]:
    """Name the declared resources of one kind that a listed resource needs and a group may not use."""
    if kind == "networks" and is_enabled(group, DEFAULT_VDC):
        return
    declared = cloud.values.get(f"one_{listed}", {}).get(resource, {})
    needed = list_dependencies(KINDS[listed], declared, "")
    needed += [f"{KINDS['security_groups'].word} {name}" for name in list_group_names(declared)]
    for name, item in cloud.values.get(f"one_{kind}", {}).items():
        is_public = int(get_string(item, PERMISSIONS) or "0", 8) & 0o004
        is_granted = name in get_strings(group, kind.upper()) or get_string(item, GNAME) == group_name
        if f"{KINDS[kind].word} {name}" in needed and not (is_public or is_granted):
            yield name
