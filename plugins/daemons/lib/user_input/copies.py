# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bound what oned copies from images, networks and security groups into VMs. No I/O.

oned makes these copies for each device, and renews some without any request for the VM. So their sources stay small,
and a VM's size includes room for them (7.4.0, VirtualNetwork::nic_attribute, Image::disk_attribute, SecurityGroupPool).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from xml.etree.ElementTree import Element

from . import templates
from .calls import Refusal
from .schema import Schema

KIB = 1024
MAX_OBJECT_BYTES = 512 * KIB
# A VM may be this much larger than its template, so that a template near or above the limit stays usable.
INSTANCE_BYTES = 32 * KIB
# All that one device takes from its image or network, and any other value that a variable can take from there.
MAX_COPIED_BYTES, MAX_VALUE_BYTES = 2 * KIB, 16 * KIB
DEVICES = ("DISK", "NIC", "NIC_ALIAS", "PCI")
SOURCES = {"image": "IMAGE", "vn": "VNET", "vntemplate": "VNET"}
# oned adds the group's name and ID to each copy of a rule, and the addresses of a range.
RULE_BYTES = 300
_ADDRESSED = ("NIC", "NIC_ALIAS", "NIC_DEFAULT", "PCI", "AR")
# The attributes that oned copies whatever oned.conf says.
_COPIED = re.compile(
    r"TARGET|DRIVER|DEV_PREFIX|FORMAT|FS|SOURCE|VN_MAD|BRIDGE(_TYPE)?|PHYDEV|(OUTER_)?VLAN_ID|SECURITY_GROUPS"
    r"|NETWORK_(MASK|ADDRESS)|GATEWAY6?|DNS|SEARCH_DOMAIN|GUEST_MTU|(IP6_)?(METRIC|METHOD)|ROUTES|PREFIX_LENGTH"
)


def is_copied(source: str, name: str, schema: Schema) -> bool:
    """Return whether a device gets this attribute from its IMAGE or VNET."""
    return name in schema.inherited.get(source, ()) or _COPIED.fullmatch(name) is not None


def find_faults(kind: str, template: Element, schema: Schema) -> Iterator[tuple[str, list[Element]]]:
    """Yield what is wrong with a user's template, each with the attributes concerned.

    oned expands variables in a NIC's values at each boot, and splits the result at a separator that contains ^.
    """
    for attribute in template:
        if attribute.tag in _ADDRESSED and len(attribute):
            yield from _find_device_faults([attribute], len(_join([attribute]).encode()))
        elif (attribute.tag == "NAME" or kind in SOURCES) and "^" in _join([attribute]):
            yield f"{attribute.tag[:140]} cannot contain ^.", [attribute]
    if source := SOURCES.get(kind):
        copied = [attribute for attribute in template if is_copied(source, attribute.tag, schema)]
        yield from _find_device_faults(copied, sum(map(templates.measure, copied)))
        for attribute in template:
            if len(_join([attribute]).encode()) > MAX_VALUE_BYTES:
                yield f"{attribute.tag[:140]} is longer than {MAX_VALUE_BYTES // KIB} KiB.", [attribute]


def _find_device_faults(attributes: list[Element], size: int) -> Iterator[tuple[str, list[Element]]]:
    if size > MAX_COPIED_BYTES:
        subject = ", ".join(sorted({attribute.tag for attribute in attributes}))[:140]
        yield f"{subject} may have at most {MAX_COPIED_BYTES // KIB} KiB, because VMs get copies.", attributes
    for attribute in attributes:
        if re.search(r"[$^]", _join([attribute])):
            yield f"{attribute.tag[:140]} cannot contain $ or ^.", [attribute]


def _join(attributes: Iterable[Element]) -> str:
    return "".join(text for attribute in attributes for text in attribute.itertext())


def find_new_fault(kind: str, template: Element, stored: Element, schema: Schema) -> Refusal | None:
    """Return the refusal of a fault, unless all attributes concerned are stored already."""
    known = set(map(_describe, stored))
    faults = find_faults(kind, template, schema)
    return next((Refusal(text) for text, found in faults if not known.issuperset(map(_describe, found))), None)


def _describe(attribute: Element) -> frozenset[tuple[str, str | None]]:
    return frozenset((element.tag, element.text) for element in attribute.iter())


def list_rule_networks(groups: Iterable[Element]) -> set[int]:
    """Return the networks that the rules of these security groups name."""
    networks = (_read_network(rule) for group in groups for rule in templates.select(group, "RULE"))
    return {network for network in networks if network is not None}


def _read_network(rule: Element) -> int | None:
    network = templates.read_number(rule, "NETWORK_ID")
    return network if network is not None and network >= 0 else None


def measure_groups(groups: Iterable[Element], ranges: Mapping[int, int]) -> int:
    """Return the bytes of security groups' templates, with each rule as often as a VM gets it: once for each range."""
    size = 0
    for group in groups:
        size += templates.measure(group)
        for rule in templates.select(group, "RULE"):
            count = 1 if (network := _read_network(rule)) is None else max(ranges[network], 1)
            size += count * RULE_BYTES + (count - 1) * templates.measure(rule)
    return size
