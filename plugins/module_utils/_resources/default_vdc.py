# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the removal of "all networks" from the default VDC, which every new group joins. No I/O.

That VDC has all clusters, and so their hosts, datastores and networks. It gets all hosts and all datastores instead.
These make the same ACL rules, which oned deletes with either source, so they can only be added afterwards. An attribute
of the VDC lets the next run finish that.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from xml.etree.ElementTree import Element

from .._api.client import MERGE
from .account_plan import Plan, Problem, Step
from .account_pools import (
    ALL,
    DEFAULT_VDC_ID,
    GROUP,
    ONE,
    THIS_ZONE,
    TYPES,
    USE,
    ZONE,
    Accounts,
    Rule,
    Vdc,
)
from .account_reader import ADMIN_GROUP, DEFAULT_VDC
from .attributes import GNAME, UNAME, Attributes, get_string, get_vectors, is_enabled
from .comparison import Resource, template

TITLE = "default VDC"
REPLACING = "NEBULA_HA_REPLACING"
_EVERY = -10
# What a rule has below the types: an ID, and whose it is.
_SELECTOR = (1 << 36) - 1
_NETWORK = TYPES["NETWORKS"]
_WITH_NETWORKS, _REPLACEMENTS = ("CLUSTER", "VNET"), ("HOST", "DATASTORE")


def list_sources(vdc: Vdc) -> list[str]:
    """Name the kinds of resource through which a VDC grants all networks."""
    return [kind for kind in _WITH_NETWORKS if (kind, _EVERY) in vdc.resources]


def list_clusters(vdc: Vdc) -> list[int]:
    """Return the single clusters that the operator has added. Nothing else grants a cluster's future hosts."""
    return sorted(number for kind, number in vdc.resources if kind == "CLUSTER" and number != _EVERY)


def check_rights(vdc: Vdc, config: Element) -> Plan:
    """Refuse a replacement that would change the groups' rights to hosts or datastores."""
    for kind in _REPLACEMENTS if "CLUSTER" in list_sources(vdc) else ():
        old, new = f"DEFAULT_VDC_CLUSTER_{kind}_ACL", f"DEFAULT_VDC_{kind}_ACL"
        if set(config.findtext(old, "").split("+")) != set(config.findtext(new, "").split("+")):
            fix = f"Set {new} to {config.findtext(old)} in one_oned_settings"
            yield Problem(f"it keeps all networks while {new} differs from {old}. {fix}", fatal=True)


def find_kept(
    zone: Accounts,
    declared: Mapping[str, Attributes],
    networks: Iterable[Resource],
    vms: Iterable[Resource],
    templates: Iterable[Resource],
) -> dict[Rule, str]:
    """Return a rule and its description for each network that is in use only thanks to the default VDC."""
    groups = {
        one.id: one
        for name, one in zone.groups.items()
        if one.id in zone.vdcs[DEFAULT_VDC_ID].groups and _vdc_rule(one.id) in zone.rules
        if not is_enabled(declared.get(name, {}), DEFAULT_VDC)
    }
    users = {one.id: one for one in zone.users.values() if zone.groups[ADMIN_GROUP].id not in one.groups}
    # "All networks" has never included reservations.
    index = _index(network for network in networks if not network.properties.get("PARENT_NETWORK_ID"))
    rights, kept = _Rights(zone, set(map(_vdc_rule, groups))), {}
    for key, item in (*(("VMS", vm) for vm in vms), *(("TEMPLATES", one) for one in templates)):
        used = [index[name] for name in _list_references(item.attributes) if name in index]
        own_group, owner = int(item.properties["GID"]), users.get(item.owner)
        for network in used:
            # A network of the object's owner stays private, unless the object is a template that others may use.
            needs_it = network.owner != item.owner
            holders = {GROUP | own_group: item.properties[GNAME]} if needs_it and own_group in groups else {}
            for group in groups.values() if key == "TEMPLATES" else ():
                if group.members and rights.allow(group.id, key, item):
                    holders[GROUP | group.id] = group.name
            if needs_it and owner and own_group not in groups and groups.keys() & set(owner.groups):
                holders[ONE | owner.id] = f"user {owner.name}"
            for holder, name in holders.items():
                ids = owner.groups if owner and holder & ONE else (holder ^ GROUP,)
                if not any(rights.allow(group_id, "NETWORKS", network) for group_id in ids):
                    rule = Rule(holder, _NETWORK | ONE | network.id, USE, THIS_ZONE)
                    kept[rule] = f"{network.name} (#{network.id}) for {name}"
    return kept


class _Rights:
    """What a group may use without some of the rules."""

    def __init__(self, zone: Accounts, ignored: Collection[Rule]) -> None:
        self._rules: dict[int, list[int]] = defaultdict(list)
        for rule in zone.rules:
            if rule.rights & USE and rule not in ignored:
                self._rules[rule.user].append(rule.resource)

    def allow(self, group: int, key: str, item: Resource) -> bool:
        own_group = int(item.properties["GID"])
        if int(item.permissions, 8) & (0o044 if own_group == group else 0o004):
            return True
        selectors = (ALL, ONE | item.id, GROUP | own_group)
        resources = (*self._rules[ALL], *self._rules[GROUP | group])
        return any(one & TYPES[key] and one & _SELECTOR in selectors for one in resources)


def _index(networks: Iterable[Resource]) -> dict[tuple[str, ...], Resource]:
    return {
        name: one
        for one in networks
        for name in ((str(one.id),), (one.name, "UID", str(one.owner)), (one.name, UNAME, one.properties[UNAME]))
    }


def _list_references(attributes: Attributes) -> Iterator[tuple[str, ...]]:
    """Name the networks of the NICs. A name without an owner is a network of whoever creates the VM."""
    for nic in (*get_vectors(attributes, "NIC"), *get_vectors(attributes, "NIC_ALIAS")):
        if number := nic.get("NETWORK_ID"):
            yield (number,)
        elif key := next((key for key in ("UID", UNAME) if nic.get(f"NETWORK_{key}")), ""):
            yield nic.get("NETWORK", ""), key, nic[f"NETWORK_{key}"]


def plan_default_vdc(zone: Accounts, declared: Mapping[str, Attributes], kept: Mapping[Rule, str]) -> Plan:
    """Grant what the groups keep, and then take all networks from the VDC."""
    vdc = zone.vdcs[DEFAULT_VDC_ID]
    for name, group in zone.groups.items():
        rule = Rule(GROUP | group.id, _NETWORK | ZONE | ALL, USE, THIS_ZONE)
        if is_enabled(declared.get(name, {}), DEFAULT_VDC):
            if rule not in zone.rules:
                yield _grant(rule, f"all for {name}")
        elif name in declared and rule in zone.rules:
            yield Step("acl.delrule", f"all for {name}", (zone.rules[rule],), {"NETWORKS": [f"all for {name}"]}, {})
    yield from (_grant(rule, description) for rule, description in kept.items() if rule not in zone.rules)
    sources = list_sources(vdc)
    replaced = sorted({*sources, *get_string(vdc.attributes, REPLACING).split()})
    if not replaced:
        return
    if (text := " ".join(replaced)) != get_string(vdc.attributes, REPLACING):
        yield _mark(text)
    replacements = _REPLACEMENTS if "CLUSTER" in replaced else ()
    present = [kind for kind in replacements if (kind, _EVERY) in vdc.resources]
    # Otherwise the VDC would list them without their rules.
    yield from (_edit("del", kind) for kind in present if "CLUSTER" in sources)
    yield from (_edit("del", kind) for kind in sources)
    yield from (_edit("add", kind) for kind in replacements if "CLUSTER" in sources or kind not in present)
    # oned has also deleted the rule of a group that gets all networks from another VDC.
    entitled = {group for one in zone.vdcs.values() if one is not vdc and list_sources(one) for group in one.groups}
    for name, group in zone.groups.items():
        if group.id in entitled & vdc.groups and (sources or _vdc_rule(group.id) not in zone.rules):
            yield _grant(_vdc_rule(group.id), f"all of its other VDC for {name}")
    yield _mark("")


def _vdc_rule(group: int) -> Rule:
    return Rule(GROUP | group, _NETWORK | ALL, USE, THIS_ZONE)


def _grant(rule: Rule, description: str) -> Step:
    return Step("acl.addrule", description, rule.arguments, {}, {"NETWORKS": [description]})


def _mark(text: str) -> Step:
    change: Attributes = {REPLACING: [text]}
    return Step("vdc.update", f"{REPLACING}={text}", (DEFAULT_VDC_ID, template(change), MERGE), {}, change)


def _edit(verb: str, kind: str) -> Step:
    change: Attributes = {f"{kind}S": ["all"]}
    before, after = ({}, change) if verb == "add" else (change, {})
    return Step(f"vdc.{verb}{kind.lower()}", f"{kind}S", (DEFAULT_VDC_ID, 0, _EVERY), before, after)
