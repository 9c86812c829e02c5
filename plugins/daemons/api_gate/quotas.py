# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Admit new disks and images only if they fit into the quotas beside the snapshots, which oned does not count."""

from __future__ import annotations

import re
from collections import Counter
from contextlib import AsyncExitStack
from xml.etree.ElementTree import Element

from ..lib.disks import snapshot_quota
from ..lib.disks.snapshot_quota import VOLATILE
from ..lib.user_input import templates
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from .locks import Locks
from .lookups import Lookups
from .throttle import fold

USABLE, ALL, DONE = -2, -1, 6
# An image's TYPE, and its DISK_TYPE.
CDROM, RBD = "1", "3"
_ADDS_DISKS = ("one.vm.allocate", "one.vm.attach", "one.template.instantiate", "one.vrouter.instantiate")
_NAMES_DISK = ("one.vm.diskresize", "one.vm.disksaveas", "one.vm.disksnapshotcreate")
_ADDS_IMAGES = ("one.image.allocate", "one.image.clone", "one.image.restore", "one.template.clone")
_MOVES = {"one.vm.chown": "vm", "one.image.chown": "image"}


async def check(call: Call, template: Element, lookups: Lookups, locks: Locks, held: AsyncExitStack) -> int | None:
    """Raise Refusal if a call needs the space of snapshots. Return the MiB that they leave it, if they limit it."""
    adds_disks = call.method in _ADDS_DISKS and _select(template)
    if not adds_disks and call.method not in (*_NAMES_DISK, *_ADDS_IMAGES, *_MOVES):
        return None
    caller = await lookups.read_account()
    owners = {"user": caller.number, "group": caller.group}
    brought: Counter[str] = Counter()
    if call.method in ("one.vm.attach", "one.vm.diskresize", "one.vm.disksnapshotcreate"):
        vm = await _read_named("vm", call, lookups)
        owners = {"user": _read_number(vm, "UID"), "group": _read_number(vm, "GID")}
    elif call.method in _MOVES:
        # Users move objects only between their own groups. Any other change is an administrator's decision.
        if (group := call.number(3) or 0) not in caller.groups:
            return None
        moved = await _read_named(_MOVES[call.method], call, lookups)
        owners = {} if group == _read_number(moved, "GID") else {"group": group}
        brought = snapshot_quota.count_usage([moved])
    # oneadmin and its group have no quotas.
    owners = {kind: number for kind, number in owners.items() if number}
    if not owners or not (len(vms := await _read_vms_with_snapshots(owners, lookups)) or +brought):
        return None
    left = []
    for kind, number in owners.items():
        account = await lookups.read_as_oneadmin(f"one.{kind}.info", number)
        usage = snapshot_quota.count_usage(snapshot_quota.list_owned(account, vms))
        if not (limited := snapshot_quota.find_room(account, usage + brought)):
            continue
        demand = brought + await _measure(call, template, lookups)
        await held.enter_async_context(locks.write(("quota", kind, number)))
        account = await lookups.read_as_oneadmin(f"one.{kind}.info", number)
        for key, room in snapshot_quota.find_room(account, limited.keys() & demand.keys()).items():
            if (lacking := usage[key] + demand[key] - room) > 0:
                raise Refusal(snapshot_quota.describe_lack(account, key, lacking), AUTHORIZATION)
            left.append(room - usage[key])
    return min(left, default=None)


async def _read_vms_with_snapshots(owners: dict[str, int], lookups: Lookups) -> Element:
    owned = " OR ".join(f"{kind[0]}id = {number}" for kind, number in owners.items())
    condition = f"state <> {DONE} AND ({owned}) AND INSTR(body, '<SNAPSHOT_ID>') > 0"
    if numbers := await lookups.query(f"SELECT oid AS N FROM vm_pool WHERE {condition}"):
        extended = True
        return await lookups.read_as_oneadmin("one.vmpool.infoset", ",".join(map(str, numbers)), extended)
    return Element("")


async def _measure(call: Call, template: Element, lookups: Lookups) -> Counter[str]:
    """Return the MiB that a call adds to each quota. An image of unknown size counts as 1."""
    if call.method in _NAMES_DISK:
        disks = (await _read_named("vm", call, lookups)).iterfind("TEMPLATE/DISK")
        disk = next((one for one in disks if _read_number(one, "DISK_ID") == call.number(2)), Element(""))
        size = _read_number(disk, "SIZE")
        if call.method == "one.vm.diskresize":
            size = _parse_number(call.string(3)) - size
        return Counter({_find_quota(disk, call.method == "one.vm.disksaveas"): size})
    if call.method == "one.vm.chown":
        owned = snapshot_quota.list_writable(await _read_named("vm", call, lookups)).values()
        copies = (one for one in owned if one.findtext("PERSISTENT") != "YES")
        return sum((Counter({_find_quota(one): _read_number(one, "SIZE")}) for one in copies), Counter())
    if call.method in ("one.image.clone", "one.image.chown"):
        image, target = await _read_named("image", call, lookups), None if call.method in _MOVES else call.number(3)
        key = image.findtext("DATASTORE_ID", "") if target is None or target < 0 else str(target)
        return Counter({key: _read_number(image, "SIZE")})
    if call.method in ("one.image.allocate", "one.image.restore"):
        if (app := templates.read_number(template, "FROM_APP")) is not None:
            template = (await lookups.read_object("marketapp", app)).document
        return Counter({str(call.number(2)): max(_read_number(template, "SIZE"), 1)})
    if call.method == "one.template.clone":
        source = (await _read_named("template", call, lookups)).iterfind("TEMPLATE/DISK")
        disks_with_images = [disk for disk in source if call.is_true(3) and not snapshot_quota.is_volatile(disk)]
        return await _measure_disks(disks_with_images, lookups, copies_images=True)
    count = max(call.number(2) or 0, 1) if call.method == "one.vrouter.instantiate" else 1
    demand = await _measure_disks(
        _select(template), lookups, call.method == "one.template.instantiate" and call.is_true(5)
    )
    return Counter({key: size * count for key, size in demand.items()})


async def _measure_disks(disks: list[Element], lookups: Lookups, copies_images: bool) -> Counter[str]:
    """A VM copies neither a persistent image nor a CD. Of images with the same name, the largest counts."""
    demand: Counter[str] = Counter()
    images = await lookups.read("one.imagepool.info", USABLE, ALL, ALL) if disks else Element("")
    for disk in disks:
        size = max(_read_number(disk, "SIZE"), 0)
        candidates = Counter({VOLATILE: size * snapshot_quota.is_volatile(disk)})
        for image in (one for one in images if _is_named(one, disk)):
            if copies_images or (image.findtext("PERSISTENT") != "1" and image.findtext("TYPE") != CDROM):
                stays = copies_images or image.findtext("DISK_TYPE") == RBD
                key = image.findtext("DATASTORE_ID", "") if stays else VOLATILE
                candidates[key] = max(candidates[key], size, _read_number(image, "SIZE"))
        demand += candidates
    return demand


def _find_quota(disk: Element, becomes_image: bool = False) -> str:
    is_image = becomes_image or "RBD" in map(disk.findtext, ("TYPE", "DISK_TYPE"))
    return disk.findtext("DATASTORE_ID", "") if is_image and not snapshot_quota.is_volatile(disk) else VOLATILE


def _is_named(image: Element, disk: Element) -> bool:
    if (number := templates.read_number(disk, "IMAGE_ID")) is not None:
        return number == _read_number(image, "ID")
    return (name := disk.findtext("IMAGE")) is not None and fold(name) == fold(image.findtext("NAME", ""))


async def _read_named(kind: str, call: Call, lookups: Lookups) -> Element:
    return (await lookups.read_object(kind, call.number(1) or 0)).document


def _select(template: Element) -> list[Element]:
    return list(templates.select(template, "DISK"))


def _read_number(parent: Element, name: str) -> int:
    return templates.read_number(parent, name) or 0


def _parse_number(text: str) -> int:
    found = re.match(r"\s*\+?0*([0-9]{1,19})", text)
    return int(found[1]) if found else 0
