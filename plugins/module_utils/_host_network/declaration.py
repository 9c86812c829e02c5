# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and validate one_bridge and one_interfaces, without knowledge of the host."""

from __future__ import annotations

import difflib
import ipaddress
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from functools import partial
from typing import Any

from .._inventory.errors import InvalidValueError
from .._inventory.redaction import describe
from .._inventory.variables import empty, interface_name, number, texts, word
from . import bonds
from .links import BOND, BRIDGE, VLAN

MANAGEMENT = "management"
NETWORKS = (MANAGEMENT, "storage", "migration")
MAX_VLAN_ID = 4094
# IPv6 needs 1280 bytes.
MIN_MTU, MAX_MTU = 1280, 65535
# The keys that only some types have.
_OWN_KEYS: Mapping[str, tuple[str, ...]] = {
    "ports": (BOND, BRIDGE),
    **dict.fromkeys(("mode", *bonds.OPTIONS), (BOND,)),
    **dict.fromkeys(("parent", "id"), (VLAN,)),
}
_OTHER_BOND_OPTIONS = (
    ", or set other bond options in the bond's stanza in /etc/network/interfaces or in its .netdev file, "
    "where site keeps them"
)
_DOTTED = re.compile(r"(.+)\.([0-9]+)")


@dataclass(frozen=True)
class Problem:
    """An error in a declaration, with its fix."""

    problem: str
    fix: str
    variable: str = "one_interfaces"


@dataclass(frozen=True)
class Interface:
    """An entry of one_interfaces. Without a type, it is a NIC or another interface that the host already has."""

    type: str = ""
    ports: tuple[str, ...] = ()
    mode: str = ""
    parent: str = ""
    id: int = 0
    mtu: int = 0
    addresses: tuple[str, ...] = ()
    networks: tuple[str, ...] = ()
    lacp_rate: str = ""
    xmit_hash_policy: str = ""

    @property
    def lower(self) -> tuple[str, ...]:
        """The interfaces directly below this one."""
        return (self.parent,) if self.parent else self.ports


Interfaces = Mapping[str, Interface]


def choose_interim_mtu(mtu: int) -> int:
    """Return an MTU to give a bridge before its own, because it follows its ports' MTU until its own is changed.

    A lower one would also lower the MTU of the VLANs on the bridge, for good.
    """
    return mtu + 1 if mtu < MAX_MTU else mtu - 1


def _choose(value: Any, choices: Sequence[str]) -> str:
    if word(value) not in choices:
        raise InvalidValueError("it is not a valid choice", f"choose from {', '.join(choices)}")
    return word(value)


def _read_type(value: Any) -> str:
    return _choose(value, ("ethernet", BOND, BRIDGE, VLAN)).replace("ethernet", "")


def _read_mode(value: Any) -> str:
    mode = word(value).replace("_", "-")
    return _choose(bonds.LACP if mode == "lacp" else bonds.resolve_number(mode, bonds.MODES), bonds.MODES)


def _read_bond_option(option: str, value: Any) -> str:
    choices = bonds.OPTIONS[option]
    return _choose(bonds.resolve_number(word(value).replace(" ", ""), choices), choices)


def _read_between(value: Any, low: int, high: int) -> int:
    error = InvalidValueError(f"it is not an integer from {low} to {high}", "write one in that range")
    try:
        found = number(value)
    except InvalidValueError:
        raise error from None
    if not low <= found <= high:
        raise error
    return found


def _read_address(value: str) -> str:
    try:
        if "/" in value and "%" not in value:
            return str(ipaddress.ip_interface(value))
    except ValueError:
        pass
    raise InvalidValueError(f"{value} is not an address with a prefix length", "write it like 198.51.100.11/24")


def _each(read: Callable[[str], str]) -> Callable[[Any], tuple[str, ...]]:
    return lambda value: tuple(dict.fromkeys(map(read, texts(value))))


_READERS: Mapping[str, Callable[[Any], Any]] = {
    "type": _read_type,
    "ports": _each(interface_name),
    "mode": _read_mode,
    **{option: partial(_read_bond_option, option) for option in bonds.OPTIONS},
    "parent": interface_name,
    "id": lambda value: _read_between(value, 1, MAX_VLAN_ID),
    "mtu": lambda value: _read_between(value, MIN_MTU, MAX_MTU),
    "addresses": _each(_read_address),
    "networks": _each(lambda value: _choose(value, NETWORKS)),
}


def parse(value: Any) -> tuple[dict[str, Interface], list[Problem]]:
    """Return the valid entries of one_interfaces, and all errors."""
    if empty(value):
        return {}, []
    if not isinstance(value, Mapping):
        return {}, [Problem("it is not a mapping", "write each interface's name as a key, with its settings below it")]
    interfaces: dict[str, Interface] = {}
    problems: list[Problem] = []
    for key, settings in value.items():
        try:
            name = interface_name(key)
        except InvalidValueError as error:
            problems.append(Problem(f"{key}: {error.problem}", error.fix))
            continue
        interface, found = _parse_entry(name, {} if settings is None else settings)
        problems += found
        if not found:
            interfaces[name] = interface
    return interfaces, problems + check_structure(interfaces)


def _parse_entry(name: str, settings: Any) -> tuple[Interface, list[Problem]]:
    if not isinstance(settings, Mapping):
        return Interface(), [Problem(f"{name} is not a mapping", "write it like {type: bridge, ports: [eno1]}")]
    given = {str(key).strip().lower().replace("-", "_"): value for key, value in settings.items() if not empty(value)}
    dotted = _DOTTED.fullmatch(name)
    if dotted:
        given = {"type": VLAN, "parent": dotted[1], "id": dotted[2], **given}
    values, problems = {}, []
    for key, value in given.items():
        if key not in _READERS:
            close = difflib.get_close_matches(key, _READERS, n=1)
            other = _OTHER_BOND_OPTIONS if str(given.get("type")).strip().lower() == BOND else ""
            fix = f"write {' or '.join(close or _READERS)}{other}"
            problems.append(Problem(f"{name} has the unknown key {key}", fix))
            continue
        try:
            values[key] = _READERS[key](value)
        except InvalidValueError as error:
            problems.append(Problem(f"{key} of {name} is {describe(value)}, but {error.problem}", error.fix))
    interface = Interface(**values)
    return interface, problems or list(_check_entry(name, interface))


def _check_entry(name: str, interface: Interface) -> Iterator[Problem]:
    for key, types in _OWN_KEYS.items():
        if getattr(interface, key) and interface.type not in types:
            yield Problem(f"{name} has {key}, but is not a {' or '.join(types)}", f"set its type, or remove {key}")
    if interface.type == BOND and not interface.ports:
        yield Problem(f"the bond {name} has no ports", "list its NICs in ports")
    if interface.type == BOND and interface.mode:
        yield from check_bond_options(name, interface, interface.mode)
    if interface.type == VLAN and not (interface.parent and interface.id):
        yield Problem(f"the VLAN {name} lacks parent or id", "set both, or name it like bond0.20")
    elif "." in name and name != f"{interface.parent}.{interface.id}":
        yield Problem(f"{name} has a period, which is reserved for VLANs named PARENT.ID", "choose another name")


def check_bond_options(name: str, interface: Interface, mode: str) -> Iterator[Problem]:
    """Report the declared options that a bond does not have in this mode."""
    for option in bonds.OPTIONS:
        modes = bonds.list_modes(option)
        if getattr(interface, option) and mode not in modes:
            problem = f"{name} has {option}, which has no effect in the mode {mode}"
            yield Problem(problem, f"set mode to {' or '.join(modes)}, or remove {option}")


def find_masters(interfaces: Interfaces) -> dict[str, str]:
    """Map each port to its bond or bridge."""
    return {port: name for name, interface in interfaces.items() for port in interface.ports}


def _is_in_loop(name: str, interfaces: Interfaces) -> bool:
    seen = set(interfaces[name].lower)
    for _round in interfaces:
        seen |= {lower for other in seen & set(interfaces) for lower in interfaces[other].lower}
    return name in seen


def find_declared_mtu(name: str, interfaces: Interfaces) -> int:
    """Return the MTU declared for an interface, or else for the bond or bridge above it, or else 0."""
    master = find_masters(interfaces).get(name)
    return interfaces.get(name, Interface()).mtu or (find_declared_mtu(master, interfaces) if master else 0)


def check_structure(interfaces: Interfaces) -> list[Problem]:
    """Return the errors in how the interfaces relate to each other."""
    looped = [name for name in interfaces if _is_in_loop(name, interfaces)]
    if looped:
        return [Problem(f"there is a loop through {', '.join(looped)}", "correct their ports and parents")]
    claims: dict[str, list[str]] = {}
    for name, interface in interfaces.items():
        for claim in (
            *(f"the port {port}" for port in interface.ports),
            *(f"the network {network}" for network in interface.networks),
            *(f"the address {address.partition('/')[0]}" for address in interface.addresses),
            *([f"VLAN {interface.id} of {interface.parent}"] if interface.id else []),
        ):
            claims.setdefault(claim, []).append(name)
    problems = [
        Problem(f"{' and '.join(names)} share {claim}", "give it to only one of them")
        for claim, names in claims.items()
        if len(names) > 1
    ]
    return problems + [problem for name in interfaces for problem in _check_neighbors(name, interfaces)]


def _check_neighbors(name: str, interfaces: Interfaces) -> Iterator[Problem]:
    interface, masters = interfaces[name], find_masters(interfaces)
    if name in masters and (interface.addresses or interface.networks):
        fix = f"move its addresses and networks to {masters[name]}"
        yield Problem(f"{name} is a port of {masters[name]}, and so cannot have an address", fix)
    mtu = find_declared_mtu(name, interfaces)
    for lower in interface.lower:
        below, limit = interfaces.get(lower, Interface()), find_declared_mtu(lower, interfaces)
        if interface.ports and below.type and (interface.type == BOND or below.type == BRIDGE):
            yield Problem(f"the {below.type} {lower} cannot be a port of the {interface.type} {name}", "use a NIC")
        if interface.parent and lower in masters and interfaces[masters[lower]].type == BOND:
            yield Problem(f"the VLAN {name} is on a port of {masters[lower]}", f"put it on {masters[lower]}")
        if mtu and limit and (mtu > limit or (interface.type == BOND and mtu != limit)):
            yield Problem(f"{name} has mtu {mtu}, but {lower} below it has {limit}", f"set mtu: {mtu} for {lower}")


def check_networks(interfaces: Interfaces, known: AbstractSet[str]) -> list[Problem]:
    """Report the interfaces that should carry a network that has no subnet."""
    return [
        Problem(f"{name} carries the network {network}, which has no subnet of its own", f"set one_{network}_subnet")
        for name, interface in interfaces.items()
        for network in interface.networks
        if network not in known
    ]
