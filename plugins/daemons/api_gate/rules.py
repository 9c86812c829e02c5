# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a call may contain, and what only an administrator may ask for. No I/O."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from typing import NamedTuple
from xml.etree.ElementTree import Element

from ...module_utils._resources.viewer_group import VIEWER_GROUP
from ..lib.user_input import documents, templates
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from ..lib.user_input.variables import CDATA_END
from .accounts import is_server_driver

APPEND = 1
ONEADMIN = 0
BACKUP_JOB_TEMPLATES = {"one.backupjob.allocate": 1, "one.backupjob.update": 2}
_DRIVERS = {"one.user.allocate": 3, "one.user.chauth": 2}
# These methods carry SQL or whole records.
_RAW = re.compile(r"one\.(system\.sql(query)?|zone\.(fed)?replicate|\w+\.(allocate|update)db)")
# These take no template, so a leading < is text. In any other method, also a future one, it starts an XML template.
_LITERAL = re.compile(
    r"one\.(user\.(allocate|passwd|chauth|login)|vm\.exec|\w+\.\w*(rename|snapshotcreate)|\w+pool\.\w+)"
)
_PASSWORDS = {"one.user.allocate": 2, "one.user.passwd": 2, "one.user.chauth": 3}
_ASSIGNMENT = re.compile(r'"[^"]*"?|\b(\w{1,64})[ \t]*=', re.ASCII)


class Privilege(NamedTuple):
    """Something that is reserved for the group oneadmin."""

    applies: Callable[[Call], object]
    action: str


def _assigns_server_driver(call: Call) -> bool:
    driver = call.string(_DRIVERS[call.method]) if call.method in _DRIVERS else ""
    return is_server_driver(driver) or not re.fullmatch(r"[\w-]*", driver, re.ASCII)


PRIVILEGES = (
    Privilege(_assigns_server_driver, "assign this authentication driver"),
    Privilege(lambda call: _RAW.fullmatch(call.method), "access the database's records"),
    Privilege(lambda call: call.method == "one.group.allocate" and call.string(1) == VIEWER_GROUP, "create this group"),
    Privilege(
        lambda call: call.method == "one.vm.updatenic" and call.number(4) != APPEND,
        "replace a NIC's bandwidth limits. Append to its attributes instead",
    ),
)


def find_privilege(call: Call) -> Refusal | None:
    """Return the refusal for a caller who is no administrator, if the call needs one."""
    needed = (privilege.action for privilege in PRIVILEGES if privilege.applies(call))
    action = next(needed, None)
    return Refusal(f"Not authorized. Only the group oneadmin may {action}.", AUTHORIZATION) if action else None


def refuse_text(subject: str) -> Refusal:
    """Return the refusal of text that oned would not store as typed."""
    return Refusal(f"{subject[:140]} contains {CDATA_END}, which OpenNebula cannot store. Put a space before the >.")


def takes_template(call: Call) -> bool:
    """Return whether oned may read a call's text as a template."""
    return not (_RAW.fullmatch(call.method) or _LITERAL.fullmatch(call.method))


def check_text(call: Call) -> Call:
    """Return the call with its XML template as it was parsed, or refuse text that oned would not store as typed."""
    if _RAW.fullmatch(call.method):
        return call
    # oned writes a stored password into a line for its authentication driver, so a second line would forge a request.
    if call.method in _PASSWORDS and re.search(r"[\r\n]", call.string(_PASSWORDS[call.method])):
        raise Refusal("A password cannot contain a line break.")
    document = None
    literal = _LITERAL.fullmatch(call.method)
    for index, value in enumerate(call.values[1:], 1):
        if any(item.items or item.kind == "string" for item in value.items):
            raise Refusal(f"Parameter {index} is not a list of numbers.")
        if value.text.startswith("<") and not literal:
            if document is not None:
                raise Refusal("The call has more than one template.")
            document = _read_xml(value.text)
            call = call.with_string(index, documents.write(document))
        elif CDATA_END in value.text:
            raise refuse_text((not literal and _name_attribute(value.text)) or f"Parameter {index}")
        elif "\r" in value.text and not literal:
            # oned's XML-RPC library does the same, even to an escaped carriage return (seen with 7.4.0 on Debian 13).
            call = call.with_string(index, re.sub(r"\r\n?", "\n", value.text))
    return Call(call.method, call.values, document)


def _read_xml(template: str) -> Element:
    try:
        root = documents.read(template)
    except documents.DocumentError as error:
        # A client that does not escape its text sends an invalid document.
        stray = re.search(r"\]\]>(?!\s*<)", template)
        if stray and (opened := re.findall(r"<(\w{1,64})>", template[: stray.start()])):
            raise refuse_text(opened[-1]) from None
        raise Refusal(f"The template {error}.") from None
    for attribute in root:
        for element in attribute.iter():
            if CDATA_END in (element.text or ""):
                raise refuse_text(element.tag if element is attribute else f"{attribute.tag}/{element.tag}")
    return root


def _name_attribute(template: str) -> str:
    names = _ASSIGNMENT.findall(template.partition(CDATA_END)[0].replace('\\"', ""))
    return next(filter(None, reversed(names)), "")


def check_oneadmin(call: Call) -> None:
    """Refuse a change of the login with which the front-ends replicate. oned refuses to disable, move or delete it."""
    if call.method in ("one.user.passwd", "one.user.chauth") and call.number(1) == ONEADMIN:
        raise Refusal(
            "The front-ends log in to each other as oneadmin, so its driver cannot change, and its password only with "
            "the playbook nebula.ha.passwords."
        )


def check_login_token(call: Call, generate: Callable[[], str]) -> Call:
    """Give a new login token a value, because oned's have 31 bits. oned stores a chosen value without any escaping."""
    if call.method != "one.user.login" or not call.number(3):
        return call
    if re.search(r"[<>&]", call.string(2)):
        raise Refusal("A login token cannot contain <, > or &.")
    return call if call.string(2) else call.with_string(2, generate())


def check_backup_job(call: Call, own_vms: Collection[str]) -> Call:
    """Refuse a job with others' VMs, which oned does not authorize. Return the call with the template as parsed."""
    index = BACKUP_JOB_TEMPLATES[call.method]
    root, line = templates.read_checked(call.string(index), call.document)
    if line:
        raise Refusal(f"The template has a syntax error from line {line} on.")
    listed = " ".join(child.text or "" for child in root if child.tag.endswith("BACKUP_VMS"))
    if not all(vm in own_vms for vm in listed.replace(",", " ").split()):
        raise Refusal("BACKUP_VMS may list only your own VMs.", AUTHORIZATION)
    return call.with_string(index, templates.write(root))
