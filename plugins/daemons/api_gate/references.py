# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Authorize the objects and uploads that a user's call names, where oned does not.

oned 7.4.0 authorizes a disk's image by its name, but then takes the one with its IMAGE_ID. It knows nothing of uploads.
It authorizes no network for a NIC in the mode auto or a router's in the mode dummy, but takes the one that they name.
It copies a security group's rules into a VM, but authorizes only the groups of ordinary NICs and their networks.
It copies any network's ranges into a rule, any marketplace app into an image, and any image into any marketplace.
It runs scheduled actions and backup jobs as oneadmin, with any datastore.
It reports success when it refuses to restore a backup, which 7.4.1 has fixed.
It takes an image's SOURCE from an app's template as the word of the administrator who exports the app.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Iterable
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import trim
from ..lib.user_input import copies, templates
from ..lib.user_input.calls import AUTHORIZATION, NOT_FOUND, Call, Refusal
from . import origins, sizes
from .accounts import ADMIN_GROUP
from .lookups import Lookups
from .sizes import Write

# An object's kind and ID.
Reference = tuple[str, int]

# Each costs a call to oned.
MAX_REFERENCES = 300
_ADDS_TO_VMS = ("one.vm.allocate", "one.vm.attach", "one.vm.schedadd")
_ATTACHES_NICS = ("one.vm.attachnic", "one.vrouter.attachnic")
_LEASES_FOR_ROUTERS = ("one.vrouter.allocate", "one.vrouter.attachnic")
_INSTANTIATES = ("one.template.instantiate", "one.vrouter.instantiate")
# upload_owners.js in the role fireedge appends the user's ID to a file's random name.
_UPLOAD = re.compile(r"[0-9a-f]{32}\.user-([0-9]+)")
# The apps of which no image is made: their TYPE in a request, and as stored.
_TEMPLATE_APPS = {"VMTEMPLATE": "2", "SERVICE_TEMPLATE": "3"}
# What clients append to an app's template when they export it, and what would make oned take other data than the app's.
_EXPORT, _ORIGINS = ' NAME="a"\nFROM_APP="0"\n', ("FROM_APP", "FROM_BACKUP_DS", "SOURCE")
# FireEdge sends "undefined" if the form's field for an app's template stays empty. That sets no attribute.
_EMPTY_FIELD = "dW5kZWZpbmVk"


async def check(call: Call, write: Write, lookups: Lookups) -> None:
    """Raise Refusal if a call takes something that is not open to its user."""
    if call.method in ("one.vm.allocate", "one.vrouter.allocate", *_ATTACHES_NICS):
        await _check_modes(call, write.template, lookups)
    if write.kind == "marketapp":
        await _check_app(write, lookups)
    if call.method == "one.image.allocate":
        await _check_upload(write, lookups)
        await _require(_name("marketapp", templates.read_number(write.template, "FROM_APP")), lookups)
    elif call.method == "one.image.restore":
        await _check_backup(call.number(1) or 0, lookups)
    elif call.method == "one.marketapp.allocate":
        await _require(_name("market", call.number(2)) | _list_origin(write.template), lookups)
    elif call.method in _ADDS_TO_VMS:
        await _require(_list_named(write.template), lookups)
    elif call.method in _INSTANTIATES:
        await _check_instance(call, write, lookups)
    elif call.method == "one.template.update":
        await _check_template(write, lookups)
    elif write.kind in ("vn", "vntemplate"):
        await _check_ranges(call, write, lookups)
        await _check_added(write, lambda parent: _list_groups([parent]), lookups)
    elif call.method == "one.vm.schedupdate":
        await _check_action(call, write, lookups)
    elif write.kind == "backupjob":
        await _check_added(write, _list_job_datastore, lookups)
    elif write.kind == "secgroup":
        await _check_added(write, _list_rule_networks, lookups)


async def _check_modes(call: Call, template: Element, lookups: Lookups) -> None:
    for nic in templates.select(template, "NIC", "NIC_ALIAS"):
        mode, number, problem = _read_mode(nic), templates.read_number(nic, "NETWORK_ID"), ""
        if mode == "dummy" and call.method in _LEASES_FOR_ROUTERS:
            problem = "Not authorized. A virtual router's NIC cannot have NETWORK_MODE=dummy."
        elif mode != "auto":
            continue
        elif call.method in _ATTACHES_NICS:
            problem = "Not authorized. NETWORK_MODE=auto is only for a new VM. Name the network without it."
        elif number is not None and number >= 0 and not (await lookups.read_object("vn", number)).is_readable:
            problem = f"Not authorized to perform USE NET [{number}]."
        if problem and not await lookups.is_administrator():
            raise Refusal(problem, AUTHORIZATION)


async def _check_ranges(call: Call, write: Write, lookups: Lookups) -> None:
    """Keep users from adding addresses to oneadmin's networks, to which the web hosts open SSH and RDP consoles."""
    if call.method not in ("one.vn.add_ar", "one.vn.update_ar") or await lookups.is_administrator():
        return
    network = (await lookups.read_object("vn", write.target or 0)).document
    if "0" not in (network.findtext("UID"), network.findtext("GID")):
        return
    stored = {templates.read_number(one, "AR_ID"): one for one in network.iterfind("AR_POOL/AR")}
    for addresses in templates.select(write.template, "AR"):
        old = stored.get(templates.read_number(addresses, "AR_ID"), Element(""))
        size, limit = (templates.read_number(one, "SIZE") or 0 for one in (addresses, old))
        if write.verb == "add_ar" or not 0 <= size <= limit:
            raise Refusal("Not authorized. Only the group oneadmin may add addresses to its networks.", AUTHORIZATION)


async def _check_backup(number: int, lookups: Lookups) -> None:
    if not len((await lookups.read_object("image", number)).document):
        raise Refusal(f"Error getting image [{number}].", NOT_FOUND)
    if not len(await origins.read_usable(lookups, "image", number)):
        await _refuse({("image", number)}, lookups)


async def _check_upload(write: Write, lookups: Lookups) -> None:
    paths = (path.text or "" for path in templates.select(write.template, "PATH"))
    if owners := {owner for path in paths for owner in _UPLOAD.findall(path)}:
        account = await lookups.read_account()
        if owners != {str(account.number)} and not account.is_administrator:
            raise Refusal("Not authorized. PATH is another user's upload.", AUTHORIZATION)


async def _check_app(write: Write, lookups: Lookups) -> None:
    """Keep a user from choosing the file of the image that an administrator makes of an app."""
    texts = {one.text or "" for one in templates.select(write.template, "APPTEMPLATE64")} - {_EMPTY_FIELD}
    if all(map(_leaves_origin, texts)) or await lookups.is_administrator():
        return
    if write.target is None:
        is_template = write.template.findtext("TYPE", "").upper() in _TEMPLATE_APPS
    else:
        stored = await lookups.read_object("marketapp", write.target)
        is_template = stored.is_readable and stored.document.findtext("TYPE") in _TEMPLATE_APPS.values()
    if not is_template:
        raise Refusal(f"An image's APPTEMPLATE64 must be a valid template without {', '.join(_ORIGINS)}.")


def _leaves_origin(encoded: str) -> bool:
    """Return whether an exported image gets its data from the app that the client names."""
    try:
        text = base64.b64decode("".join(encoded.split()), validate=True).decode(errors="replace")
        # XML-RPC turns a carriage return into a line feed, which ends a comment. gRPC keeps it.
        readings = [templates.read_checked(one + _EXPORT) for one in {text, re.sub(r"\r\n?", "\n", text)}]
    except (ValueError, Refusal):
        return False
    # oned stops at a NUL, and so would miss the client's FROM_APP.
    return "\0" not in text and all(
        faulty_line is None and list(templates.select(image, *_ORIGINS)) == [image[-1]]
        for image, faulty_line in readings
    )


async def _check_instance(call: Call, write: Write, lookups: Lookups) -> None:
    """Admit what an administrator's template names too. The disk guard then judges its images."""
    source = (await lookups.read_object("template", call.number(sizes.INSTANCES[write.kind][0]) or 0)).document
    stored = sizes.read_section(source, "TEMPLATE")
    result = templates.merge(stored, write.template)
    await _check_modes(call, result, lookups)
    if closed := await _list_closed(_list_named(result), lookups):
        owner = await lookups.read_as_oneadmin("one.user.info", int(source.findtext("UID", "")))
        is_provided = any(group.text == str(ADMIN_GROUP) for group in owner.iterfind("GROUPS/ID"))
        await _refuse(closed - _list_named(stored) if is_provided else closed, lookups)


async def _check_template(write: Write, lookups: Lookups) -> None:
    """Keep a user from adding to another's template, which could be one that provides what it names."""
    named = _list_named(write.template)
    if not named or write.target is None:
        return
    stored = (await lookups.read_object("template", write.target)).document
    added = named - _list_named(sizes.read_section(stored, "TEMPLATE"))
    if added and len(stored) and stored.findtext("UID") != str((await lookups.read_account()).number):
        # IDs are consecutive, so an object that does not exist yet may become anybody's.
        await _refuse(await _list_closed(added, lookups, with_missing=True), lookups)


async def _check_action(call: Call, write: Write, lookups: Lookups) -> None:
    """Check a scheduled action as an update leaves it. oned keeps what is omitted, and ignores an empty ACTION."""
    vm = (await lookups.read_object("vm", write.target or 0)).document
    actions = vm.iterfind("TEMPLATE/SCHED_ACTION")
    stored = next((one for one in actions if templates.read_number(one, "ID") == call.number(2)), Element(""))
    for action in templates.select(write.template, "SCHED_ACTION"):
        result = Element(action.tag)
        result.extend([*(key for key in action if trim(key.text)), *stored])
        await _require(_list_backup_datastore(result) - _list_backup_datastore(stored), lookups)


async def _check_added(write: Write, list_named: Callable[[Element], set[Reference]], lookups: Lookups) -> None:
    """Check what a call adds to an object's references. They last, so a missing object's ID is closed too."""
    named = list_named(write.template)
    if not named or await lookups.is_administrator():
        return
    if write.target is not None:
        named -= list_named((await lookups.read_object(write.kind, write.target)).document)
    await _refuse(await _list_closed(named, lookups, with_missing=True), lookups)


def _read_mode(nic: Element) -> str:
    return nic.findtext("NETWORK_MODE", "").strip().lower()


def _list_named(template: Element) -> set[Reference]:
    """Return what a VM's template names and oned does not authorize."""
    numbers = (templates.read_number(disk, "IMAGE_ID") for disk in templates.select(template, "DISK"))
    automatic = (nic for nic in templates.select(template, "NIC") if _read_mode(nic) == "auto")
    groups = _list_groups([*automatic, *templates.select(template, "NIC_DEFAULT")])
    datastores = map(_list_backup_datastore, templates.select(template, "SCHED_ACTION"))
    return groups.union(*(_name("image", number) for number in numbers), *datastores)


def _list_backup_datastore(action: Element) -> set[Reference]:
    is_backup = trim(action.findtext("ACTION")).lower() == "backup"
    return _name("datastore", templates.read_number(action, "ARGS")) if is_backup else set()


def _list_job_datastore(job: Element) -> set[Reference]:
    return _name("datastore", templates.read_number(next(job.iter("TEMPLATE"), job), "DATASTORE_ID"))


def _list_rule_networks(group: Element) -> set[Reference]:
    return {("vn", number) for number in copies.list_rule_networks(group.iter("TEMPLATE"))}


def _list_origin(app: Element) -> set[Reference]:
    is_template = app.findtext("TYPE", "").upper() in _TEMPLATE_APPS
    return set() if is_template else _name("image", templates.read_number(app, "ORIGIN_ID"))


def _name(kind: str, number: int | None) -> set[Reference]:
    return set() if number is None or number < 0 else {(kind, number)}


def _list_groups(parents: Iterable[Element]) -> set[Reference]:
    texts = (one.text or "" for parent in parents for one in parent.iter("SECURITY_GROUPS"))
    numbers = (int(number) for text in texts for number in re.findall("0*([0-9]{1,10})", text))
    # oned gives the group 0 to every network.
    return {("secgroup", number) for number in numbers if 0 < number <= templates.MAX_NUMBER}


async def _list_closed(named: set[Reference], lookups: Lookups, with_missing: bool = False) -> set[Reference]:
    """Return the objects that the user cannot read. Reading and using need the same right."""
    if len(named) > MAX_REFERENCES and not await lookups.is_administrator():
        raise Refusal(f"A request may name {MAX_REFERENCES} other objects.")
    found = {one: await lookups.read_object(*one) for one in named}
    return {one for one, stored in found.items() if (with_missing or len(stored.document)) and not stored.is_readable}


async def _require(named: set[Reference], lookups: Lookups) -> None:
    await _refuse(await _list_closed(named, lookups), lookups)


async def _refuse(closed: set[Reference], lookups: Lookups) -> None:
    if closed and not await lookups.is_administrator():
        kind, number = min(closed)
        raise Refusal(
            f"Not authorized to perform USE {'NET' if kind == 'vn' else kind.upper()} [{number}].", AUTHORIZATION
        )
