# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan what a group may create and use. No I/O.

oned adds every new group to the default VDC, which grants all hosts and datastores. A tenant leaves that VDC and
gets one ACL rule for each resource instead. Such a rule also names the type ZONE, which everybody may use anyway. That
tells it from the rules of operators and VDCs, which are never removed.
"""

from __future__ import annotations

from collections.abc import Mapping

from .account_plan import Catalog, Plan, Problem, Step, describe_missing, plan_attributes, plan_quotas
from .account_pools import ALL, DEFAULT_VDC_ID, GROUP, ONE, THIS_ZONE, TYPES, USE, ZONE, Account, Accounts, Rule, Vdc
from .account_reader import ADMIN_GROUP, DEFAULT_VDC, GRANTS, GROUP_KEYS, USERS_GROUP, VM_QUOTA
from .attributes import GNAME, Attributes, get_string, get_strings
from .comparison import Resource
from .viewer_group import VIEWER_GROUP

_VM, _HOST, _DOCUMENT, _BACKUP_JOB = 1 << 36, 1 << 37, 1 << 46, 1 << 56
_ID = ONE - 1
_MANAGE, _CREATE = 2, 8
# What oned lets the group `users` create, except backup jobs: 7.4.0 lets a job's owner add any user's VM to it.
_CREATABLE = _VM | _DOCUMENT | sum(TYPES[key] for key in GRANTS if key not in ("NETWORKS", "DATASTORES"))
_SYSTEM_DATASTORE, _BACKUP_DATASTORE = "SYSTEM_DS", "BACKUP_DS"
_VIEWS = {
    "VIEWS": "user,cloud",
    "DEFAULT_VIEW": "user",
    "GROUP_ADMIN_VIEWS": "groupadmin,user,cloud",
    "GROUP_ADMIN_DEFAULT_VIEW": "groupadmin",
}
_VIEWER_VIEWS = {"VIEWS": "admin", "DEFAULT_VIEW": "admin"}


def complete_groups(groups: Mapping[str, Attributes], zone: Accounts) -> dict[str, Attributes]:
    """Decide which groups leave the default VDC: those that have no members yet, so that nobody loses access.

    That includes `users` once there is a tenant, because any later account would start there with all datastores.
    """
    completed = dict(groups)
    users = zone.groups.get(USERS_GROUP)
    if users and set(groups) - {ADMIN_GROUP, USERS_GROUP, VIEWER_GROUP}:
        if _host_rule(users) in zone.rules or (_is_in_default_vdc(users, zone) and not users.members):
            completed.setdefault(USERS_GROUP, {})
    return {
        name: {DEFAULT_VDC: ["NO"], **group} if name not in zone.groups or not zone.groups[name].members else group
        for name, group in completed.items()
    }


def plan_group(found: Account, wanted: Attributes, zone: Accounts) -> Plan:
    """Plan what a group needs before it gets its first member."""
    if found.name == VIEWER_GROUP:
        wanted = {"FIREEDGE": [_VIEWER_VIEWS], "SUNSTONE": [_VIEWER_VIEWS], **wanted, DEFAULT_VDC: ["NO"]}
        yield from _plan_vdc(found, wanted, zone)
        yield from plan_attributes("group", found, wanted, GROUP_KEYS)
        return
    if _is_tenant(found, wanted, zone):
        if _host_rule(found) not in zone.rules:
            yield _add_rule(_host_rule(found), "HOSTS", "all, for the scheduler")
        if not {"FIREEDGE", "SUNSTONE"} & set(found.attributes):
            # Without views, the web interface has no pages for a group's administrators.
            wanted = {"FIREEDGE": [_VIEWS], "SUNSTONE": [_VIEWS], **wanted}
    yield from plan_attributes("group", found, wanted, GROUP_KEYS)
    yield from plan_quotas("group", found, {VM_QUOTA: wanted.get(VM_QUOTA, [])}, {})
    if not found.members:
        yield from _plan_vdc(found, wanted, zone)


def plan_access(found: Account, wanted: Attributes, zone: Accounts, catalog: Catalog) -> Plan:
    """Plan a group's rules. A group with members leaves the default VDC only once it has them."""
    if found.name in (ADMIN_GROUP, VIEWER_GROUP):
        return
    for key in GRANTS:
        resources = catalog.get(key.lower(), {})
        names = get_strings(wanted, key)
        yield from (Problem(describe_missing(key, key.lower(), name)) for name in names if name not in resources)
        if key == "DATASTORES" and _is_tenant(found, wanted, zone):
            names += _list_default_datastores(resources, names if key in wanted else None)
        yield from _plan_use(found, key, names, resources, zone)
    # Any other group without the right to create was meant to have none.
    if DEFAULT_VDC in wanted or _is_tenant(found, wanted, zone):
        yield from _plan_creation(found, zone)
    yield from _plan_vdc(found, wanted, zone)


def _plan_creation(group: Account, zone: Accounts) -> Plan:
    """Grant the right to create unless the operator has defined it, and replace the rule that included backup jobs."""
    wanted, former = (Rule(GROUP | group.id, _CREATABLE | jobs | ALL, _CREATE, ALL) for jobs in (0, _BACKUP_JOB))
    has_any = any(rule.user == wanted.user and rule.rights & _CREATE for rule in zone.rules)
    if wanted not in zone.rules and (former in zone.rules or not has_any):
        yield _add_rule(wanted, "CREATE", "VMs, images, templates, services, VM and security groups")
    if former in zone.rules:
        yield Step("acl.delrule", "CREATE backup jobs", (zone.rules[former],), {"CREATE": ["backup jobs"]}, {})


def _plan_use(group: Account, key: str, names: list[str], resources: Mapping[str, Resource], zone: Accounts) -> Plan:
    """Revoke and grant the use of one kind of resource. A name that is not found may stand for any existing rule."""
    is_complete = all(name in resources for name in names)
    wanted = {_use_rule(group, key, resources[name].id): name for name in names if name in resources}
    names_by_id = {item.id: name for name, item in resources.items()}
    for rule, rule_id in zone.rules.items():
        resource_id = rule.resource & _ID
        if is_complete and rule == _use_rule(group, key, resource_id) and rule not in wanted:
            name = names_by_id.get(resource_id, f"#{resource_id}")
            yield Step("acl.delrule", f"{key} {name}", (rule_id,), {key: [name]}, {})
    yield from (_add_rule(rule, key, name) for rule, name in wanted.items() if rule not in zone.rules)


def _list_default_datastores(datastores: Mapping[str, Resource], listed: list[str] | None) -> list[str]:
    """Name the datastores that no tenant owns, except for backups. A list that lacks a system datastore gets those."""
    types = {name: get_string(item.attributes, "TYPE").upper() for name, item in datastores.items()}
    shared = [name for name, item in datastores.items() if item.properties.get(GNAME) == ADMIN_GROUP]
    if listed is None:
        return [name for name in shared if types[name] != _BACKUP_DATASTORE]
    if any(types.get(name) == _SYSTEM_DATASTORE for name in listed):
        return []
    return [name for name in shared if types[name] == _SYSTEM_DATASTORE]


def _plan_vdc(found: Account, wanted: Attributes, zone: Accounts) -> Plan:
    stored = "YES" if _is_in_default_vdc(found, zone) else "NO"
    if (value := get_string(wanted, DEFAULT_VDC) or stored) != stored:
        method = "vdc.addgroup" if value == "YES" else "vdc.delgroup"
        yield Step(method, DEFAULT_VDC, (DEFAULT_VDC_ID, found.id), {DEFAULT_VDC: [stored]}, {DEFAULT_VDC: [value]})


def _is_in_default_vdc(group: Account, zone: Accounts) -> bool:
    return group.id in zone.vdcs.get(DEFAULT_VDC_ID, Vdc()).groups


def _is_tenant(group: Account, wanted: Attributes, zone: Accounts) -> bool:
    """Return whether a group gets hosts and datastores from its own rules, rather than from a VDC."""
    if any(group.id in vdc.groups for number, vdc in zone.vdcs.items() if number != DEFAULT_VDC_ID):
        return False
    return get_string(wanted, DEFAULT_VDC) == "NO" or _host_rule(group) in zone.rules


def _host_rule(group: Account) -> Rule:
    """Return the rule that the scheduler requires of a VM's owner. It does not allow changes to hosts."""
    return Rule(GROUP | group.id, _HOST | ALL, _MANAGE, ALL)


def _use_rule(group: Account, key: str, resource_id: int) -> Rule:
    return Rule(GROUP | group.id, TYPES[key] | ZONE | ONE | resource_id, USE, THIS_ZONE)


def _add_rule(rule: Rule, key: str, name: str) -> Step:
    return Step("acl.addrule", f"{key} {name}", rule.arguments, {}, {key: [name]})
