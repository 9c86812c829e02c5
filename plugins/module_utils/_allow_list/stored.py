# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a zone's stored objects, and compare their values with the allow-list."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any
from xml.etree.ElementTree import Element, ParseError, fromstring

from .._api.client import ALL_OWNERS, CallError
from .._api.xml_names import without_namespaces
from .checker import AllowList, Finding

Call = Callable[..., Any]

# An object has up to 512 KiB, and oned holds a whole response in memory.
PAGE_SIZE = 100
ADMIN_GROUP, NOT_TERMINATED = "0", -1
# The allow-list's section for each kind that has an owner.
SECTIONS = {
    **dict.fromkeys(("template", "vm"), "vm"),
    "vn": "network",
    **{kind: kind for kind in ("vrouter", "vntemplate", "image", "secgroup", "vmgroup", "backupjob", "marketapp")},
}
# What `site` writes into declared users, and into the resources that it gives them.
OWN_MARKS = ("NEBULA_HA_PASSWORD", "NEBULA_HA_OWNER")


def list_objects(call: Call) -> Iterator[tuple[str, Element, bool]]:
    """Yield each object's kind, its document, and whether it belongs to an administrator. Templates precede VMs."""
    users = read(call, "one.userpool.info").findall("USER")
    administrators = {
        user.findtext("ID") for user in users if any(one.text == ADMIN_GROUP for one in user.iterfind("GROUPS/ID"))
    }
    for kind, stored in _list_pools(call, users):
        yield kind, stored, stored.findtext("ID" if kind == "user" else "UID") in administrators


def check_object(call: Call, allow_list: AllowList, kind: str, stored: Element) -> list[Finding]:
    """Check what a user may have written. oned rebuilds a VM's BACKUP_CONFIG from values that it has checked."""
    paths = ("NAME", "TEMPLATE/*", "USER_TEMPLATE/*", "AR_POOL/AR", "ROLES/ROLE")
    attributes = [attribute for path in paths for attribute in stored.iterfind(path) if attribute.tag not in OWN_MARKS]
    # A pool has only the IDs of scheduled actions.
    if stored.find("SCHED_ACTIONS/ID") is not None:
        whole = read(call, f"one.{kind}.info", int(stored.findtext("ID", "")))
        attributes += whole.iterfind("TEMPLATE/SCHED_ACTION")
    return allow_list.check_stored(SECTIONS.get(kind, kind), attributes, is_completed=kind != "template")


def find_tenants_values(call: Call, allow_list: AllowList) -> Iterator[tuple[str, Finding]]:
    """Yield each unlisted value with its object's name, unless a VM has it from an administrator's template."""
    given: dict[str | None, set[tuple[str, str]]] = {}
    for kind, stored, is_administrators in list_objects(call):
        if is_administrators and kind == "template":
            given[stored.findtext("ID")] = _list_values(stored.iterfind("TEMPLATE/*"))
        elif not is_administrators and (findings := check_object(call, allow_list, kind, stored)):
            source = given.get(stored.findtext("TEMPLATE/TEMPLATE_ID"), set()) if kind == "vm" else set()
            values = _list_values([*stored.iterfind("TEMPLATE/*"), *stored.iterfind("USER_TEMPLATE/*")])
            inherited = {subject for subject, _text in source} - {subject for subject, _text in values - source}
            name = f"{kind} {stored.findtext('ID')}"
            yield from ((name, finding) for finding in findings if finding.subject not in inherited)


def _list_values(attributes: Iterable[Element]) -> set[tuple[str, str]]:
    """Return a VM's or a template's values, named as in findings."""
    return {
        (f"vm/{attribute.tag}" + f"/{leaf.tag}" * (leaf is not attribute), (leaf.text or "").strip())
        for attribute in attributes
        for leaf in list(attribute) or [attribute]
    }


def _list_pools(call: Call, users: Sequence[Element]) -> Iterator[tuple[str, Element]]:
    yield from (("user", user) for user in users)
    yield from (("group", group) for group in read(call, "one.grouppool.info").iterfind("GROUP"))
    for kind in SECTIONS:
        method, rest = ("one.vmpool.infoextended", [NOT_TERMINATED]) if kind == "vm" else (f"one.{kind}pool.info", [])
        offset = 0
        # With a negative end, oned takes the range as an offset and a size.
        while page := list(read(call, method, ALL_OWNERS, offset, -PAGE_SIZE, *rest)):
            yield from ((kind, stored) for stored in page)
            offset += len(page)


def read(call: Call, method: str, *arguments: int) -> Element:
    """Fetch a document, or raise OSError or ValueError."""
    try:
        return fromstring(without_namespaces(call(method, *arguments)))
    except CallError as error:
        raise OSError(f"the list is incomplete: {error}") from None
    except ParseError as error:
        raise ValueError(f"the list is incomplete: the response to {method}{arguments} is not XML ({error})") from None
