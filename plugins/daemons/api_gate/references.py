# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Authorize the images, networks and uploads that a user's call names.

oned 7.4.0 authorizes a disk's image by its name, but then takes the one with its IMAGE_ID. It knows nothing of uploads.
It authorizes no network for a NIC in the mode auto, but takes the one that the NIC names.
"""

from __future__ import annotations

import re
from xml.etree.ElementTree import Element

from . import sizes, templates
from .accounts import ADMIN_GROUP
from .calls import AUTHORIZATION, Call, Refusal
from .lookups import Lookups
from .sizes import Write

_CREATES_DISKS = ("one.vm.allocate", "one.vm.attach")
_ATTACHES_NICS = ("one.vm.attachnic", "one.vrouter.attachnic")
_INSTANTIATES = ("one.template.instantiate", "one.vrouter.instantiate")
# upload_owners.js in the role fireedge appends the user's ID to a file's random name.
_UPLOAD = re.compile(r"[0-9a-f]{32}\.user-([0-9]+)")


async def check(call: Call, write: Write, lookups: Lookups) -> None:
    """Raise Refusal if a call takes an image, a network or an upload that is not open to its user."""
    if call.method in ("one.vm.allocate", *_ATTACHES_NICS):
        await _check_automatic_nics(call, write.template, lookups)
    if call.method == "one.image.allocate":
        await _check_upload(write, lookups)
    elif call.method in _CREATES_DISKS:
        await _refuse(await _list_closed(_list_images(write.template), lookups), lookups)
    elif call.method in _INSTANTIATES:
        await _check_instance(call, write, lookups)
    elif call.method == "one.template.update":
        await _check_template(write, lookups)


async def _check_automatic_nics(call: Call, template: Element, lookups: Lookups) -> None:
    for nic in templates.select(template, "NIC", "NIC_ALIAS"):
        if nic.findtext("NETWORK_MODE", "").strip().lower() != "auto":
            continue
        number, problem = templates.read_number(nic, "NETWORK_ID"), ""
        if call.method in _ATTACHES_NICS:
            problem = "Not authorized. NETWORK_MODE=auto is only for a new VM. Name the network without it."
        elif number is not None and number >= 0 and not (await lookups.read_object("vn", number)).is_readable:
            problem = f"Not authorized to perform USE NET [{number}]."
        if problem and not await lookups.is_administrator():
            raise Refusal(problem, AUTHORIZATION)


async def _check_upload(write: Write, lookups: Lookups) -> None:
    paths = (path.text or "" for path in templates.select(write.template, "PATH"))
    if owners := {owner for path in paths for owner in _UPLOAD.findall(path)}:
        account = await lookups.read_account()
        if owners != {str(account.number)} and not account.is_administrator:
            raise Refusal("Not authorized. PATH is another user's upload.", AUTHORIZATION)


async def _check_instance(call: Call, write: Write, lookups: Lookups) -> None:
    """Admit the images of an administrator's template too, which the disk guard then judges."""
    source = (await lookups.read_object("template", call.number(sizes.INSTANCES[write.kind][0]) or 0)).document
    stored = sizes.read_section(source, "TEMPLATE")
    await _check_automatic_nics(call, templates.merge(stored, write.template), lookups)
    if closed := await _list_closed(_list_images(templates.merge(stored, write.template)), lookups):
        owner = await lookups.read_as_oneadmin("one.user.info", int(source.findtext("UID", "")))
        is_provided = any(group.text == str(ADMIN_GROUP) for group in owner.iterfind("GROUPS/ID"))
        await _refuse(closed - _list_images(stored) if is_provided else closed, lookups)


async def _check_template(write: Write, lookups: Lookups) -> None:
    """Keep a user from adding images to another's template, which could be one that provides its images."""
    named = _list_images(write.template)
    if not named or write.target is None:
        return
    stored = (await lookups.read_object("template", write.target)).document
    added = named - _list_images(sizes.read_section(stored, "TEMPLATE"))
    if added and len(stored) and stored.findtext("UID") != str((await lookups.read_account()).number):
        # IDs are consecutive, so an image that does not exist yet may become anybody's.
        closed = {number for number in added if not (await lookups.read_object("image", number)).is_readable}
        await _refuse(closed, lookups)


def _list_images(template: Element) -> set[int]:
    numbers = (templates.read_number(disk, "IMAGE_ID") for disk in templates.select(template, "DISK"))
    return {number for number in numbers if number is not None and number >= 0}


async def _list_closed(images: set[int], lookups: Lookups) -> set[int]:
    """Return the existing images that the user cannot read. Reading and using need the same right."""
    found = {number: await lookups.read_object("image", number) for number in images}
    return {number for number, image in found.items() if len(image.document) and not image.is_readable}


async def _refuse(images: set[int], lookups: Lookups) -> None:
    if images and not await lookups.is_administrator():
        raise Refusal(f"Not authorized to perform USE IMAGE [{min(images)}].", AUTHORIZATION)
