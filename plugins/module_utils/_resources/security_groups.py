# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read declared security groups, and resolve the names by which networks and NICs refer to them. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from ipaddress import ip_address, ip_network
from typing import Any

from .._inventory.errors import InvalidValueError
from .attributes import Attributes, Value, Vector, get_vectors
from .reader import combine_errors, declared

RULE, SECURITY_GROUPS = "RULE", "SECURITY_GROUPS"
# Other vectors, such as CONTEXT, are free-form.
_VECTORS = ("AR", "NIC", "NIC_ALIAS", "NIC_DEFAULT", "PCI")
_CHOICES = {"PROTOCOL": ("TCP", "UDP", "ICMP", "ICMPV6", "IPSEC", "ALL"), "RULE_TYPE": ("INBOUND", "OUTBOUND")}
# The keys that only some protocols take.
_PROTOCOLS = {"RANGE": ("TCP", "UDP"), "ICMP_TYPE": ("ICMP",), "ICMPV6_TYPE": ("ICMPV6",)}
_NUMBERS = ("SIZE", "NETWORK_ID", "ICMP_TYPE", "ICMPV6_TYPE")
_KEYS = (*_CHOICES, "RANGE", "IP", *_NUMBERS)
# The limit of iptables' multiport match, in which a range counts twice.
_MAX_PORTS = 15
_LAST_PORT = 65535
_LAST_ICMP_TYPE = 255
_MAX_SIZE = 2**32 - 1


def declared_security_groups(value: Any) -> dict[str, Attributes]:
    """Return each group's attributes with its rules as oned takes them, or raise one error for all."""
    groups, errors = declared(value), []
    for name, group in groups.items():
        if name.isdecimal() or "," in name:
            errors.append(InvalidValueError(f"{name} looks like an ID or a list", "choose another name"))
        if "RULES" in group:
            errors.append(InvalidValueError(f"{name} has RULES, which oned ignores", "write RULE"))
        rules: list[Value] = []
        for number, rule in enumerate(group.get(RULE, ()), 1):
            try:
                rules += _read_rule(rule)
            except InvalidValueError as error:
                errors.append(InvalidValueError(f"rule {number} of {name} {error.problem}", error.fix))
        if rules:
            # oned drops duplicates.
            group[RULE] = [rule for index, rule in enumerate(rules) if rule not in rules[:index]]
    if errors:
        raise combine_errors(errors)
    return groups


def _read_rule(given: Value) -> list[Vector]:
    if isinstance(given, str):
        raise InvalidValueError("is not a mapping", "write {PROTOCOL: TCP, RULE_TYPE: inbound, RANGE: 22}")
    # oned ignores an unknown key, which would leave the rule wider than intended.
    if unknown := [key for key in given if key not in _KEYS]:
        raise InvalidValueError(f"has the unknown key {unknown[0]}", f"choose from {', '.join(_KEYS)}")
    rule = {key: text.strip().upper() if key in _CHOICES else text.strip() for key, text in given.items()}
    for key, choices in _CHOICES.items():
        if rule.get(key) not in choices:
            raise InvalidValueError(f"has no valid {key}", f"choose one of {', '.join(choices)}")
    for key, protocols in _PROTOCOLS.items():
        if key in rule and rule["PROTOCOL"] not in protocols:
            raise InvalidValueError(
                f"has {key}, which needs {' or '.join(protocols)}", f"remove {key}, or correct PROTOCOL"
            )
    for key in ("ICMP_TYPE", "ICMPV6_TYPE"):
        if key in rule and not (rule[key].isdecimal() and int(rule[key]) <= _LAST_ICMP_TYPE):
            fix = f"write a number from 0 to {_LAST_ICMP_TYPE}, or remove {key} to admit all types"
            raise InvalidValueError(f"has the {key} {rule[key]!r}", fix)
    for key in _NUMBERS:
        if not re.fullmatch("[0-9]+", rule.get(key, "0")):
            raise InvalidValueError(f"has the {key} {rule[key]!r}", "write a number")
    if "RANGE" in rule:
        rule["RANGE"] = _read_ports(rule["RANGE"])
    return [{**rule, **block} for block in _read_addresses(rule)] if "IP" in rule or "SIZE" in rule else [rule]


def _read_ports(text: str) -> str:
    items = [item.split(":") for item in re.findall(r"[^\s,]+", re.sub(r"\s*[-:]\s*", ":", text))]
    valid = all(re.fullmatch("[0-9]{1,5}(:[0-9]{1,5})?", ":".join(item)) for item in items)
    if not items or not valid or not all(int(item[0]) <= int(item[-1]) <= _LAST_PORT for item in items):
        raise InvalidValueError(f"has the RANGE {text!r}", "write ports such as [22, 8000-8080]")
    if sum(map(len, items)) > _MAX_PORTS:
        raise InvalidValueError(f"has more than {_MAX_PORTS} ports, where a range counts twice", "split the rule")
    return ",".join(":".join(str(int(port)) for port in item) for item in items)


def _read_addresses(rule: Vector) -> list[Vector]:
    text, fix = rule.get("IP", ""), "write a network such as 192.0.2.0/24, or its first address and a SIZE"
    try:
        network = ip_network(text)
        first = ip_address(text) if "SIZE" in rule else network.network_address
    except ValueError:
        raise InvalidValueError(f"has the IP {text!r}", fix) from None
    size = int(rule.get("SIZE", network.num_addresses))
    if first.is_unspecified and (size == 0 or ("SIZE" not in rule and "/" not in text)):
        fix = "write IP: 0.0.0.0/0 without SIZE for all IPv4 addresses, or remove both to include IPv6"
        raise InvalidValueError(f"has the IP {text}, which matches no client", fix)
    if str(network) == "0.0.0.0/0":
        # Neither SIZE nor an ipset holds all IPv4 addresses, and a rule without IP would admit IPv6 too.
        return [{"IP": str(half.network_address), "SIZE": str(half.num_addresses)} for half in network.subnets()]
    if not 0 < size <= _MAX_SIZE:
        fix = "write a SIZE in that range or an IPv6 prefix of /97 or longer, or remove IP and SIZE to admit everyone"
        raise InvalidValueError(f"covers {size} addresses, but oned takes 1 to {_MAX_SIZE}", fix)
    return [{"IP": str(first), "SIZE": str(size)}]


def has_rules(stored: Iterable[Value], wanted: Iterable[Value]) -> bool:
    """Compare rules in any order. Unlike in other vectors, an additional key makes a difference."""
    found, expected = list(stored), list(wanted)
    return all(rule in expected for rule in found) and all(rule in found for rule in expected)


def list_group_names(resource: Attributes) -> list[str]:
    """Return the security groups that a resource, its address ranges or its NICs name other than by ID."""
    texts = [text for text in resource.get(SECURITY_GROUPS, ()) if isinstance(text, str)]
    texts += [one.get(SECURITY_GROUPS, "") for name in _VECTORS for one in get_vectors(resource, name)]
    return list(dict.fromkeys(name for text in texts for name in text.split(",") if name and not name.isdecimal()))


def resolve_group_names(resource: Attributes, ids: Mapping[str, int]) -> Attributes:
    """Replace the known names of security groups by their IDs."""

    def resolve(key: str, text: str) -> str:
        return ",".join(str(ids.get(name, name)) for name in text.split(",")) if key == SECURITY_GROUPS else text

    return {
        name: [
            resolve(name, one) if isinstance(one, str) else {key: resolve(key, text) for key, text in one.items()}
            for one in values
        ]
        if name in (SECURITY_GROUPS, *_VECTORS)
        else values
        for name, values in resource.items()
    }
