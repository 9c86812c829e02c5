# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the stored objects with values that the allow-list does not admit, and the templates that tenants cannot use.

The API gate lets stored values pass, but judges what oned makes of a template's variables.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import Element, ParseError, fromstring

from ...module_utils._allow_list.checker import AllowList, Finding
from ...module_utils._api.client import ALL_OWNERS, CallError
from ...module_utils._api.xml_names import without_namespaces
from ..lib.user_input import ciphertext, copies, templates, variables
from ..lib.user_input.calls import Refusal
from ..lib.user_input.schema import Schema, SchemaFile

Call = Callable[..., Any]

GATE_CONFIG = Path("/etc/nebula-ha/api-gate.json")
# An object has up to 512 KiB, and oned holds a whole response in memory.
PAGE_SIZE = 100
ADMIN_GROUP, NOT_TERMINATED = "0", -1
# The allow-list's section for each kind that has an owner.
SECTIONS = {
    **dict.fromkeys(("vm", "template"), "vm"),
    "vn": "network",
    **{kind: kind for kind in ("vrouter", "vntemplate", "image", "secgroup", "vmgroup", "backupjob", "marketapp")},
}


def read_rules() -> tuple[AllowList, Schema]:
    """Return the allow-list with the operator's additions, and oned's settings, as this host's API gate has them."""
    config = json.loads(GATE_CONFIG.read_text(encoding="utf-8"))
    return AllowList(config.get("allow_list_extra")), SchemaFile(Path(config["oned_conf"])).read()


def scan(call: Call, allow_list: AllowList, schema: Schema, with_administrators: bool) -> Iterator[dict[str, Any]]:
    """Yield each object that has findings. These quote no values, which may be secrets."""
    users = _read(call, "one.userpool.info").findall("USER")
    administrators = {
        user.findtext("ID") for user in users if any(one.text == ADMIN_GROUP for one in user.iterfind("GROUPS/ID"))
    }
    for kind, stored in _list_objects(call, users):
        owner = stored.findtext("ID" if kind == "user" else "UID")
        findings = _check_instance(call, allow_list, schema, stored) if kind == "template" else []
        if with_administrators or owner not in administrators:
            attributes = _list_attributes(call, kind, stored)
            findings += allow_list.check_stored(SECTIONS.get(kind, kind), attributes, is_completed=kind != "template")
        if findings:
            yield {
                "kind": kind,
                "id": int(stored.findtext("ID", "")),
                "owner": stored.findtext("NAME" if kind == "user" else "UNAME", ""),
                "findings": [
                    {"attribute": one.subject, "problem": one.problem, "dangerous": one.is_dangerous}
                    for one in findings
                ],
            }


def _check_instance(call: Call, allow_list: AllowList, schema: Schema, stored: Element) -> list[Finding]:
    """Return why the gate would refuse a tenant who instantiates a template, and adds nothing."""
    vm, findings = templates.list_sections(stored), []
    plain: ciphertext.Plain = {}
    if vm.findtext("VROUTER", "").upper() == "YES":
        for one in allow_list.check_stored("vrouter", vm, is_completed=False):
            findings.append(one._replace(problem=f"A tenant's service cannot make a router of it: {one.problem}"))
    if ciphertext.find(vm, schema):
        extended, decrypted = False, True
        shown = _read(call, "one.template.info", int(stored.findtext("ID", "")), extended, decrypted)
        plain = ciphertext.pair(stored, shown, schema)
    expanded = ciphertext.reveal(vm, plain)
    # The gate measures the images and networks that variables select by ID. Here they count as empty.
    expansion = variables.Expansion(vm, Element(""), schema, plain, dict.fromkeys(variables.list_wholes(expanded), 0))
    try:
        expansion.add(expanded)
    except Refusal as refusal:
        expansion.refusal = refusal
    if expansion.growth > max(copies.MAX_OBJECT_BYTES - templates.measure(vm), copies.INSTANCE_BYTES):
        name = expansion.shares.most_common(1)[0][0]
        expansion.refusal = expansion.refusal or Refusal(f"With {name}, the VM might be too large.")
    if expansion.refusal:
        problem = f"Tenants cannot instantiate it: {str(expansion.refusal).removesuffix('.')}"
        findings.append(Finding("vm/CONTEXT", problem, False))
    return findings


def _list_attributes(call: Call, kind: str, stored: Element) -> list[Element]:
    """Return what a user may have written. oned rebuilds a VM's BACKUP_CONFIG from values that it has checked."""
    paths = ("NAME", "TEMPLATE/*", "USER_TEMPLATE/*", "AR_POOL/AR", "ROLES/ROLE")
    attributes = [attribute for path in paths for attribute in stored.iterfind(path)]
    # A pool has only the IDs of scheduled actions.
    if stored.find("SCHED_ACTIONS/ID") is not None:
        whole = _read(call, f"one.{kind}.info", int(stored.findtext("ID", "")))
        attributes += whole.iterfind("TEMPLATE/SCHED_ACTION")
    return attributes


def _list_objects(call: Call, users: Sequence[Element]) -> Iterator[tuple[str, Element]]:
    yield from (("user", user) for user in users)
    yield from (("group", group) for group in _read(call, "one.grouppool.info").iterfind("GROUP"))
    for kind in SECTIONS:
        method, rest = ("one.vmpool.infoextended", [NOT_TERMINATED]) if kind == "vm" else (f"one.{kind}pool.info", [])
        offset = 0
        # With a negative end, oned takes the range as an offset and a size.
        while page := list(_read(call, method, ALL_OWNERS, offset, -PAGE_SIZE, *rest)):
            yield from ((kind, stored) for stored in page)
            offset += len(page)


def _read(call: Call, method: str, *arguments: int) -> Element:
    try:
        return fromstring(without_namespaces(call(method, *arguments)))
    except CallError as error:
        raise OSError(f"the list is incomplete: {error}") from None
    except ParseError as error:
        raise ValueError(f"the list is incomplete: the response to {method}{arguments} is not XML ({error})") from None


def format_object(found: dict[str, Any]) -> list[str]:
    """Return a line for each finding of an object."""
    name = f"{found['kind']} {found['id']}" + (f" ({found['owner']})" if found["owner"] else "")
    return [f"{'!' if one['dangerous'] else '-'} {name}: {one['problem']}" for one in found["findings"]]
