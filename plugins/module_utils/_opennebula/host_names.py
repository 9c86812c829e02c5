# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize a node in oned's host pool, whether it is registered by name, address, FQDN or as localhost."""

from __future__ import annotations

import ipaddress
import socket
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from xml.etree import ElementTree

from .._api.model import root_of
from .._placement.requirements import Comparison, ExpressionError, parse_expression

# A host with another driver, such as lxc, may be registered beside the KVM host on purpose.
KVM_DRIVERS = ("kvm", "qemu")


@dataclass(frozen=True)
class Record:
    """A KVM host in oned's pool."""

    id: int
    name: str
    # What `uname -n` returned to its last probe.
    hostname: str = ""
    # The addresses to which its name resolves on a front-end.
    addresses: tuple[str, ...] = ()
    vms: tuple[int, ...] = ()

    @property
    def is_loopback(self) -> bool:
        """Whether the name means whichever front-end leads."""
        return bool(self.addresses) and all(ipaddress.ip_address(one).is_loopback for one in self.addresses)

    def __str__(self) -> str:
        return f"{self.name} (ID {self.id})"


@dataclass(frozen=True)
class Node:
    """A node of the inventory: the name that it is to have in oned, its addresses and its host names."""

    name: str
    addresses: tuple[str, ...] = ()
    hostnames: tuple[str, ...] = ()


@dataclass
class Plan:
    """By node name: the record that is the node, whatever its name, and why a node must not be registered."""

    records: dict[str, Record] = field(default_factory=dict)
    errors: dict[str, str] = field(default_factory=dict)


def parse_records(text: str) -> list[Record]:
    """Read the KVM hosts in the document of one.hostpool.info."""
    return [
        Record(
            int(item.findtext("ID", "")),
            item.findtext("NAME", ""),
            item.findtext("TEMPLATE/HOSTNAME", "").strip(),
            vms=tuple(int(vm.text or "") for vm in item.findall("VMS/ID")),
        )
        for item in root_of(text, "HOST_POOL").findall("HOST")
        if item.findtext("VM_MAD") in KVM_DRIVERS
    ]


def resolve_records(records: Iterable[Record], known: Collection[str]) -> list[Record]:
    """Add the addresses of the records whose names are not in `known`."""
    return [one if one.name in known else replace(one, addresses=_resolve(one.name)) for one in records]


def _resolve(name: str) -> tuple[str, ...]:
    try:
        return tuple(sorted({str(found[4][0]) for found in socket.getaddrinfo(name, None)}))
    except (OSError, UnicodeError):
        return ()


def is_node(record: Record, node: Node) -> bool:
    """Return whether a record is certainly the node. Host names may repeat, so they count only without an address."""
    if record.name == node.name:
        return True
    if record.addresses and not record.is_loopback:
        return not set(record.addresses).isdisjoint(node.addresses)
    return _reports_hostname(record, node)


def _reports_hostname(record: Record, node: Node) -> bool:
    return bool(record.hostname) and record.hostname.lower() in (name.lower() for name in (node.name, *node.hostnames))


def find_records(records: Iterable[Record], node: Node) -> list[Record]:
    """Return the records that are certainly the node."""
    return [record for record in records if is_node(record, node)]


def find_likely(records: Sequence[Record], node: Node, names: Collection[str]) -> list[Record]:
    """Return the records that seem to be the node. `names` are those of all nodes."""
    reported = tuple(record.hostname for record in records if record.name == node.name)
    node = replace(node, hostnames=(*node.hostnames, *reported))
    return [one for one in _exclude_others(records, node, names) if is_node(one, node) or _reports_hostname(one, node)]


def find_duplicates(records: Sequence[Record], node: Node, names: Collection[str]) -> list[Record]:
    """Return all records of a node that seems to have several."""
    found = find_likely(records, node, names)
    return found if len(found) > 1 else []


def resolve_duplicates(records: Sequence[Record], name: str) -> list[Record]:
    """Return all records of a node that has several, without the inventory: they share a host name and an address."""
    reported = tuple(record.hostname for record in records if record.name == name and record.hostname)
    suspects = [record for record in records if record.hostname in reported]
    if len(suspects) < 2:
        return []
    found = find_records(resolve_records(suspects, [name]), Node(name, _resolve(name), reported))
    return found if len(found) > 1 else []


def _exclude_others(records: Iterable[Record], node: Node, names: Collection[str]) -> list[Record]:
    return [record for record in records if record.name == node.name or record.name not in names]


def advise_deletion(duplicates: Sequence[Record]) -> str:
    """Return the fix for a node with several records. The oldest of those with the most VMs stays."""
    kept = max(duplicates, key=lambda record: (len(record.vms), -record.id))
    extra = [record for record in duplicates if record is not kept]
    vms = ", ".join(str(vm) for record in extra for vm in record.vms)
    move = f"Move the VMs {vms} to another node. "
    commands = "; ".join(f"onehost delete {record.id}" for record in extra)
    return f"{move if vms else ''}On a front-end: {commands}. Then run nebula.ha.site."


def plan_names(records: Sequence[Record], nodes: Sequence[Node], names: Collection[str]) -> Plan:
    """Find the record of each node. A node without a record or an error is new. `names` are those of all nodes."""
    plan = Plan()
    found = {node.name: find_records(_exclude_others(records, node, names), node) for node in nodes}
    claims = [record for own in found.values() for record in own]
    unclaimed = [record for record in records if record not in claims and record.name not in names]
    for node in nodes:
        own = found[node.name]
        named = [record for record in own if record.name == node.name]
        if named or (len(own) == 1 and claims.count(own[0]) == 1):
            plan.records[node.name] = (named or own)[0]
        elif len(own) > 1:
            listed = " and ".join(map(str, own))
            plan.errors[node.name] = f"{node.name} is registered as {listed}. {advise_deletion(own)}"
        elif doubtful := own or [one for one in unclaimed if one.is_loopback or _reports_hostname(one, node)]:
            plan.errors[node.name] = (
                f"{node.name} may already be registered as {doubtful[0]}. On a front-end, give that host its inventory "
                f"name (onehost rename {doubtful[0].id} NAME), or delete it if it is unused. Then run this again."
            )
    return plan


def depends_on_name(requirements: str, old: str, new: str) -> bool:
    """Return whether SCHED_REQUIREMENTS have a condition on NAME whose result the rename would change."""
    try:
        steps = parse_expression(requirements).steps
    except ExpressionError:
        return old in requirements
    conditions = (one for one in steps if isinstance(one, Comparison) and one.name.rpartition("/")[2] == "NAME")
    return any(one.holds([old]) != one.holds([new]) for one in conditions)


def parse_requirements(vms: ElementTree.Element, templates: ElementTree.Element) -> dict[str, str]:
    """Return the SCHED_REQUIREMENTS in the pools of VMs and templates, by a label such as "VM 3"."""
    return {
        f"{kind} {item.findtext('ID')}": item.findtext(f"{section}/SCHED_REQUIREMENTS", "")
        for kind, pool, section in (("VM", vms, "USER_TEMPLATE"), ("template", templates, "TEMPLATE"))
        for item in pool
    }


def check_requirements(record: Record, name: str, requirements: Mapping[str, str]) -> str:
    """Return why the record cannot get the name without changing where VMs may run, or an empty string."""
    users = [label for label, text in requirements.items() if depends_on_name(text, record.name, name)]
    if not users:
        return ""
    return (
        f"The host {record} cannot be renamed to {name}, because the SCHED_REQUIREMENTS of {', '.join(users)} depend "
        f"on its NAME. Select it with ID = {record.id} there (onevm update, onetemplate update), then run this again."
    )
