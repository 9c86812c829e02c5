# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the stored objects with values that the allow-list does not admit, and the templates that tenants cannot use.

The API gate lets stored values pass, but judges what oned makes of a template's variables.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import AllowList, Finding
from ...module_utils._allow_list.stored import Call, check_object, list_objects, read
from ..lib.user_input import ciphertext, copies, templates, variables
from ..lib.user_input.calls import Refusal
from ..lib.user_input.schema import Schema, SchemaFile

GATE_CONFIG = Path("/etc/nebula-ha/api-gate.json")


def read_rules() -> tuple[AllowList, Schema]:
    """Return the allow-list with the operator's additions, and oned's settings, as this host's API gate has them."""
    config = json.loads(GATE_CONFIG.read_text(encoding="utf-8"))
    return AllowList(config.get("allow_list_extra")), SchemaFile(Path(config["oned_conf"])).read()


def scan(call: Call, allow_list: AllowList, schema: Schema, with_administrators: bool) -> Iterator[dict[str, Any]]:
    """Yield each object that has findings. These quote no values, which may be secrets."""
    for kind, stored, is_administrators in list_objects(call):
        findings = _check_instance(call, allow_list, schema, stored) if kind == "template" else []
        if with_administrators or not is_administrators:
            findings += check_object(call, allow_list, kind, stored)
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
        shown = read(call, "one.template.info", int(stored.findtext("ID", "")), extended, decrypted)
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


def format_object(found: dict[str, Any]) -> list[str]:
    """Return a line for each finding of an object."""
    name = f"{found['kind']} {found['id']}" + (f" ({found['owner']})" if found["owner"] else "")
    return [f"{'!' if one['dangerous'] else '-'} {name}: {one['problem']}" for one in found["findings"]]
