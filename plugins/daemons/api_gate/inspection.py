# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a write against the stored objects: their size, their number and their encrypted values.

The decisions are in sizes.py, counts.py and lib/user_input. Locks are taken in one order: a user's pool, the call's
object, the source template, the images and networks that variables copy, the VM's owner, a user's security groups,
the owner's quotas, the imports' addresses.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from xml.etree.ElementTree import Element, SubElement

from ..lib.user_input import ciphertext, copies, documents, templates, variables
from ..lib.user_input.calls import AUTHORIZATION, NOT_FOUND, Call, Refusal
from ..lib.user_input.schema import Schema
from . import counts, leases, origins, quotas, sizes
from .accounts import ADMIN_GROUP
from .locks import Locks
from .lookups import SELF, Lookups, Stored
from .sizes import Write

ALL = -1
MAX_RULE_NETWORKS, MAX_WHOLES = 100, 16
# A follower learns of a new object with the leader's next heartbeat.
REPLICATION_POLLS, POLL_S = 8, 0.2
# Another zone's records, which this one cannot refuse without leaving the federation.
_REPLICATION = ("one.zone.fedreplicate", "one.zone.replicate")
_ADDS_RANGES = ("one.vn.add_ar", "one.vn.reserve", "one.vn.allocate", "one.vntemplate.instantiate")


@dataclass
class Inspection:
    """The checks of one call. `held` keeps their locks."""

    lookups: Lookups
    schema: Schema
    objects_per_user: int
    locks: Locks
    held: AsyncExitStack
    # The MiB that snapshots leave for a new image, if they limit it.
    room: int | None = None
    # The encrypted values that the caller may send or that oned will expand.
    _plain: dict[tuple[str, str], str] = field(default_factory=dict)

    async def check(self, call: Call, write: Write) -> Call:
        """Return the call to forward, or raise Refusal."""
        if call.method in _REPLICATION:
            return call
        if write.kind in origins.KINDS:
            named = _find_named(call, write)
            self._plain.update(await origins.trace(self.lookups, self.schema, self.locks, write.template, named))
        await self._check_count(call, write)
        if write.verb == "instantiate" and write.kind in sizes.INSTANCES:
            result = await self._check_instance(call, write)
        else:
            call, result = await self._check_change(call, write), write.template
        if "^" in write.name and "snapshot" not in write.verb:
            await self._refuse_user(Refusal("A name cannot contain ^."))
        if call.method in _ADDS_RANGES or (write.kind == "secgroup" and write.verb in ("allocate", "clone", "update")):
            await self._check_groups(write, result)
        self.room = await quotas.check(call, result, self.lookups, self.locks, self.held)
        await leases.check(call, result, self.lookups, self.locks, self.held)
        return call

    async def _refuse_user(self, refusal: Refusal | None) -> None:
        if refusal and not await self.lookups.is_administrator():
            raise refusal

    async def _check_count(self, call: Call, write: Write) -> None:
        pool = counts.find_pool(call)
        if pool is None or _find_reservation(write) is not None or await self.lookups.is_administrator():
            return
        account, new_owner = await self.lookups.read_account(), counts.find_new_owner(call)
        owner = account.number if new_owner is None else new_owner
        await self.held.enter_async_context(self.locks.write((pool, owner)))
        pool.check(sum(await self.lookups.query(pool.write_query(owner, account.groups))), self.objects_per_user)

    async def _check_change(self, call: Call, write: Write) -> Call:
        """Check a call that creates an object from its own text, or changes one."""
        reservation = _find_reservation(write)
        for number in sorted({one for one in (write.target, reservation) if one is not None}):
            await self.held.enter_async_context(self.locks.write((write.kind, number)))
        masked = ciphertext.list_masked(write.template, ciphertext.find_secret_names(write.kind, self.schema))
        stored = Stored(Element(""))
        needs_stored = masked or ciphertext.find(write.template, self.schema) or self._has_faults(write)
        if (write.kind, write.verb) == ("vm", "updateconf"):
            stored = await self._read_existing("vm", write.target)
        elif write.target is not None and (write.accumulates or needs_stored):
            stored = await self.lookups.read_object(write.kind, write.target)
        await self._check_values(write, stored)
        if masked and write.kind in ciphertext.INFRASTRUCTURE:
            ciphertext.unmask(masked, stored.document if write.verb == "update" else Element(""))
            call = call.with_string(2, documents.write(write.template))
        if len(stored.document) and write.accumulates:
            before = sizes.measure_object(stored.document)
            size = before + sizes.measure_growth(write, stored.document)
        else:
            before, size = 0, sizes.measure_new(write)
        sizes.check_expanded(size, before, await self._expand_change(write, stored))
        if reservation is not None:
            target = (await self.lookups.read_object("vn", reservation)).document
            sizes.check(sizes.measure_object(target) + sizes.measure_growth(write, target) + copies.MAX_COPIED_BYTES)
        return call

    def _has_faults(self, write: Write) -> bool:
        return any(copies.find_faults(write.kind, write.template, self.schema))

    async def _check_values(self, write: Write, stored: Stored) -> None:
        """Refuse a user's new values that oned would decrypt or multiply. Those that are stored already pass."""
        known = templates.list_sections(stored.document) if stored.is_readable else Element("")
        is_merged = write.verb in ("update", "instantiate") and write.kind in copies.SOURCES
        result = templates.merge(known, write.template) if is_merged else write.template
        await self._refuse_user(copies.find_new_fault(write.kind, result, known, self.schema))
        own = {*ciphertext.find(known, self.schema), *self._plain}
        for path, value in ciphertext.find(write.template, self.schema):
            if (path, value) not in own:
                await self._refuse_user(ciphertext.refuse(path))

    async def _expand_change(self, write: Write, target: Stored) -> Counter[str]:
        if (write.kind, write.verb) == ("vm", "allocate"):
            return await self._expand(write.template, write.template, _find_owner(write.template))
        if (write.kind, write.verb) != ("vm", "updateconf"):
            return Counter()
        stored = target.document
        changed = sizes.list_changed_context(write, stored)
        if any("$" in text for text in ciphertext.reveal(changed, self._plain).itertext()):
            # The verdict on the variables would tell something about the plain text.
            if not target.is_readable and ciphertext.find(templates.list_sections(stored), self.schema):
                raise Refusal(f"Not authorized to perform USE VM [{write.target}].", AUTHORIZATION)
            self._plain.update(await origins.read_plain(self.lookups, self.schema, "vm", write.target or 0, stored))
        vm = Element("TEMPLATE")
        vm.extend([*templates.select(stored, "NAME", "SNAPSHOTS"), *templates.list_sections(stored), *write.template])
        return await self._expand(changed, vm, int(stored.findtext("UID", "")))

    async def _check_instance(self, call: Call, write: Write) -> Element:
        """Check a call that creates an object from a stored template, and return the object's template."""
        kind = "vntemplate" if write.kind == "vntemplate" else "template"
        router = await self._read_source("vrouter", call.number(1)) if write.kind == "vrouter" else Stored(Element(""))
        number = call.number(sizes.INSTANCES[write.kind][0])
        source = await self._read_source(kind, number)
        await self._check_values(write, source)
        base = sizes.read_section(source.document, "TEMPLATE")
        result = templates.merge(base, write.template)
        result.extend(_list_router_attributes(router.document))
        size, before = (sizes.HEADER_BYTES + sizes.measure(template) for template in (result, base))
        if counts.find_pool(call):
            # The result is stored as a template or a network too.
            sizes.check(size, before)
        shares: Counter[str] = Counter()
        if kind == "template":
            result = templates.merge(result, _name_instance(write, source.document, router.document))
            self._plain.update(await origins.read_plain(self.lookups, self.schema, kind, number or 0, source.document))
            shares = await self._expand(result, result, _find_owner(result))
        sizes.check_expanded(size, before + copies.INSTANCE_BYTES, shares)
        return result

    async def _read_source(self, kind: str, number: int | None) -> Stored:
        await self.held.enter_async_context(self.locks.read((kind, number)))
        stored = await self._read_existing(kind, number)
        if not stored.is_readable:
            raise Refusal(f"Not authorized to perform USE {kind.upper()} [{number}].", AUTHORIZATION)
        return stored

    async def _read_existing(self, kind: str, number: int | None) -> Stored:
        """Read an object without which the call cannot be checked."""
        if number is None:
            raise Refusal(f"The call has no ID of a {kind}.")
        for _attempt in range(REPLICATION_POLLS):
            if len((stored := await self.lookups.read_object(kind, number)).document):
                return stored
            await asyncio.sleep(POLL_S)
        raise Refusal(f"Error getting {kind} [{number}].", NOT_FOUND)

    async def _expand(self, template: Element, vm: Element, owner: int) -> Counter[str]:
        """Return the bytes that each of a template's variables adds."""
        template, user, wholes = ciphertext.reveal(template, self._plain), Element(""), {}
        for whole in sorted(variables.list_wholes(template))[:MAX_WHOLES]:
            await self.held.enter_async_context(self.locks.read(whole))
            if (stored := await self.lookups.read_object(*whole)).is_readable:
                wholes[whole] = sizes.HEADER_BYTES + sizes.measure_object(stored.document)
        if variables.uses_user(template):
            number = (await self.lookups.read_account()).number if owner == SELF else owner
            await self.held.enter_async_context(self.locks.read(("user", number)))
            user = (await self.lookups.read_object("user", number)).document
        expansion = variables.Expansion(vm, user, self.schema, self._plain, wholes)
        expansion.add(template)
        await self._refuse_user(expansion.refusal)
        return expansion.shares

    async def _check_groups(self, write: Write, template: Element) -> None:
        """Treat a user's security groups as one object, because a VM can get the rules of all."""
        account = await self.lookups.read_account()
        named = Element("")
        if write.kind == "secgroup" and write.target is not None:
            named = (await self.lookups.read_object("secgroup", write.target)).document
        owner = int(named.findtext("UID") or account.number) if write.verb == "update" else account.number
        own = sizes.read_section(named, "TEMPLATE")
        pool: dict[str, Element] = {}
        if owner != account.number or not account.is_administrator:
            await self.held.enter_async_context(self.locks.write(("secgroups", owner)))
            pool = await self._read_groups(owner)
        if write.verb == "update":
            pool[str(write.target)] = own
        changed = dict(pool)
        if write.verb == "update":
            changed[str(write.target)] = template if write.replaces else templates.merge(own, template)
        elif write.kind == "secgroup":
            changed["new"] = own if write.verb == "clone" else template
        ranges = await self._count_ranges(copies.list_rule_networks([*pool.values(), *changed.values()]))
        before = copies.measure_groups(pool.values(), ranges)
        if write.kind != "secgroup":
            # The new ranges go to the named network, or to one that does not exist yet.
            grown = write.target if write.verb == "add_ar" else _find_reservation(write)
            added = max(len(list(templates.select(template, "AR"))), 1)
            ranges = {number: count + added * (number == grown or not count) for number, count in ranges.items()}
        sizes.check(copies.measure_groups(changed.values(), ranges), before, sizes.GROUPS_TOO_LARGE)

    async def _read_groups(self, owner: int) -> dict[str, Element]:
        """Return a user's security groups. An administrator's count one by one."""
        user = await self.lookups.read_as_oneadmin("one.user.info", owner)
        if any(group.text == str(ADMIN_GROUP) for group in user.iterfind("GROUPS/ID")):
            return {}
        pool = await self.lookups.read_as_oneadmin("one.secgrouppool.info", owner, ALL, ALL)
        return {group.findtext("ID", ""): sizes.read_section(group, "TEMPLATE") for group in pool}

    async def _count_ranges(self, networks: set[int]) -> dict[int, int]:
        if len(networks) > MAX_RULE_NETWORKS:
            await self._refuse_user(Refusal(f"A user's security groups may name {MAX_RULE_NETWORKS} networks."))
        ranges = {}
        for number in networks:
            # Unlike a single network's document, the pool's has no leases.
            pool = await self.lookups.read_as_oneadmin("one.vnpool.info", -2, number, number)
            ranges[number] = len(pool.findall("VNET/AR_POOL/AR"))
        return ranges


def _find_reservation(write: Write) -> int | None:
    """Return the existing network that a reservation extends."""
    return templates.read_number(write.template, "NETWORK_ID") if write.verb == "reserve" else None


def _find_owner(template: Element) -> int:
    owner = templates.read_number(template, "AS_UID")
    return SELF if owner is None else owner


def _find_named(call: Call, write: Write) -> tuple[str, int] | None:
    """Return the template that a call instantiates, or the template or VM that it changes."""
    if write.verb == "instantiate":
        return "template", call.number(sizes.INSTANCES[write.kind][0]) or 0
    return None if write.target is None or write.kind == "vrouter" else (write.kind, write.target)


def _list_router_attributes(router: Element) -> list[Element]:
    """Return what a virtual router gives to its VMs (7.4.0, VirtualRouter::get_vm_template)."""
    attributes = router.findall("TEMPLATE/NIC")
    for password in router.iterfind("TEMPLATE/KEEPALIVED_PASSWORD"):
        attributes.append(Element("VROUTER_KEEPALIVED_PASSWORD"))
        attributes[-1].text = password.text
    return attributes


def _name_instance(write: Write, source: Element, router: Element) -> Element:
    """Return the attributes from which oned takes a new VM's name."""
    names = Element("TEMPLATE")
    SubElement(names, "TEMPLATE_NAME").text = source.findtext("NAME", "")
    SubElement(names, "NAME").text = write.name or (f"vr-{router.findtext('NAME')}-%i" if len(router) else "")
    return names
