# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the stored objects from which a client may have copied a value.

A value gains a user nothing if she could have it, in the same attribute, by instantiating a template. Her own VMs are
origins of encrypted values only, because their guests get the plain text, but their other values are bound to them.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from itertools import islice
from xml.etree.ElementTree import Element

from ..lib.user_input import ciphertext, templates
from ..lib.user_input.schema import Schema
from .locks import Locks
from .lookups import Lookups

MAX_CANDIDATES, MAX_SOUGHT, MAX_SOUGHT_LENGTH = 8, 16, 256
# Each origin may cost two scans of a pool.
MAX_ORIGINS = 4
# The objects whose attributes oned treats as a VM's.
KINDS = ("template", "vm", "vrouter")
_LOCKS_OF_USE = ("1", "4")


async def search(lookups: Lookups, kind: str, values: Sequence[tuple[str, str]]) -> list[int]:
    """Return the templates, or the caller's VMs, that seem to have all values, the likeliest to be readable first."""
    if lookups.is_guest:
        return []
    account = await lookups.read_account()
    sought = (f"<{path.rpartition('/')[2]}><![CDATA[{text[:MAX_SOUGHT_LENGTH]}" for path, text in values[:MAX_SOUGHT])
    owned, groups = f"uid = {account.number}", ", ".join(map(str, [*account.groups, -1]))
    terms = (f"INSTR(body, X'{text.encode().hex()}') > 0" for text in sought)
    condition = f"{owned} AND " * (kind == "vm") + " AND ".join(terms)
    order = f"{owned} DESC, other_u + group_u * (gid IN ({groups})) > 0 DESC, uid, oid DESC"
    sql = f"SELECT oid AS N FROM {kind}_pool WHERE {condition} ORDER BY {order} LIMIT {MAX_CANDIDATES}"
    return await lookups.query(sql)


async def read_usable(lookups: Lookups, kind: str, number: int) -> Element:
    """Return an object's document, which is empty unless the caller may use the object."""
    document, is_readable = await lookups.read_anew(kind, number)
    # Reading and using need the same right, but a lock stops only the latter.
    return document if is_readable and document.findtext("LOCK/LOCKED") not in _LOCKS_OF_USE else Element("")


async def read_plain(lookups: Lookups, schema: Schema, kind: str, number: int, stored: Element) -> ciphertext.Plain:
    """Return the plain text of a template's or a VM's encrypted values. Hold its lock from before reading `stored`."""
    if not ciphertext.find(templates.list_sections(stored), schema):
        return {}
    extended, decrypted = False, True
    options = (decrypted,) if kind == "vm" else (extended, decrypted)
    return ciphertext.pair(stored, await lookups.read_as_oneadmin(f"one.{kind}.info", number, *options), schema)


async def trace(
    lookups: Lookups, schema: Schema, locks: Locks, template: Element, named: tuple[str, int] | None
) -> ciphertext.Plain:
    """Return the plain text of a template's encrypted values, up to the first one without an origin.

    `named` is the likeliest origin. This takes locks in no order, so the caller must hold none.
    """
    plain: dict[tuple[str, str], str] = {}
    unknown = (value for value in ciphertext.find(template, schema) if value not in plain)
    for value in islice(unknown, MAX_ORIGINS):
        async for kind, number in _list_candidates(lookups, named, *value):
            async with locks.read((kind, number)):
                document = await read_usable(lookups, kind, number)
                if value in ciphertext.find(templates.list_sections(document), schema):
                    plain.update(await read_plain(lookups, schema, kind, number, document))
                    break
        else:
            break
    return plain


async def _list_candidates(
    lookups: Lookups, named: tuple[str, int] | None, path: str, value: str
) -> AsyncIterator[tuple[str, int]]:
    if named:
        yield named
    for kind in ("template", "vm"):
        for number in await search(lookups, kind, [(path, value)]):
            yield kind, number
