# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Admit new disks and images only if they fit into the quotas beside the snapshots, which oned does not count."""

from __future__ import annotations

import re
from collections import Counter
from contextlib import AsyncExitStack
from xml.etree.ElementTree import Element

from ...module_utils._api.client import ALL_OWNERS
from ..lib.disks import snapshot_quota
from ..lib.disks.snapshot_quota import VOLATILE
from ..lib.user_input import templates
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from .locks import Locks
from .lookups import Lookups
from .throttle import fold

ALL = -1
# An image's TYPE, and its DISK_TYPE.
CDROM, RBD = "1", "3"
_ADDS_DISKS = ("one.vm.allocate", "one.vm.attach", "one.template.instantiate", "one.vrouter.instantiate")
_NAMES_DISK = ("one.vm.diskresize", "one.vm.disksaveas", "one.vm.disksnapshotcreate")
_ADDS_IMAGES = ("one.image.allocate", "one.image.clone", "one.image.restore", "one.template.clone")
_MOVES = ("one.vm.chown", "one.image.chown", "one.vrouter.chown")
# The attribute that names an object's user or group.
_OWNER = {"user": "UID", "group": "GID"}


async def check(call: Call, template: Element, lookups: Lookups, locks: Locks, held: AsyncExitStack) -> int | None:
    """Raise Refusal if a call needs the space of snapshots. Return the MiB that they leave it, if they limit it."""
    adds_disks = call.method in _ADDS_DISKS and _select(template)
    if not adds_disks and call.method not in (*_NAMES_DISK, *_ADDS_IMAGES, *_MOVES):
        return None
    owners = await _find_owners(call, template, lookups)
    # oneadmin and its group have no quotas.
    accounts = {kind: await lookups.read_as_oneadmin(f"one.{kind}.info", one) for kind, one in owners.items() if one}
    owners = {kind: owners[kind] for kind, account in accounts.items() if _has_limit(account)}
    if not owners:
        return None
    moved, vms = await _read_moved(call, lookups), await _read_vms_with_snapshots(owners, lookups)
    if not len(vms) and not +snapshot_quota.count_usage(moved):
        return None
    added = Counter[str]() if call.method in _MOVES else await _measure(call, template, lookups)
    left = []
    for kind, number in owners.items():
        arriving = [one for one in moved if _read_number(one, _OWNER[kind]) != number]
        usage = snapshot_quota.count_usage(snapshot_quota.list_owned(accounts[kind], vms))
        brought = snapshot_quota.count_usage(arriving)
        demand = sum(map(_measure_stored, arriving), added + brought)
        if not (limited := snapshot_quota.find_room(accounts[kind], (usage + brought).keys() & demand.keys())):
            continue
        await held.enter_async_context(locks.write(("quota", kind, number)))
        account = await lookups.read_as_oneadmin(f"one.{kind}.info", number)
        for key, room in snapshot_quota.find_room(account, limited).items():
            if (lacking := usage[key] + demand[key] - room) > 0:
                raise Refusal(snapshot_quota.describe_lack(account, key, lacking), AUTHORIZATION)
            left.append(room - usage[key])
    return min(left, default=None)


async def _find_owners(call: Call, template: Element, lookups: Lookups) -> dict[str, int]:
    """Return the user and the group whose quotas oned charges."""
    caller = await lookups.read_account()
    if call.method in ("one.vm.attach", "one.vm.diskresize", "one.vm.disksnapshotcreate"):
        vm = await _read_named("vm", call, lookups)
        return {kind: _read_number(vm, name) for kind, name in _OWNER.items()}
    if call.method in _MOVES:
        # An administrator must be able to hand over whatever a user has left.
        named = {} if caller.is_administrator else {"user": call.number(2), "group": call.number(3)}
        return await _keep_readable(named, lookups)
    owners = {"user": caller.number, "group": caller.group}
    if call.method == "one.image.restore":
        # The driver allocates the images in a session of its own, which has the primary group.
        owners["group"] = _read_number((await lookups.read_object("user", caller.number)).document, "GID")
    elif call.method in _ADDS_DISKS and not _copies_images(call):
        named = {kind: templates.read_number(template, f"AS_{name}") for kind, name in _OWNER.items()}
        owners |= await _keep_readable(named, lookups)
    return owners


async def _keep_readable(named: dict[str, int | None], lookups: Lookups) -> dict[str, int]:
    """oned refuses an account to which the caller has no rights, and a refusal here would reveal its quota."""
    caller, kept = await lookups.read_account(), {}
    for kind, number in named.items():
        if number is None or number <= 0:
            continue
        is_own = number == caller.number if kind == "user" else number in caller.groups
        if is_own or (await lookups.read_object(kind, number)).is_readable:
            kept[kind] = number
    return kept


def _copies_images(call: Call) -> bool:
    return call.method == "one.template.instantiate" and call.is_true(5)


def _has_limit(account: Element) -> bool:
    datastores = (one.text or "" for one in account.iterfind(".//DATASTORE_QUOTA/DATASTORE/ID"))
    return bool(snapshot_quota.find_room(account, [VOLATILE, *datastores]))


async def _read_moved(call: Call, lookups: Lookups) -> list[Element]:
    """Return the VMs or the image that get another owner. A virtual router takes its VMs along."""
    if call.method not in _MOVES:
        return []
    named = await _read_named(call.method.split(".")[1], call, lookups)
    if call.method != "one.vrouter.chown":
        return [named]
    return [(await lookups.read_object("vm", int(vm.text or ""))).document for vm in named.iterfind("VMS/ID")]


async def _read_vms_with_snapshots(owners: dict[str, int], lookups: Lookups) -> Element:
    if numbers := await lookups.query(snapshot_quota.write_query(owners)):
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
        return Counter({snapshot_quota.find_quota(disk, call.method == "one.vm.disksaveas"): size})
    if call.method == "one.image.restore":
        return Counter({str(call.number(2)): max(await _measure_backup(call, template, lookups), 1)})
    if call.method == "one.image.clone":
        image, target = await _read_named("image", call, lookups), call.number(3)
        key = image.findtext("DATASTORE_ID", "") if target is None or target < 0 else str(target)
        return Counter({key: _read_number(image, "SIZE")})
    if call.method == "one.image.allocate":
        if (app := templates.read_number(template, "FROM_APP")) is not None:
            template = (await lookups.read_object("marketapp", app)).document
        return Counter({str(call.number(2)): max(_read_number(template, "SIZE"), 1)})
    if call.method == "one.template.clone":
        source = (await _read_named("template", call, lookups)).iterfind("TEMPLATE/DISK")
        disks_with_images = [disk for disk in source if call.is_true(3) and not snapshot_quota.is_volatile(disk)]
        return await _measure_disks(disks_with_images, lookups, copies_images=True)
    count = max(call.number(2) or 0, 1) if call.method == "one.vrouter.instantiate" else 1
    demand = await _measure_disks(_select(template), lookups, _copies_images(call))
    return Counter({key: size * count for key, size in demand.items()})


def _measure_stored(stored: Element) -> Counter[str]:
    """Return the MiB that oned charges for an image or a VM, with its disk snapshots."""
    if stored.tag == "IMAGE":
        size = sum(_read_number(one, "SIZE") for one in (stored, *stored.iterfind("SNAPSHOTS/SNAPSHOT")))
        return Counter({stored.findtext("DATASTORE_ID", ""): size})
    demand: Counter[str] = Counter()
    for disk in snapshot_quota.list_writable(stored).values():
        if disk.findtext("PERSISTENT") != "YES":
            size = _read_number(disk, "SIZE") + _read_number(disk, "DISK_SNAPSHOT_TOTAL_SIZE")
            demand[snapshot_quota.find_quota(disk)] += size
    return demand


async def _measure_backup(call: Call, options: Element, lookups: Lookups) -> int:
    """Return the MiB of the images that a restore creates.

    A backup's SIZE is that of its compressed data, and its VM may have changed since. But the history record that
    oned closes when a backup starts has a copy of the VM (7.4.1, DispatchManager::backup).
    """
    backup, is_readable = await lookups.read_object("image", call.number(1) or 0)
    disks = [int(one.text or "") for one in backup.iterfind("BACKUP_DISK_IDS/ID")]
    if (chosen := templates.read_number(options, "DISK_ID")) in disks:
        disks = [chosen]
    if not is_readable or not disks:
        return 0
    dates = {_read_number(one, "ID"): _read_number(one, "DATE") for one in backup.iterfind("BACKUP_INCREMENTS/*")}
    ended = max(dates.values(), default=_read_number(backup, "REGTIME"))
    if (increment := templates.read_number(options, "INCREMENT_ID")) in dates:
        ended = dates[increment]
    sizes = f"/HISTORY/VM/TEMPLATE/DISK[{' or '.join(f'DISK_ID={disk}' for disk in disks)}]/SIZE"
    total = f"CAST(IFNULL(ExtractValue(body, 'sum({sizes})'), 0) AS UNSIGNED)"
    record = f"vid = {int(backup.findtext('VMS/ID') or -1)} AND etime > 0 AND etime < {ended}"
    return sum(await lookups.query(f"SELECT {total} AS N FROM history WHERE {record} ORDER BY seq DESC LIMIT 1"))


async def _measure_disks(disks: list[Element], lookups: Lookups, copies_images: bool) -> Counter[str]:
    """A VM copies neither a persistent image nor a CD. Of images with the same name, the largest counts."""
    demand: Counter[str] = Counter()
    names_images = any(key.tag in ("IMAGE", "IMAGE_ID") for disk in disks for key in disk)
    images = await lookups.read("one.imagepool.info", ALL_OWNERS, ALL, ALL) if names_images else Element("")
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
