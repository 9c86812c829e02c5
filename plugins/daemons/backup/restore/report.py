# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the operator what a restore of the control plane changes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from xml.etree.ElementTree import Element

from ..database import Database, serialize
from .vm_records import Outcome, Source

KINDS = {
    "user_pool": "Users",
    "group_pool": "Groups",
    "network_pool": "Networks",
    "image_pool": "Images",
    "template_pool": "Templates",
    "datastore_pool": "Datastores",
    "cluster_pool": "Clusters",
    "secgroup_pool": "Security groups",
    "vmgroup_pool": "VM groups",
    "vdc_pool": "VDCs",
    "document_pool": "Service templates",
}
# What people change in an object. The rest is usage, which OpenNebula counts.
SETTINGS = ("NAME", "UID", "GID", "PERMISSIONS", "GROUPS", "TEMPLATE")
SHOWN = 20
WITHOUT_CURRENT = "All later changes to it are lost, also those of passwords. All login tokens are revoked."


def _line(title: str, names: Sequence[str]) -> list[str]:
    more = f" and {len(names) - SHOWN} more" if len(names) > SHOWN else ""
    return [f"{title}: {', '.join(names[:SHOWN])}{more}."] if names else []


def _name_all(documents: Mapping[int, Element], ids: Iterable[int]) -> list[str]:
    return [f"{documents[oid].findtext('NAME')} ({oid})" for oid in sorted(ids)]


def _read_settings(document: Element) -> list[str]:
    return [serialize(child) for child in document if child.tag in SETTINGS]


def _read_disabled(database: Database) -> dict[int, Element]:
    return {oid: user for oid, user in database.documents("user_pool").items() if user.findtext("ENABLED") == "0"}


def compare(restored: Database, current: Database) -> Iterator[str]:
    """List the objects that a restore removes, reverts and brings back."""
    for table in sorted(KINDS.keys() & restored.tables() & current.tables(), key=list(KINDS).index):
        old, new = restored.documents(table), current.documents(table)
        changed = (oid for oid in old.keys() & new.keys() if _read_settings(old[oid]) != _read_settings(new[oid]))
        yield from _line(f"{KINDS[table]} that are lost", _name_all(new, new.keys() - old.keys()))
        yield from _line(f"{KINDS[table]} that lose changes", _name_all(new, changed))
        yield from _line(f"{KINDS[table]} that return", _name_all(old, old.keys() - new.keys()))
    users, off = _read_disabled(restored), _read_disabled(current)
    yield from _line("Users that are disabled until you run `oneuser enable`", _name_all(users, users.keys() - off))
    rules = restored.query(f"SELECT oid FROM {{db}}.acl WHERE oid NOT IN (SELECT oid FROM `{current.name}`.acl)")
    yield from _line("ACL rules that return", [str(rule["oid"]) for rule in rules])


def describe_vms(outcomes: Sequence[Outcome], whole: bool) -> Iterator[str]:
    """List what becomes of the VMs."""

    def name(outcome: Outcome) -> str:
        title = "VM" if outcome.record is None else outcome.record.findtext("NAME")
        return f"{title} ({outcome.vm}){f' on {outcome.node}' if outcome.node else ''}"

    for source in Source:
        kept = [name(one) for one in outcomes if one.source is source and not one.gone]
        yield from _line(f"VMs that are kept, with the record from {source.value}", kept)
    lost = [name(one) for one in outcomes if one.gone and not one.node]
    fate = "restored from their backups" if whole else "recorded as terminated"
    yield from _line(f"VMs whose disks are gone, which are {fate}", lost)
    unmanaged = [name(one) for one in outcomes if one.gone and one.node]
    yield from _line("VMs that keep running without a record, whose addresses you must put on hold", unmanaged)
