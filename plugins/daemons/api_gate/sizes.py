# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How large a call leaves its object. No I/O.

Raft sends a whole object for each change, and stops for good at one that it cannot send in time. One rule covers all
methods, also future ones: a call's text is added to the object that it names, unless this module knows better.
"""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import dataclass
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.table import METHODS
from ..lib.user_input import copies, templates
from ..lib.user_input.calls import Call, Refusal
from ..lib.user_input.copies import KIB, MAX_OBJECT_BYTES
from . import rules

MAX_WORD_BYTES = 8 * KIB
# A persistent image takes its snapshots into each VM that uses it.
MAX_NAME_LENGTH = 256
# Room for what oned adds: an object's header, a snapshot's or a range's fields, and an entry for each leased address.
HEADER_BYTES, ENTRY_BYTES, LEASE_BYTES = 2 * KIB, KIB // 2, 24
NUMA_NODE_BYTES = 128
OBJECT_TOO_LARGE = "The object would have {}. Remove something from it, or keep large data in an image."
GROUPS_TOO_LARGE = (
    "The owner's security groups would together have {}, which is about 1,100 rules. A rule counts once for each "
    "address range of its network. Merge rules, as in RANGE=22,80,443, or give some groups to another owner."
)
_KINDS = re.compile(
    r"backupjob|cluster|datastore|document|group|hook|host|image|market(app)?|secgroup|(vn)?template|user|vdc"
    r"|vm(group)?|vn|vrouter|zone"
)
# Replacing the template of these objects leaves only their header.
PLAIN_KINDS = ("template", "vntemplate", "document")
# The text of these verbs does not accumulate: it replaces a word, or is not stored. oned keeps ten login tokens.
_WORD_VERBS = re.compile(
    r"action|chauth|chtype|clone|deploy|diskresize|disksaveas|login|passwd|release|rename|resize|restore"
)
# The parameters with the source template's ID and the new name.
INSTANCES = {"template": (1, 2), "vntemplate": (1, 2), "vrouter": (3, 4)}
# These are created from a name and other words, not from a template.
_NAMED_KINDS = ("cluster", "group", "host", "user")
_NAMES = {"rename": 2, "clone": 2, "disksaveas": 3, "disksnapshotcreate": 3, "disksnapshotrename": 4}
# oned reports these with an object, but stores them elsewhere or in a shorter form.
_NOT_STORED = ("HISTORY_RECORDS", "MONITORING")
_GENERATED = re.compile(r"(ETH|PCI|DISK)[0-9]")


@dataclass(frozen=True)
class Write:
    """The text that a call brings. All checks share its template."""

    kind: str
    verb: str
    # The object that the text goes to, if it exists already.
    target: int | None
    template: Element
    text_bytes: int
    replaces: bool
    # The name that a parameter gives to an object.
    name: str
    # Where the template's first syntax error is.
    faulty_line: int | None = None

    @classmethod
    def parse(cls, call: Call) -> Write:
        """Read a call, or raise Refusal."""
        kind, _dot, verb = call.method.removeprefix("one.").partition(".")
        texts = [value.text for value in call.values[1:] if value.kind == "string"]
        name = call.string(_NAMES.get(verb, len(call.values)))
        if verb == "instantiate" and kind in INSTANCES:
            name = call.string(INSTANCES[kind][1])
        elif (kind, verb) == ("user", "allocate"):
            name = call.string(1)
        if len(name) > MAX_NAME_LENGTH:
            raise Refusal(f"A name may have at most {MAX_NAME_LENGTH} characters.")
        template, line = Element("TEMPLATE"), None
        if call.method in METHODS and (place := METHODS[call.method].template):
            template, line = templates.read_checked(call.string(place[0]), call.document)
        elif rules.takes_template(call):
            template.extend([one for text in texts for one in templates.read_checked(text, call.document)[0]])
        has_target = _KINDS.fullmatch(kind) and bool(texts) and verb not in ("allocate", "action")
        target, size = call.number(1) if has_target else None, sum(len(text.encode()) for text in texts)
        return cls(kind, verb, target, template, size, not call.number(3), name, line)

    @property
    def accumulates(self) -> bool:
        """Whether the result's size depends on the stored object."""
        if self.verb == "update" and self.replaces and self.kind in PLAIN_KINDS:
            return HEADER_BYTES + measure(self.template) > MAX_OBJECT_BYTES
        return self.target is not None and not _WORD_VERBS.fullmatch(self.verb)


def measure(template: Element) -> int:
    """Return the bytes of a template, with room for what oned adds to a VM for each device and each socket."""
    devices = [one.tag for one in templates.select(template, *copies.DEVICES) if one.text is None]
    defaults = sum(map(templates.measure, templates.select(template, "NIC_DEFAULT")))
    # oned reads the number without a sign.
    sockets = sum(
        (templates.read_number(one, "SOCKETS") or 0) % 2**32 for one in templates.select(template, "TOPOLOGY")
    )
    room = len(devices) * copies.MAX_COPIED_BYTES + (len(devices) - devices.count("DISK")) * defaults
    return templates.measure(template) + room + sockets * NUMA_NODE_BYTES


def measure_object(stored: Element) -> int:
    """Return the bytes of an object's document."""
    size = LEASE_BYTES * int(stored.findtext("USED_LEASES") or 0)
    for part in stored:
        if part.tag not in _NOT_STORED:
            size += measure(part)
    return size - sum(map(templates.measure, stored.iterfind("AR_POOL/AR/LEASES")))


def measure_new(write: Write) -> int:
    """Return the bytes that a call needs by itself, or raise Refusal."""
    if _WORD_VERBS.fullmatch(write.verb) and write.text_bytes > MAX_WORD_BYTES:
        raise Refusal(f"A password, token or option may have at most {MAX_WORD_BYTES // KIB} KiB.")
    is_template = write.verb == "update" or (write.verb == "allocate" and write.kind not in _NAMED_KINDS)
    return HEADER_BYTES + max(measure(write.template), 0 if is_template else write.text_bytes)


def measure_growth(write: Write, stored: Element) -> int:
    """Return the most bytes that a call adds to a stored object. They are negative if it shrinks the object."""
    if write.verb == "update":
        old = read_section(stored, "USER_TEMPLATE" if write.kind == "vm" else "TEMPLATE")
        # Into the other kinds, oned puts some omitted attributes back.
        is_replaced = write.replaces and write.kind in (*PLAIN_KINDS, "vm", "user", "secgroup")
        return measure(write.template if is_replaced else templates.merge(old, write.template)) - measure(old)
    if write.verb == "updateconf":
        return _measure_reconfiguration(write, read_section(stored, "TEMPLATE"))
    size = ENTRY_BYTES + max(measure(write.template), write.text_bytes)
    if write.verb == "reserve":
        size += LEASE_BYTES * max(templates.read_number(write.template, "SIZE") or 0, 0)
    return size


def read_section(stored: Element, name: str) -> Element:
    """Return one template of an object."""
    section = Element("TEMPLATE")
    section.extend(next(templates.select(stored, name), ()))
    return section


def _measure_reconfiguration(write: Write, old: Element) -> int:
    """Count only CONTEXT as able to shrink, because oned ignores many keys of the other vectors."""
    sizes = {path: templates.measure(element) for path, element in reversed(list(templates.list_values(old)))}
    growth = sum(
        max(templates.measure(element) - sizes.get(path, 0), 0)
        for path, element in templates.list_values(write.template)
    )
    before, after = (next(templates.select(one, "CONTEXT"), None) for one in (old, write.template))
    if before is None or after is None or after.text is not None:
        return growth
    given = {key.tag: templates.measure(key) for key in after}
    for key in before:
        if key.tag in given or (write.replaces and not _GENERATED.match(key.tag)):
            growth -= max(templates.measure(key) - given.get(key.tag, 0), 0)
    return growth


def list_changed_context(write: Write, stored: Element) -> Element:
    """Return the part of a new CONTEXT that oned expands: the values that differ from the VM's."""
    old = {(key.tag, key.text) for key in stored.iterfind("TEMPLATE/CONTEXT/*")}
    changed = Element("TEMPLATE")
    for context in templates.select(write.template, "CONTEXT"):
        changed.append(Element("CONTEXT"))
        changed[-1].extend(key for key in context if (key.tag, key.text) not in old)
    return changed


def check_expanded(size: int, before: int, shares: Counter[str]) -> None:
    """Check a size together with what each variable adds to it, and name the largest if the variables are the cause."""
    check(size, before)
    for name, _share in shares.most_common(1):
        is_whole = name in ("$IMAGE[TEMPLATE]", "$NETWORK[TEMPLATE]")
        fix = (
            "Select the object by its ID, or read single attributes" if is_whole else "Shorten it, or use it less often"
        )
        check(size + sum(shares.values()), before, f"With {name}, the object would have {{}}. {fix}.")


def check(size: int, before: int = 0, message: str = OBJECT_TOO_LARGE) -> None:
    """Refuse a size above the limit, unless the object was at least as large before."""
    if size > max(MAX_OBJECT_BYTES, before):
        raise Refusal(message.format(f"up to {-(-size // KIB)} KiB, and the limit is {MAX_OBJECT_BYTES // KIB} KiB"))
