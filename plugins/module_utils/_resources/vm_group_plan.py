# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the calls that bring a VM group to its declared state. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from .._inventory.errors import InvalidValueError
from .attributes import Attributes, Value, Vector, get_vectors, satisfies
from .comparison import KINDS, Resource, select_updates
from .vm_group_reader import ANTI_AFFINED, HOST_RULES, ROLE, split_list

# A role as oned stores it, or empty if it is missing, and the role as declared.
RoleChange = tuple[Vector, Vector]


@dataclass
class GroupPlan:
    """Role changes before and after the template update, because oned checks the rules after every call."""

    before: list[RoleChange] = field(default_factory=list)
    update_template: bool = False
    after: list[RoleChange] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def resolve_hosts(group: Attributes, hosts: Mapping[str, int], strict: bool = True) -> Attributes:
    """Replace host names with IDs. An unknown name raises InvalidValueError, or is kept unless `strict`."""

    def resolve(host: str) -> str:
        if strict and host not in hosts and not host.isdecimal():
            raise InvalidValueError(
                f"the zone has no host {host}", f"choose from {', '.join(hosts) or 'the hosts of onehost list'}"
            )
        return str(hosts.get(host, host))

    def convert(role: Vector) -> Value:
        ids = {key: ",".join(sorted(set(map(resolve, split_list(role[key]))))) for key in HOST_RULES if key in role}
        return {**role, **ids}

    return {**group, ROLE: [convert(role) for role in get_vectors(group, ROLE)]}


def add_group_owner(template: Attributes, groups: Collection[str], owner: int) -> Attributes:
    """Add the owner to a reference to a declared group. Otherwise oned searches the groups of the VM's owner."""
    references: list[Value] = [
        {"VMGROUP_UID": str(owner), **item} if isinstance(item, dict) and item.get("VMGROUP_NAME") in groups else item
        for item in template.get("VMGROUP", ())
    ]
    return {**template, "VMGROUP": references} if references else template


def has_role(found: Resource, wanted: Vector) -> bool:
    """Return whether a group has a role with all declared values."""
    return any(satisfies(ROLE, role, wanted) for role in found.roles)


def plan_group(wanted: Attributes, found: Resource) -> GroupPlan:
    """Plan the changes that oned accepts, and describe those that it refuses because of the group's VMs."""
    plan = GroupPlan()
    stored = {role["NAME"]: role for role in found.roles}
    for role in get_vectors(wanted, ROLE):
        if has_role(found, role):
            continue
        old = stored.get(role["NAME"], {})
        if old.get("VMS"):
            plan.warnings.append(_describe_refusal(f"the role {role['NAME']}", "role", [old]))
        else:
            # An anti-affined role must first leave the AFFINED rules. Any other role must be ready to enter them.
            (plan.after if old and role.get("POLICY") == ANTI_AFFINED else plan.before).append((old, role))
    changes = select_updates(KINDS["vm_groups"], wanted, found.attributes)
    if changes and any(role.get("VMS") for role in found.roles):
        plan.warnings.append(_describe_refusal(", ".join(changes), "group", found.roles))
    else:
        plan.update_template = bool(changes)
    return plan


def _describe_refusal(what: str, holder: str, roles: Collection[Vector]) -> str:
    vms = ", ".join(vm for role in roles for vm in split_list(role.get("VMS", "")))
    return (
        f"the change to {what} was not applied, because OpenNebula does not update a {holder} that has VMs ({vms}). "
        f"Declare a {holder} with a new name for new VMs, or terminate these VMs and run this again."
    )
