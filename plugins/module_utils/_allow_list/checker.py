# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a call or a template with the table. No I/O.

A template is an element whose children are its attributes: a value has text, and a vector has children.
"""

from __future__ import annotations

import operator
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from functools import reduce
from typing import NamedTuple
from xml.etree.ElementTree import Element

from . import forms
from .forms import DERIVED, FORBIDDEN, REMOVED, RESERVED, Form
from .table import ATTRIBUTES, COPY_MARKS, GENERATED, METHODS, REMARKS, ROUTER_ATTRIBUTES, Method

RECORD, ENFORCE = "record", "enforce"
EXTRA_VARIABLE = "one_allow_list_extra"
# oned's text parser would drop a final period or hyphen, and read another name.
_TAG = re.compile(r"[A-Za-z_](?:[\w.-]{0,126}\w)?", re.ASCII)
# The guest's shell reads these names.
_VARIABLE = re.compile(r"[A-Za-z_]\w{0,127}", re.ASCII)
_SPACE = " \t\n\r\v\f"
_NICS = ("NIC", "NIC_ALIAS")
# oned takes this for another key than the one in upper case. The network drivers join both, even if it is empty.
_DOUBLE = FORBIDDEN._replace(may_be_empty=False)
# A virtual router has a VM's forms where oned reads its attributes.
_BASES = {"vrouter": "vm"}


class Finding(NamedTuple):
    """Something that the list does not admit. It quotes no value, which may be a secret."""

    # A method, or an attribute such as vm/DISK/FS.
    subject: str
    # A sentence without its period.
    problem: str
    # Whether the recording mode refuses it too.
    is_dangerous: bool
    # The narrowest of the operator's forms that would admit it, if there is one.
    remedy: str = ""
    # Whether the gate leaves the value out, and admits the rest.
    is_dropped: bool = False
    # What the sender can do instead, as a sentence without its period.
    advice: str = ""

    def __str__(self) -> str:
        """Return the problem, and what the sender or the operator can do about it."""
        remedy = self.remedy and f"The operator can admit it with {EXTRA_VARIABLE}: {{{self.subject}: {self.remedy}}}"
        sentences = (self.problem, self.advice, "It is refused as unsafe" if self.is_dangerous else remedy)
        return " ".join(f"{sentence}." for sentence in sentences if sentence)


class Options(NamedTuple):
    """What oned.conf says about one kind of object."""

    # The names that pass from it to VMs, which are therefore no tags.
    inherited: Collection[str] = ()
    # The paths that oned refuses whatever the list says, each with the setting that names it.
    restricted: Mapping[str, str] = {}


def trim(text: str | None) -> str:
    """Return a value as oned stores it."""
    return (text or "").strip(_SPACE)


class Section:
    """One kind of object's attributes."""

    def __init__(self, paths: Mapping[str, Form]) -> None:
        self._paths = paths
        self._prefixes = sorted((path[:-1] for path in paths if path.endswith("*")), key=len, reverse=True)
        self.vectors = {path.partition("/")[0] for path in paths if "/" in path}

    def is_named(self, path: str) -> bool:
        """Return whether the table has this very path."""
        return path in self._paths

    def find(self, name: str, key: str = "") -> Form:
        """Return the form of a value, or of a vector's key."""
        if not key and name in self.vectors:
            # oned ignores a value in a vector's place, and OS is a popular tag.
            return forms.NAME
        if not key:
            return self._match(name)
        if name == "USER_TEMPLATE" and name in self.vectors:
            # A driver's search would take these keys for the VM's own tags.
            return self.find(key.upper())
        if name in self.vectors:
            path = f"{name}/{key}"
            if key == key.upper() or self.is_named(path):
                return self._match(path)
            return self._match(path.upper()) if self.is_named(f"{name}/*") else _DOUBLE
        form = self._match(name)
        is_tag = form in (forms.TEXT, forms.SHARED_TEXT) or form.is_reserved
        # A network passes all keys of an inherited vector to its NICs, and XPath joins them.
        return form if is_tag else FORBIDDEN

    def _match(self, path: str) -> Form:
        if path in self._paths:
            return self._paths[path]
        fallback = forms.REMARK if path.partition("/")[2] in REMARKS else RESERVED
        found = (one for one in self._prefixes if path.startswith(one) and ("/" in one) == ("/" in path))
        return next((self._paths[f"{prefix}*"] for prefix in found), fallback)


_SECTIONS = {name: Section(paths) for name, paths in ATTRIBUTES.items()}


class AllowList:
    """The table, with the operator's additions: a form's name for each method or attribute."""

    def __init__(self, extra: Mapping[str, str] | None = None) -> None:
        self._extra = {subject: forms.BY_NAME[form] for subject, form in (extra or {}).items()}

    def check_call(self, method: str, strings: Mapping[int, str], is_oneflow: bool = False) -> list[Finding]:
        """Check a method and its string parameters, by position, except its template."""
        listed, extra = METHODS.get(method), self._extra.get(method)
        if not extra and (listed is None or (listed.is_for_oneflow and not is_oneflow)):
            problem = f"Not authorized. Only administrators {'and OneFlow ' if listed else ''}may call {method}"
            problem += "" if listed else ", if OpenNebula has that method"
            return [Finding(method, problem, False, _suggest(strings.values()))]
        listed, findings = listed or Method(), []
        for index, value in strings.items():
            form = listed.forms.get(index, extra or forms.ID)
            is_template = listed.template is not None and listed.template[0] == index
            if not (is_template or form.admits(value) or (extra and extra.admits(value))):
                problem = f"Parameter {index} of {method} must be {form.description}"
                findings.append(Finding(method, problem, form.is_dangerous(value), _suggest([value])))
        return findings

    def check_template(
        self,
        section: str,
        template: Iterable[Element],
        stored: Iterable[Element] = (),
        options: Options = Options(),  # noqa: B008  # immutable
    ) -> list[Finding]:
        """Check attributes. What one stored attribute of the same name has already, passes."""
        template = list(template)
        is_saved = any(attribute.tag == "SAVED_TEMPLATE_ID" for attribute in template)
        # For each stored value, one bit for each attribute that has it. Comparing all pairs would take too long.
        holders: dict[tuple[str, tuple[str, str]], int] = defaultdict(int)
        for position, attribute in enumerate(stored):
            for value in _list_values(attribute):
                holders[attribute.tag, value] |= 1 << position
        findings: list[Finding] = []
        for attribute in template:
            found = [
                (holders[attribute.tag, value], one)
                for value, one in self._check_attribute(section, attribute, options, is_saved)
            ]
            is_mixed = not reduce(operator.and_, (bits for bits, _finding in found if bits), -1)
            findings.extend(finding for bits, finding in found if is_mixed or not bits)
        return list(dict.fromkeys(findings))

    def check_removal(self, section: str, given: Element, stored: Element, replaces: bool) -> list[Finding]:
        """Check what an update of a template, or of one vector, empties or omits."""
        table, findings = _SECTIONS[_BASES.get(section, section)], []
        vector = "" if stored.tag == "TEMPLATE" else stored.tag
        # oned reads the first of several values.
        new = {one.tag: trim(one.text) for one in reversed(given)}
        for one in stored:
            form = table.find(vector, one.tag) if vector else table.find(one.tag)
            path, value = f"{vector}/{one.tag}".lstrip("/"), trim(one.text)
            is_removed = not new[one.tag] if one.tag in new else replaces
            is_kept = form.is_kept and value and (form.is_reserved or form.admits(value))
            if is_kept and is_removed and f"{section}/{path}" not in self._extra:
                problem = f"{path} must keep its value, so leave it as it is, or append to the attributes"
                findings.append(Finding(f"{section}/{path}", problem, form.is_dangerous("")))
            # Without either, Open vSwitch makes a NIC a trunk of all VLANs.
            is_untagged = path == "AUTOMATIC_VLAN_ID" and value.upper() == "YES" and not new.get("VLAN_ID")
            if is_untagged and new.get(path, "" if replaces else value).upper() != "YES":
                findings.append(Finding(f"{section}/{path}", f"{path} must stay YES without a VLAN_ID", False))
        return findings

    def check_stored(self, section: str, template: Iterable[Element], is_completed: bool = True) -> list[Finding]:
        """Check a stored object's attributes. Unless it is a VM template, oned has completed them."""
        base = _BASES.get(section, section)
        generated = GENERATED.get(base, "").split() if is_completed else []
        return [
            finding
            # A stored object may be a copy without saying so.
            for finding in self.check_template(section, [*template, Element("SAVED_TEMPLATE_ID")])
            if not (finding.is_dropped or any(fnmatchcase(finding.subject, f"{base}/{one}") for one in generated))
        ]

    def _check_attribute(
        self, section: str, attribute: Element, options: Options, is_saved: bool
    ) -> Iterator[tuple[tuple[str, str], Finding]]:
        is_unread = section == "vrouter" and attribute.tag not in ROUTER_ATTRIBUTES
        section = _BASES.get(section, section)
        table, name = _SECTIONS[section], attribute.tag
        values = dict(_list_values(attribute))
        is_copy = is_saved or not COPY_MARKS.isdisjoint(values)
        for key, value in values.items():
            path = f"{name}/{key}" if key else name
            if not _TAG.fullmatch(name) or (key and not (_VARIABLE if name == "CONTEXT" else _TAG).fullmatch(key)):
                shown = re.sub(r"[^\w./-]", "?", path[:140], flags=re.ASCII)
                problem = f"The name {shown} must be a letter and up to 127 letters, digits and underscores"
                # oned loses a namespace's prefix each time that it reads the object.
                yield (key, value), Finding(f"{section}/{shown}", problem, ":" in path)
                continue
            if is_unread:
                continue
            form, copied = table.find(name, key), path.upper() if name == "AR" else name
            if copied.rpartition("/")[2] in options.inherited:
                is_vector = key and name != "AR"
                form = FORBIDDEN if is_vector else form if table.is_named(copied) else RESERVED
            subject = f"{section}/{path.upper()}"
            extra = self._extra.get(subject) or self._extra.get(f"{section}/{name}/*" if key else subject)
            if not (form.admits(value) or (extra and extra.admits(value))):
                finding = _object(subject, path, value, form, extra, options.restricted.get(path.upper(), ""))
                is_dropped = (form == DERIVED or (form in REMOVED and is_copy)) and not finding.is_dangerous
                yield (key, value), finding._replace(is_dropped=is_dropped)
            elif key and not value and form.is_reserved and not extra and name in (*_NICS, "NIC_DEFAULT"):
                # The network drivers would take it for a setting, in place of the node's default.
                yield (key, value), Finding(subject, f"{path} is empty", False, is_dropped=True)
        # oned keeps such an address without a lease. The spoofing filters and the consoles take it for one.
        for key in ("IP", "IP6") if name in _NICS and not _has_network(values) else ():
            if values.get(key) and (subject := f"{section}/{name}/{key}") not in self._extra:
                yield (key, values[key]), Finding(subject, f"{name}/{key} needs NETWORK or NETWORK_ID", False, "word")


def _object(subject: str, path: str, value: str, form: Form, extra: Form | None, setting: str) -> Finding:
    """Return the objection to a value, with advice that works. `setting` is where oned.conf restricts it, if at all."""
    wanted, is_dangerous = extra or form, form.is_dangerous(value)
    # After oned's words for a restricted attribute, the patch saved_templates tries again without it.
    problem = f"{path} is a restricted attribute" if wanted.is_reserved else f"{path} must be {wanted.description}"
    if setting:
        way = ", for example in a template that you then instantiate" * subject.startswith("vm/")
        advice = f"oned's {setting} lists it, so only an administrator can set it{way}"
        return Finding(subject, f"{path} is a restricted attribute", is_dangerous, advice=advice)
    if advice := wanted.advise(value):
        return Finding(subject, problem, is_dangerous, advice=advice)
    advice = "If it is only a tag, rename it" if wanted.is_reserved and "/" not in path else ""
    return Finding(subject, problem, is_dangerous, _suggest([value]), advice=advice)


def tidy(section: str, template: Element, findings: Collection[Finding]) -> None:
    """Remove the dropped values, and the white space around those that are not text, which oned 6.10 would keep."""
    section = _BASES.get(section, section)
    table, dropped = _SECTIONS[section], {finding.subject for finding in findings if finding.is_dropped}
    for attribute in template:
        for key in list(attribute):
            form = table.find(attribute.tag, key.tag)
            if f"{section}/{attribute.tag}/{key.tag}" in dropped and (form in REMOVED or not trim(key.text)):
                attribute.remove(key)
            elif form != forms.TEXT:
                key.text = trim(key.text)
        if attribute.text and table.find(attribute.tag) != forms.TEXT:
            attribute.text = trim(attribute.text)


def _list_values(attribute: Element) -> list[tuple[str, str]]:
    values = {key.tag: trim(key.text) for key in attribute}
    # oned makes the same device of a NIC that names nothing to connect to.
    is_nic = attribute.tag in _NICS and (values or attribute.text is None)
    is_unconnected = is_nic and not (_has_network(values) or values.get("BRIDGE"))
    if is_unconnected and forms.NETWORK_MODE.admits(values.get("NETWORK_MODE", "")):
        values["NETWORK_MODE"] = "dummy"
    return list(values.items()) or [("", trim(attribute.text))]


def _has_network(nic: Mapping[str, str]) -> bool:
    mode = nic.get("NETWORK_MODE", "").lower()
    return mode == "auto" or (mode != "dummy" and bool(nic.get("NETWORK") or nic.get("NETWORK_ID", "").isdigit()))


def _suggest(values: Collection[str]) -> str:
    return next(name for name, form in forms.BY_NAME.items() if all(map(form.admits, values)))
