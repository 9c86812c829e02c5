# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the address ranges of a network, and plan changes that never remove an address or a lease."""

from __future__ import annotations

import ipaddress
import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from .._inventory.errors import InvalidValueError
from .._opennebula import import_mark
from .attributes import Attributes, Vector, get_vectors, satisfies

_PREFIXES = ("GLOBAL_PREFIX", "ULA_PREFIX")
_STATIC = ("IP6", "PREFIX_LENGTH")
# Required and optional keys by type. oned discards address keys that belong to another type.
_TYPES: dict[str, tuple[tuple[str, ...], tuple[str, ...]]] = {
    "IP4": (("IP", "SIZE"), ()),
    "ETHER": (("SIZE",), ()),
    "IP6": (("SIZE",), _PREFIXES),
    "IP4_6": (("IP", "SIZE"), _PREFIXES),
    "IP6_STATIC": (_STATIC, ()),
    "IP4_6_STATIC": (("IP", *_STATIC), ()),
}
_STARTS = ("IP", "IP6", "MAC")
# Ranges that override these keys differently are on separate segments, and may use the same addresses.
_SEGMENT = ("VLAN_ID", "OUTER_VLAN_ID", "BRIDGE")
_IMMUTABLE = (*_STARTS, "TYPE", "SHARED", "IPAM_MAD")
# Maintained by oned, like all keys that end in _END. They appear in ranges copied from onevnet show.
_COMPUTED = ("AR_ID", "ALLOCATED", "LEASES", "USED_LEASES", "NEXT_INDEX", "IP6_ULA", "IP6_GLOBAL")


@dataclass
class RangePlan:
    """Ranges to add, ranges to replace (before and after), and differences that are left to the operator."""

    add: list[Vector] = field(default_factory=list)
    update: list[tuple[Vector, Vector]] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def check_ranges(name: str, network: Attributes) -> Iterator[InvalidValueError]:
    """Yield the errors of declared ranges. oned finds them only after it has created the network."""
    ranges = get_vectors(network, "AR")
    if len(ranges) != len(network.get("AR", ())):
        yield InvalidValueError(f"AR of {name} is not a mapping", "write AR: {TYPE: IP4, IP: 192.0.2.100, SIZE: 50}")
    internal = [(number, item) for number, item in enumerate(ranges, 1) if not _uses_ipam(network, item)]
    for number, item in internal:
        if item.get("TYPE") not in _TYPES:
            yield InvalidValueError(
                f"address range {number} of {name} has no valid TYPE", f"choose one of {', '.join(_TYPES)}"
            )
            continue
        missing = " and ".join(key for key in _TYPES[item["TYPE"]][0] if key not in item)
        if missing:
            yield InvalidValueError(
                f"address range {number} of {name} is incomplete for TYPE {item['TYPE']}", f"set {missing}"
            )
    for (first, one), (second, other) in itertools.combinations(internal, 2):
        if _overlap(_settable(one), _settable(other)):
            yield InvalidValueError(
                f"address ranges {first} and {second} of {name} overlap", "change the first address or SIZE"
            )


def plan_ranges(network_id: int, network: Attributes, stored: Sequence[Vector]) -> RangePlan:
    """Compare the declared ranges of a network with the stored ones."""
    plan = RangePlan()
    for wanted, found in _pair(network, stored):
        if found is not None and _uses_ipam(network, wanted):
            continue
        changes = wanted if found is None else _select_changes(network_id, wanted, found, plan.warnings)
        target = {**_settable(found or {}), **changes}
        clash = next((other for other in stored if other is not found and _overlap(target, other)), None)
        if clash and (found is None or "SIZE" in changes):
            fix = f"correct the declaration, or remove that range: onevnet rmar {network_id} {clash['AR_ID']}"
            if import_mark.MARK in clash:
                fix = "it holds the MAC address of an imported VM, so correct the declaration"
            plan.warnings.append(
                f"the range that starts at {next(target[key] for key in _STARTS if key in target)} was not applied, "
                f"because it overlaps address range {clash['AR_ID']}; {fix}"
            )
        elif found is None:
            plan.add.append(wanted)
        elif changes:
            # one.vn.update_ar replaces the whole range, so undeclared keys are sent again.
            identity = {"AR_ID": found["AR_ID"]}
            plan.update.append(({**identity, **_settable(found)}, {**identity, **target}))
    return plan


def _select_changes(network_id: int, wanted: Vector, found: Vector, warnings: list[str]) -> Vector:
    changes = {}
    for key in _differing(wanted, found):
        difference = f"address range {found['AR_ID']} has {key} {found.get(key, 'unset')} instead of {wanted[key]}"
        ids = f"{network_id} {found['AR_ID']}"
        if key in _IMMUTABLE:
            warnings.append(f"{difference}, which oned cannot change; to have it recreated: onevnet rmar {ids}")
        elif key == "SIZE" and int(wanted[key]) < int(found[key]):
            warnings.append(f"{difference}, and addresses are never removed; to shrink it: onevnet updatear {ids}")
        else:
            changes[key] = wanted[key]
    return changes


def _pair(network: Attributes, stored: Sequence[Vector]) -> list[tuple[Vector, Vector | None]]:
    """Assign each stored range to at most one declared range: by first address, then by content, then by order."""

    def same_start(wanted: Vector, found: Vector) -> bool:
        start = next((key for key in _STARTS if key in wanted), None)
        return start is not None and start not in _differing(wanted, found)

    def same_place(wanted: Vector, found: Vector) -> bool:
        return same_start(wanted, found) and _same_segment(wanted, found)

    def same_content(wanted: Vector, found: Vector) -> bool:
        return not _differing(wanted, found)

    def same_type(wanted: Vector, found: Vector) -> bool:
        if _uses_ipam(network, wanted):
            return _uses_ipam(network, found)
        return not {"TYPE", *_STARTS, *_PREFIXES}.intersection(_differing(wanted, found))

    ranges = [_settable(item) for item in get_vectors(network, "AR")]
    most_specific_first = sorted(range(len(ranges)), key=lambda index: -len(ranges[index]))
    pairs: dict[int, Vector] = {}
    rules = (same_place, same_start, same_content, same_type)
    candidates = [item for item in stored if import_mark.MARK not in item]
    for matches, index, item in itertools.product(rules, most_specific_first, candidates):
        if index not in pairs and item not in pairs.values() and matches(ranges[index], item):
            pairs[index] = item
    return [(item, pairs.get(index)) for index, item in enumerate(ranges)]


def _uses_ipam(network: Attributes, item: Vector) -> bool:
    """Return whether an external IPAM driver chooses the addresses of the range."""
    return item.get("IPAM_MAD", network.get("IPAM_MAD", ["internal"])[0]) != "internal"


def _settable(item: Vector) -> Vector:
    ignored = set(_COMPUTED)
    if item.get("TYPE", "").upper() in _TYPES:
        ignored |= {"IP", *_STATIC, *_PREFIXES}.difference(*_TYPES[item["TYPE"].upper()])
    if item.get("SHARED") == "YES":
        ignored.add("MAC")
    return {key: value for key, value in item.items() if value and key not in ignored and not key.endswith("_END")}


def _differing(wanted: Vector, found: Vector) -> list[str]:
    def same(key: str) -> bool:
        stored = found.get(key, "")
        if key in (*_STARTS, *_PREFIXES):
            return _to_number(key, stored) == _to_number(key, wanted[key])
        return satisfies(key, stored.upper() if key == "TYPE" else stored, wanted[key])

    return [key for key in wanted if not same(key)]


def _to_number(key: str, address: str) -> int | None:
    try:
        return int(address.replace(":", ""), 16) if key == "MAC" else int(ipaddress.ip_address(address))
    except ValueError:
        return None


def _span(key: str, item: Vector) -> range:
    start, size, length = _to_number(key, item.get(key, "")), item.get("SIZE", ""), item.get("PREFIX_LENGTH", "")
    if start is None:
        return range(0)
    if not size and key == "IP6" and length.isdigit():
        # Without SIZE, a static IPv6 range extends to the end of its prefix, or of its /64.
        host_bits = max(0, min(64, 128 - int(length)))
        return range(start, ((start >> host_bits) + 1) << host_bits)
    return range(start, start + (int(size) if size.isdigit() else 1))


def _same_segment(one: Vector, other: Vector) -> bool:
    return all(one[key] == other[key] for key in _SEGMENT if one.get(key) and other.get(key))


def _overlap(one: Vector, other: Vector) -> bool:
    if not _same_segment(one, other):
        return False
    spans = ((_span(key, one), _span(key, other)) for key in _STARTS)
    return any(max(first.start, second.start) < min(first.stop, second.stop) for first, second in spans)
