# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the allow-list. oned is asked about the caller only if the table and the stored object leave an objection."""

from __future__ import annotations

from dataclasses import dataclass, field
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import AllowList, Finding, Options, tidy, trim
from ...module_utils._allow_list.table import METHODS
from ..lib.user_input import copies, templates
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from ..lib.user_input.schema import Schema
from . import origins, sizes, vlans
from .lookups import Lookups, Stored
from .rules import APPEND

MAX_SHOWN = 3
# The calls that can remove a kept value, with the position of the parameter that makes them append.
_REMOVING = {"one.vm.update": 3, "one.vn.update": 3, "one.vntemplate.update": 3, "one.vm.updatenic": 4}
# The calls with which clients send a copy of a template.
_COPYING = ("one.vm.allocate", "one.template.allocate")
_INSTANTIATING = ("one.template.instantiate", "one.vrouter.instantiate")
_ROUTERS = ("one.vrouter.allocate", "one.vrouter.update")
# oned.conf's name for each section whose attributes oned can restrict.
_RESTRICTED = {
    **dict.fromkeys(("vm", "guest"), "VM"),
    **dict.fromkeys(("network", "vntemplate"), "VNET"),
    **{section: section.upper() for section in ("image", "user", "group")},
}


@dataclass
class Screening:
    """The allow-list's decisions on one call."""

    allow_list: AllowList
    is_enforced: bool
    lookups: Lookups
    # What the recording mode has let pass.
    unlisted: list[Finding] = field(default_factory=list)

    async def check_method(self, call: Call, is_oneflow: bool) -> None:
        """Raise Refusal for a method or a parameter."""
        strings = {index: value.text for index, value in enumerate(call.values) if index and value.kind == "string"}
        await self._judge(self.allow_list.check_call(call.method, strings, is_oneflow))

    async def check_template(self, call: Call, write: sizes.Write, schema: Schema) -> Call:
        """Return the call with the gate's own encoding of the template that it has checked, or raise Refusal."""
        place = METHODS[call.method].template if call.method in METHODS else None
        # An empty replacement removes everything.
        if place is None or not (call.string(place[0]) or call.method in _REMOVING):
            return call
        index, section = place
        section = "vrouter" if call.method in _ROUTERS else section
        section = "guest" if section == "vm" and self.lookups.is_guest else section
        template, options = write.template, _read_options(write.kind, section, schema)
        is_changed = await self._remove_template_id(call, template, options)
        findings, stored = self.allow_list.check_template(section, template, (), options), Element("")
        if call.method in _COPYING:
            findings = await self._excuse_copy(section, template, options, findings)
        # For these methods, the inspection has read the object already.
        elif findings or call.method in _REMOVING or call.method.endswith((".instantiate", ".update_ar")):
            stored, is_readable = await self._read_stored(call, template)
            if findings and is_readable:
                findings = self.allow_list.check_template(section, template, stored, options)
            if call.method == "one.vm.updatenic":
                # The NIC keeps its network, which the request need not name.
                findings = [finding for finding in findings if not finding.subject.endswith("/NETWORK_MODE")]
            elif call.method == "one.vn.update_ar":
                is_changed = await self._complete_range(section, template, stored)
            findings += self._check_removal(call, section, template, stored)
        if line := write.faulty_line:
            # Text that oned might read otherwise is forwarded as it came, so it cannot be completed.
            findings.append(Finding(call.method, f"The template has a syntax error from line {line} on", is_changed))
        await self._judge([finding for finding in findings if not finding.is_dropped])
        if not findings or (self.is_enforced and not await self.lookups.is_administrator()):
            tidy(section, template, findings)
        elif not is_changed:
            return call
        return call.with_string(index, templates.write(template)) if call.string(index) else call

    async def _remove_template_id(self, call: Call, template: Element, options: Options) -> bool:
        """Remove what clients add to the copy of a template. oned refuses it, because the disk guard trusts it."""
        is_refused = "TEMPLATE_ID" in options.restricted and call.method in (*_COPYING, *_INSTANTIATING)
        if not is_refused or template.find("TEMPLATE_ID") is None or await self.lookups.is_administrator():
            return False
        template[:] = [attribute for attribute in template if attribute.tag != "TEMPLATE_ID"]
        return True

    async def _excuse_copy(
        self, section: str, template: Element, options: Options, findings: list[Finding]
    ) -> list[Finding]:
        """Judge a new object like an instance of a template that the caller may use, if that leaves no objection."""
        paths = {one.subject.partition("/")[2]: one for one in findings if not one.is_dropped}
        is_excusable = not any(one.is_dangerous or path in options.restricted for path, one in paths.items())
        values = ((path, trim(one.text)) for path, one in templates.list_values(template) if path in paths)
        sought = [value for value in dict.fromkeys(values) if value[1]]
        if not (sought and is_excusable) or await self.lookups.is_administrator():
            return findings
        for number in await origins.search(self.lookups, "template", sought):
            document = await origins.read_usable(self.lookups, "template", number)
            left = self.allow_list.check_template(section, template, sizes.read_section(document, "TEMPLATE"), options)
            if all(finding.is_dropped for finding in left):
                return left
        return findings

    async def _complete_range(self, section: str, template: Element, stored: Element) -> bool:
        """Put back the values that a range must keep and its update omits, because the method cannot append."""
        new, old = vlans.find_range(template), vlans.find_range(stored)
        names = {one.subject.rpartition("/")[2] for one in self.allow_list.check_removal(section, new, old, True)}
        omitted = [key for key in templates.select(old, *names) if new.find(key.tag) is None]
        if not omitted or await self.lookups.is_administrator():
            return False
        new.extend(omitted)
        return True

    async def _judge(self, findings: list[Finding]) -> None:
        if not findings or await self.lookups.is_administrator():
            return
        if refused := [finding for finding in findings if finding.is_dangerous or self.is_enforced]:
            raise Refusal(describe(refused), AUTHORIZATION)
        self.unlisted += findings

    async def _read_stored(self, call: Call, template: Element) -> Stored:
        """Return the attributes that the call replaces or extends. A new object or device has none."""
        _one, kind, verb = call.method.split(".")
        number = call.number(1)
        if verb == "instantiate":
            kind, number = "vntemplate" if kind == "vntemplate" else "template", call.number(sizes.INSTANCES[kind][0])
        attributes = Element("TEMPLATE")
        if number is None or not (verb == "instantiate" or "update" in verb):
            return Stored(attributes)
        document, is_readable = await self.lookups.read_object(kind, number)
        if verb == "updatenic":
            nics = templates.select(sizes.read_section(document, "TEMPLATE"), "NIC", "NIC_ALIAS")
            attributes.extend([nic for nic in nics if templates.read_number(nic, "NIC_ID") == call.number(2)])
        elif verb == "update_ar":
            given = templates.read_number(vlans.find_range(template), "AR_ID")
            ranges = document.iterfind("AR_POOL/AR")
            attributes.extend([one for one in ranges if templates.read_number(one, "AR_ID") == given])
        else:
            attributes = sizes.read_section(document, "USER_TEMPLATE" if call.method == "one.vm.update" else "TEMPLATE")
            if verb == "updateconf":
                attributes.extend(document.findall("BACKUPS/BACKUP_CONFIG"))
        return Stored(attributes, is_readable)

    def _check_removal(self, call: Call, section: str, template: Element, stored: Element) -> list[Finding]:
        is_range = call.method == "one.vn.update_ar"
        replaces = call.number(_REMOVING[call.method]) != APPEND if call.method in _REMOVING else is_range
        if not (is_range or call.method == "one.vm.updatenic"):
            return self.allow_list.check_removal(section, template, stored, replaces)
        pairs = ((new, old) for old in stored for new in template if len(new))
        return [one for new, old in pairs for one in self.allow_list.check_removal(section, new, old, replaces)]


def _read_options(kind: str, section: str, schema: Schema) -> Options:
    name = _RESTRICTED.get(section, "")
    restricted = dict.fromkeys(schema.restricted.get(name, ()), f"{name}_RESTRICTED_ATTR")
    return Options(schema.inherited.get(copies.SOURCES.get(kind, ""), ()), restricted)


def describe(findings: list[Finding]) -> str:
    """Return the first few findings, the dangerous ones first."""
    shown = sorted(findings, key=lambda finding: not finding.is_dangerous)[:MAX_SHOWN]
    more = f" There are {len(findings) - MAX_SHOWN} more." if len(findings) > MAX_SHOWN else ""
    return " ".join(map(str, shown)) + more
