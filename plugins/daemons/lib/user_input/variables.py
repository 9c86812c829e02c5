# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What oned's expansion of variables makes of a VM's CONTEXT and requirements, at most. No I/O.

oned joins a vector's values with SEPARATOR, expands the text, and splits it again (7.4.0, vm_var_parser.l,
vm_var_syntax.y and VirtualMachineContext.cc).
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import product
from typing import NamedTuple
from xml.etree.ElementTree import Element

from . import ciphertext, copies, documents, templates
from .calls import AUTHORIZATION, Refusal
from .schema import Schema

SEPARATOR = "@^_^@"
# oned stores text in CDATA sections without escaping their end (7.4.0, one_util::escape_xml).
CDATA_END = "]]>"
REQUIREMENTS = ("SCHED_REQUIREMENTS", "REQUIREMENTS")
# A VM has room for one whole image or network whose size the gate does not know.
WHOLE_BYTES = 256 * copies.KIB + 1
# A variable takes the next character with it, so that one escapes nothing. oned drops line breaks within a variable.
_VARIABLE = re.compile(
    r"\\.|\$\n*(?P<name>\w+)\n*"
    r"(?:\[\s*(?P<key>\w+)\s*(?:\]|,\s*(?P<by>\w+)\s*="
    r'(?:[^"A-Za-z0-9]*(?P<value>"[^"]*"|[A-Za-z0-9]+)\s*\]|(?P<open>)))\n*)?'
    r"(?P<next>[^$])?",
    re.ASCII | re.DOTALL,
)
# The longest values that oned itself gives. In FILES_DS, FILE becomes an image's path and name.
_NUMBERS = ("VMID", "UID", "GID", "TEMPLATE_ID")
_BUILT_IN = {"NAME": 160, "UNAME": 256, "GNAME": 128, "FILE": 384, **dict.fromkeys(_NUMBERS, 10)}
_KINDS = {"IMAGE": "image", "NETWORK": "vn"}
# oned adds these vectors to a VM, with texts that users have chosen.
_ADDED = ("SECURITY_GROUP_RULE", "SNAPSHOT")
_GAP = "\0"
# oned sets, rewrites or removes some attributes first. To the form of an encrypted value, all digits are alike.
_DIGITS = tuple("0" * length for length in range(11))
# What a value that the gate does not know can add to a delimiter. It has no ^, and does not begin with > or ]>.
_ANY, _UNKNOWN = ("", "@", "_"), ("]", "]]")
# The text that one expansion may compose in order to judge encrypted attributes exactly.
_TRIAL_BYTES = 1024 * copies.KIB


class Reference(NamedTuple):
    """What a variable may stand for."""

    # As in a message, such as $USER[MAIL].
    name: str
    size: int
    texts: frozenset[str] = frozenset(_UNKNOWN)
    is_known: bool = False


def uses_user(template: Element) -> bool:
    """Return whether the expansion may read the attributes of the VM's owner."""
    return any(re.search(r"(?i)\$\n*(USER|UNAME)", text) for text in _list_expanded(template))


def list_wholes(template: Element) -> set[tuple[str, int]]:
    """Return the kind and ID of the images and networks whose whole documents the expansion copies."""
    texts = (text for text in _list_expanded(template) if "TEMPLATE" in text.upper())
    return set(filter(None, (_find_whole(found) for text in texts for found in _VARIABLE.finditer(text))))


def _list_expanded(template: Element) -> Iterator[str]:
    return (text for one in templates.select(template, "CONTEXT", *REQUIREMENTS) for text in one.itertext())


def _find_whole(found: re.Match[str]) -> tuple[str, int] | None:
    name, key, by, value = ((found[part] or "").upper().strip('"') for part in ("name", "key", "by", "value"))
    is_whole = name in _KINDS and key == "TEMPLATE" and by == f"{name}_ID" and re.fullmatch("[0-9]{1,9}", value)
    return (_KINDS[name], int(value)) if is_whole else None


class Expansion:
    """One expansion. `vm` has the attributes that variables read, and `user` is the owner's document.

    `wholes` has the sizes that are known of `list_wholes`.
    """

    def __init__(
        self, vm: Element, user: Element, schema: Schema, plain: ciphertext.Plain, wholes: Mapping[tuple[str, int], int]
    ) -> None:
        self._schema, self._wholes = schema, wholes
        self._vm_bytes, self._user_bytes = templates.measure(vm), templates.measure(user)
        self._vectors = {*_ADDED, *(attribute.tag for attribute in vm if attribute.text is None)}
        self._texts: dict[str, list[str]] = defaultdict(list, UNAME=[user.findtext("NAME", "")])
        for prefix, template in (("", vm), ("$USER/", templates.list_sections(user))):
            for path, element in templates.list_values(template):
                self._texts[prefix + path].append(element.text or "")
        for (path, _encrypted), text in plain.items():
            self._texts[path].append(text)
        self._references: dict[tuple[str, str, tuple[str, int] | None], Reference] = {}
        self._steps: dict[tuple[str, str, str | Reference], set[str]] = {}
        self._expanded: dict[str, int] = {}
        self._count, self._trial_bytes = 0, _TRIAL_BYTES
        # The bytes that the expansion adds, in all and by variable.
        self.growth = 0
        self.shares: Counter[str] = Counter()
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
        parts = list(self._split(path, text))
        references = [part for part in parts if isinstance(part, Reference)]
        if path.startswith("CONTEXT/"):
            self.refusal = self.refusal or self._find_refusal(path, parts, references)
        for reference in references:
            self.shares[reference.name] += reference.size
        return sum(reference.size for reference in references)

    def _split(self, path: str, text: str) -> Iterator[str | Reference]:
        position = 0
        for found in _VARIABLE.finditer(text) if "$" in text else ():
            # A variable costs more time than an escape.
            self._count += 5 if found["name"] else 1
            if self._count > 5 * documents.MAX_ELEMENTS:
                raise Refusal(f"{path[:140]} has too many variables. Give a script as Base64.")
            if found["open"] is not None:
                raise Refusal(f"{path[:140]} has a variable without its closing bracket.")
            if found["name"]:
                yield text[position : found.start()]
                name = found["name"].upper(), (found["key"] or "").upper(), _find_whole(found) if found["by"] else None
                if name not in self._references:
                    self._references[name] = self._resolve(*name)
                yield self._references[name]
                position = found.end() - len(found["next"] or "")
        yield text[position:]

    def _resolve(self, name: str, key: str, whole: tuple[str, int] | None) -> Reference:
        shown = (f"${name}[{key}]" if key else f"${name}")[:140]
        if key and name in _KINDS:
            size = self._measure_source("VNET" if name == "NETWORK" else name, key)
            return Reference(shown, self._wholes[whole] * 4 // 3 if whole and whole in self._wholes else size)
        if (name, key) in (("TEMPLATE", ""), ("USER", "TEMPLATE")):
            # As Base64, and a VM with what oned has added to it.
            size = self._user_bytes if key else 2 * self._vm_bytes + self.growth + copies.MAX_VALUE_BYTES
            return Reference(shown, size * 4 // 3)
        path = f"{'$' * (name == 'USER')}{name}/{key}" if key else name
        texts = self._list_names() if path == "NAME" else self._texts.get(path, [])
        # oned completes the vectors, but knows a user's own variables as the gate does.
        is_completed = bool(key) and name in self._vectors and (name != "CONTEXT" or not texts)
        sizes = [copies.MAX_COPIED_BYTES * is_completed, _BUILT_IN.get(path, 0), *(len(one.encode()) for one in texts)]
        return Reference(
            shown,
            max(sizes) + self._expanded.get(path, 0),
            frozenset((*texts, *map(str.strip, texts), *_UNKNOWN * is_completed)),
            not (is_completed or path == "GNAME" or any(map(ciphertext.looks_encrypted, texts))),
        )

    def _list_names(self) -> list[str]:
        """Return the VM's possible names. oned takes the first name, refuses a long one, and numbers a router's VMs."""
        defaults = (f"{prefix.strip()}-%i" for prefix in ("one", *self._texts["TEMPLATE_NAME"][:1]))
        names = [name.strip() for name in (*self._texts["NAME"][:1], *defaults)]
        names = [name for name in names if len(name) <= _BUILT_IN["NAME"]]
        return [*names, *(name.replace("%i", digits) for name in names if "%i" in name for digits in _DIGITS[1:])]

    def _measure_source(self, source: str, key: str) -> int:
        secrets = {path.rpartition("/")[2] for path in self._schema.encrypted.get(source, ())}
        if key in secrets or (secrets and key == "TEMPLATE"):
            message = "A variable cannot read the encrypted attributes of an image or a network."
            self.refusal = self.refusal or Refusal(message, AUTHORIZATION)
        size = copies.MAX_COPIED_BYTES if copies.is_copied(source, key, self._schema) else copies.MAX_VALUE_BYTES
        return WHOLE_BYTES if key == "TEMPLATE" else size

    def _find_refusal(self, path: str, parts: list[str | Reference], references: list[Reference]) -> Refusal | None:
        """Name the variables whose values are the cause, because the text around them may be another user's."""
        shown = path[:140]
        # The separator that follows a value begins with @.
        if self._may_contain(SEPARATOR, [*parts, "@"]):
            causes = _name(one for one in set(references) if any("^" in text for text in one.texts))
            fix = f"Choose a value without ^ for {causes}" if causes else "Give the value as Base64"
            message = f"OpenNebula might split {shown} at a ^. {fix}."
        elif references and self._may_contain(CDATA_END, parts):
            causes = _name(one for one in set(references) if one.is_known and re.search(r"[\]>]", "".join(one.texts)))
            fix = (
                f"Choose a value without ] and > for {causes}" if causes else "Put a space before the >, or use Base64"
            )
            message = f"A variable might put ]]> into {shown}, which OpenNebula cannot store. {fix}."
        elif references and self._schema.is_encrypted(path) and self._may_look_encrypted(parts):
            causes = _name(one for one in references if one.texts.difference(_UNKNOWN) and one.name != "$UNAME")
            problem = f"With {_name(references)}, {shown} might have the form of an encrypted value that is not yours"
            message = f"{problem}. Add a character such as a dot to {f'the value of {causes}' if causes else shown}."
        else:
            return None
        return Refusal(message, AUTHORIZATION)

    def _may_contain(self, delimiter: str, parts: Iterable[str | Reference]) -> bool:
        """Follow the beginnings of a delimiter with which the text so far may end."""
        endings = {""}
        for part in parts:
            endings = {after for before in endings for after in self._step(delimiter, before, part)}
        return delimiter in endings

    def _step(self, delimiter: str, ending: str, part: str | Reference) -> set[str]:
        if (step := (delimiter, ending, part)) not in self._steps:
            texts = (part,) if isinstance(part, str) else (*part.texts, *_ANY)
            self._steps[step] = {_find_ending(delimiter, ending + text) for text in texts}
        return self._steps[step]

    def _may_look_encrypted(self, parts: list[str | Reference]) -> bool:
        """Try each combination of the variables' values, unless none can fit or there are too many."""
        if not _may_be_encrypted("".join(part if isinstance(part, str) else _make_gap(part) for part in parts)):
            return False
        trial_bytes = sum(len(part) if isinstance(part, str) else part.size + len(_DIGITS) for part in parts)
        for part in parts:
            trial_bytes *= 1 if isinstance(part, str) else len(part.texts) + len(_DIGITS) + 1
            if trial_bytes > self._trial_bytes:
                return True
        self._trial_bytes -= trial_bytes
        choices = (
            [part] if isinstance(part, str) else [*part.texts, *_DIGITS, "" if part.is_known else _make_gap(part)]
            for part in parts
        )
        return any(map(_may_be_encrypted, map("".join, product(*choices))))


def _name(references: Iterable[Reference]) -> str:
    return " and ".join(sorted({reference.name for reference in references})[:3])


def _find_ending(delimiter: str, text: str) -> str:
    """Return the delimiter if a text contains it, or else the longest beginning of it with which the text ends."""
    if delimiter in text:
        return delimiter
    ending = text[-len(delimiter) :]
    while not delimiter.startswith(ending):
        ending = ending[1:]
    return ending


def _make_gap(reference: Reference) -> str:
    return _GAP * min(max(reference.size, len(_DIGITS[-1])), ciphertext.MIN_LENGTH)


def _may_be_encrypted(text: str) -> bool:
    """Return whether a text looks encrypted, or variables could fill its gaps so that one word of Base64 remains."""
    if _GAP not in text:
        return ciphertext.looks_encrypted(text)
    words = re.split(f"[{ciphertext.PADDING}]+", text)
    fixed = [word for word in words if word.strip(_GAP)]
    return len(fixed) <= 1 and any(
        len(word) >= ciphertext.MIN_LENGTH and ciphertext.BASE64.fullmatch(word.replace(_GAP, ""))
        for word in fixed or words
    )
