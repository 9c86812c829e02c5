# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What oned's expansion of variables makes of a VM's CONTEXT and requirements, at most. No I/O.

oned joins a vector's values with SEPARATOR, expands the text, and splits it again (7.4.0, vm_var_parser.l,
vm_var_syntax.y and VirtualMachineContext.cc).
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple
from xml.etree.ElementTree import Element

from . import ciphertext, copies, documents, templates
from .calls import AUTHORIZATION, Refusal
from .schema import Schema

SEPARATOR = "@^_^@"
REQUIREMENTS = ("SCHED_REQUIREMENTS", "REQUIREMENTS")
# A variable takes the next character with it, so that one escapes nothing. oned drops line breaks within a variable.
_VARIABLE = re.compile(
    r"\\.|\$\n*(?P<name>\w+)\n*"
    r'(?:\[\s*(?P<key>\w+)\s*(?:\]|,\s*\w+\s*=(?:[^"A-Za-z0-9]*(?:"[^"]*"|[A-Za-z0-9]+)\s*\]|(?P<open>)))\n*)?'
    r"(?P<next>[^$])?",
    re.ASCII | re.DOTALL,
)
# The longest values that oned itself gives. In FILES_DS, FILE becomes an image's path and name.
_NUMBERS = ("VMID", "UID", "GID", "TEMPLATE_ID")
_BUILT_IN = {"NAME": 160, "UNAME": 256, "GNAME": 128, "FILE": 384, **dict.fromkeys(_NUMBERS, 10)}
_GAP = "\0"
_SPLIT = re.compile(r"[@\0]\^[_\0]+\^[@\0]")
_PART_OF_SEPARATOR = re.compile(r"\A\s*[@_]?\^|\^[@_]?\s*\Z")
# The two parts of a CDATA section's end, which a variable could join.
_OPENING, _CLOSING = re.compile(r"\]\s*\Z"), re.compile(r"\n*\]?>")


class Reference(NamedTuple):
    """What a variable may stand for."""

    size: int
    is_known: bool = True
    looks_encrypted: bool = False
    has_separator: bool = False
    may_split: bool = False
    may_open: bool = False
    may_close: bool = False


def uses_user(template: Element) -> bool:
    """Return whether the expansion may read the attributes of the VM's owner."""
    expanded = templates.select(template, "CONTEXT", *REQUIREMENTS)
    return any(re.search(r"(?i)\$\n*(USER|UNAME)", text) for one in expanded for text in one.itertext())


class Expansion:
    """One expansion. `vm` has the attributes that variables read, and `user` is the owner's document."""

    def __init__(self, vm: Element, user: Element, schema: Schema, max_object_bytes: int) -> None:
        self._schema, self._max_object_bytes = schema, max_object_bytes
        self._vm_bytes, self._user_bytes = templates.measure(vm), templates.measure(user)
        self._vectors = {attribute.tag for attribute in vm if attribute.text is None}
        self._texts: dict[str, list[str]] = defaultdict(list, UNAME=[user.findtext("NAME", "")])
        for prefix, template in (("", vm), ("$USER/", templates.list_sections(user))):
            for path, element in templates.list_values(template):
                self._texts[prefix + path].append(element.text or "")
        self._references: dict[tuple[str, str], Reference] = {}
        self._expanded: dict[str, int] = {}
        self._count = 0
        # The bytes that the expansion adds.
        self.growth = 0
        # Why only an administrator may ask for this expansion.
        self.refusal: Refusal | None = None

    def add(self, template: Element) -> None:
        """Expand a template's CONTEXT, and then its requirements, which can read the result."""
        for names in (("CONTEXT",), REQUIREMENTS):
            values = templates.list_values(templates.select(template, *names))
            grown = [(path, self._expand(path, (element.text or "").strip())) for path, element in values]
            for path, growth in grown:
                self._expanded[path] = self._expanded.get(path, 0) + growth
                self.growth += growth
            self._references.clear()

    def _expand(self, path: str, text: str) -> int:
        literals, references = [""], []
        for part in self._split(path, text):
            if isinstance(part, str):
                literals[-1] += part
            else:
                references.append(part)
                literals.append("")
        if path.startswith("CONTEXT/"):
            self.refusal = self.refusal or self._find_refusal(path, literals, references)
        return sum(reference.size for reference in references)

    def _split(self, path: str, text: str) -> Iterator[str | Reference]:
        position = 0
        for found in _VARIABLE.finditer(text) if "$" in text else ():
            self._count += 1
            if self._count > 5 * documents.MAX_ELEMENTS:
                raise Refusal(f"{path[:140]} has too many variables. Give a script as Base64.")
            if found["open"] is not None:
                raise Refusal(f"{path[:140]} has a variable without its closing bracket.")
            if found["name"]:
                yield text[position : found.start()]
                name = found["name"].upper(), (found["key"] or "").upper()
                if name not in self._references:
                    self._references[name] = self._resolve(*name)
                yield self._references[name]
                position = found.end() - len(found["next"] or "")
        yield text[position:]

    def _resolve(self, name: str, key: str) -> Reference:
        if key and name in ("IMAGE", "NETWORK"):
            return self._resolve_source("VNET" if name == "NETWORK" else name, key)
        if (name, key) in (("TEMPLATE", ""), ("USER", "TEMPLATE")):
            # As Base64, and a VM with what oned has added to it.
            size = self._user_bytes if key else 2 * self._vm_bytes + self.growth + copies.MAX_VALUE_BYTES
            return Reference(size * 4 // 3, is_known=False)
        path = f"{'$' * (name == 'USER')}{name}/{key}" if key else name
        texts = self._texts.get(path, [])
        # oned completes the vectors, but knows a user's own variables as the gate does.
        is_completed = bool(key) and name in self._vectors and (name != "CONTEXT" or not texts)
        sizes = [copies.MAX_COPIED_BYTES * is_completed, _BUILT_IN.get(path, 0), *(len(one.encode()) for one in texts)]
        return Reference(
            max(sizes) + self._expanded.get(path, 0),
            not is_completed,
            any(map(ciphertext.looks_encrypted, texts)),
            # The separator that follows a value begins with @.
            any(SEPARATOR in f"{text.rstrip()}@" for text in texts),
            any(map(_PART_OF_SEPARATOR.search, texts)),
            any(map(_OPENING.search, texts)),
            any(_CLOSING.match(text.lstrip()) for text in texts),
        )

    def _resolve_source(self, source: str, key: str) -> Reference:
        secrets = {path.rpartition("/")[2] for path in self._schema.encrypted.get(source, ())}
        if key in secrets or (secrets and key == "TEMPLATE"):
            message = "A variable cannot read the encrypted attributes of an image or a network."
            self.refusal = self.refusal or Refusal(message, AUTHORIZATION)
        size = copies.MAX_COPIED_BYTES if copies.is_copied(source, key, self._schema) else copies.MAX_VALUE_BYTES
        # A VM has room for one whole image or network, whose size the gate does not know.
        return Reference(self._max_object_bytes // 2 + 1 if key == "TEMPLATE" else size, is_known=False)

    def _find_refusal(self, path: str, literals: list[str], references: list[Reference]) -> Refusal | None:
        """Judge the result as if any variable could also be empty, because oned removes some attributes first."""
        is_whole = literals == ["", ""]
        may_split = any(one.has_separator or (one.may_split and not is_whole) for one in references)
        if may_split or _SPLIT.search(f"{_GAP.join(literals)}@"):
            return Refusal(f"OpenNebula might split {path[:140]} at a ^. Give the value as Base64.", AUTHORIZATION)
        if _may_end_section(literals, references):
            problem = f"A variable might put ]]> into {path[:140]}, which OpenNebula cannot store"
            fix = "Put a space before the >, or use Base64, as in START_SCRIPT_BASE64"
            return Refusal(f"{problem}. {fix}.", AUTHORIZATION)
        if not references or not self._schema.is_encrypted(path):
            return None
        if is_whole and references[0].is_known:
            return ciphertext.refuse(path) if references[0].looks_encrypted else None
        gaps = [_GAP * min(reference.size, ciphertext.MIN_LENGTH) for reference in references]
        words = re.split(f"[{ciphertext.PADDING}]+", "".join(map(str.__add__, literals, [*gaps, ""])))
        return ciphertext.refuse(path) if _may_be_encrypted(words) else None


def _may_end_section(literals: list[str], references: list[Reference]) -> bool:
    """Return whether a part that may end in ] comes before one that may begin with > or ]>.

    No part has the whole of ]]>, and the allow-list keeps the values that are unknown here from beginning so.
    """
    is_open = False
    for before, reference, after in zip(literals, references, literals[1:]):
        is_open = bool(_OPENING.search(before)) if before.strip() else is_open
        if is_open and reference.may_close:
            return True
        is_open = is_open or reference.may_open or not reference.is_known
        if is_open and _CLOSING.match(after):
            return True
    return False


def _may_be_encrypted(words: list[str]) -> bool:
    """Return whether variables could fill the gaps in these words so that one word of Base64 remains."""
    fixed = [word for word in words if word.strip(_GAP)]
    return len(fixed) <= 1 and any(
        len(word) >= ciphertext.MIN_LENGTH and ciphertext.BASE64.fullmatch(word.replace(_GAP, ""))
        for word in fixed or words
    )
