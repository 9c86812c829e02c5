# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Combine a declaration with the interfaces that a host has."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from . import bonds
from .declaration import MANAGEMENT, Interface, Interfaces, Problem, check_bond_options, find_declared_mtu, find_masters
from .links import (
    BOND,
    BRIDGE,
    DEFAULT_MTU,
    OVS,
    TAP,
    Link,
    Links,
    Target,
    find_carrier,
    list_lower,
    list_stack,
    sort_for_start,
    strip_prefix,
)


@dataclass(frozen=True)
class Record:
    """What earlier runs added to the host, and may therefore remove."""

    # The ports of each interface that was created.
    created: Mapping[str, Sequence[str]] = field(default_factory=dict)
    managed: Sequence[str] = ()
    addresses: Sequence[str] = ()


def _refuse_ovs(name: str, setting: str) -> Problem:
    fix = f"remove {setting}, and give the networks in one_networks VN_MAD: ovswitch and that bridge as BRIDGE"
    return Problem(f"{name} is an Open vSwitch bridge or its internal port, which site does not configure", fix)


def add_bridge(
    bridge: str, interfaces: Interfaces, carrier: str, links: Links, record: Record
) -> tuple[dict[str, Interface], list[Problem]]:
    """Add one_bridge to the declaration, on top of the interface that would otherwise have the host's address."""
    found = dict(interfaces)

    def refuse(problem: str, fix: str) -> tuple[dict[str, Interface], list[Problem]]:
        return found, [Problem(problem, fix, "one_bridge")]

    chosen = next((name for name, interface in found.items() if MANAGEMENT in interface.networks), "")
    port = chosen or carrier
    for name in (carrier, bridge):
        if links.get(name, Link()).kind == OVS:
            return found, [replace(_refuse_ovs(name, "one_bridge"), variable="one_bridge")]
    if port == bridge and (port in found or port not in record.created):
        kind = found.get(port, Interface()).type or links.get(port, Link()).kind
        return (found, []) if kind == BRIDGE else refuse(f"{port} is not a bridge", "choose another name, such as br0")
    if bridge in found or (bridge in links and bridge not in record.created):
        return refuse(f"there is another {bridge}, without the host's address", "choose another name")
    # Look below what an earlier run created and the inventory no longer declares, including the bridge itself.
    while port not in found and record.created.get(port):
        port = record.created[port][0]
    port = find_masters(found).get(port, port)
    if (found.get(port, Interface()).type or links.get(port, Link()).kind) == BRIDGE:
        return refuse(f"the host's address belongs to the bridge {port}", f"write {port}")
    moved = found.get(port, Interface())
    if port in found:
        found[port] = replace(moved, addresses=(), networks=())
    networks = tuple(dict.fromkeys((MANAGEMENT, *moved.networks)))
    found[bridge] = Interface(BRIDGE, (port,), addresses=moved.addresses, networks=networks)
    return found, []


def _clear_bond_options(link: Link) -> Link:
    return replace(link, lacp_rate="", xmit_hash_policy="")


class Layout:
    """The interfaces that a host should have.

    `addresses` has the host's address on each network, with a prefix length on the dedicated ones. `is_configured`
    tells the interfaces in the system's configuration from those of VMs and of OpenNebula. `find_mode`
    returns the mode that this configuration gives a bond, if any.
    """

    def __init__(
        self,
        interfaces: Interfaces,
        addresses: Mapping[str, str],
        links: Links,
        record: Record,
        is_configured: Callable[[str], bool],
        find_mode: Callable[[str], str] = lambda _name: "",
    ) -> None:
        self._interfaces, self._addresses, self._links, self._record = interfaces, addresses, links, record
        self._find_configured_mode = find_mode
        self._masters = find_masters(interfaces)
        self._defined = {name for name, interface in interfaces.items() if interface.type}
        self._named = {*interfaces, *(lower for interface in interfaces.values() for lower in interface.lower)}
        self.source = find_carrier(addresses[MANAGEMENT], links)
        self.carrier = next((name for name in interfaces if MANAGEMENT in interfaces[name].networks), self.source)
        self.removed = set(record.created) - self._defined
        # The ports of these interfaces are as declared, apart from those that OpenNebula adds.
        self._rewired = set(self._masters) | {
            name
            for name, link in links.items()
            if link.master in self._defined | self.removed and link.kind != TAP and is_configured(name)
        }
        moved = {self.source} if self.source != self.carrier else set()
        self.managed = (self._named | self._rewired | moved | (set(record.managed) & set(links))) - self.removed
        self._added = {
            name: (*item.addresses, *(addresses[network] for network in item.networks if network != MANAGEMENT))
            for name, item in interfaces.items()
        }
        self.declared_addresses = {*record.addresses, *(address for own in self._added.values() for address in own)}
        self._owners = {strip_prefix(address): name for name, own in self._added.items() for address in own}

    def check(self) -> list[Problem]:
        """Return all reasons why the host cannot get this layout."""
        missing = sorted(name for name in self._named - self._defined if name not in self._links.keys() - self.removed)
        present = ", ".join(name for name, link in self._links.items() if name != "lo" and link.kind != TAP)
        problems = [
            Problem(f"the host has no interface {name}", f"choose from {present}, or declare it with a type")
            for name in missing
        ]
        if self.carrier in self._masters or self.carrier in self.removed:
            fate = "is no longer declared" if self.carrier in self.removed else "becomes a port"
            problem = f"no interface gets one_address, because {self.carrier} {fate}"
            problems.append(Problem(problem, "add networks: [management] to the interface that should have it"))
        for name in sorted((self.managed | self.removed) & set(self._links)):
            problems += [*self._check_device(name), *self._check_addresses(name)]
        for name, interface in self._interfaces.items():
            if interface.type == BOND:
                problems += check_bond_options(name, interface, self._find_mode(name))
        for name, added in self._added.items():
            for address in map(strip_prefix, added):
                holder = find_carrier(address, self._links)
                if address == self._addresses[MANAGEMENT]:
                    problems.append(Problem(f"{name} lists one_address", "write networks: [management] instead"))
                elif holder and holder not in self.managed | self.removed:
                    problems.append(Problem(f"{address} of {name} is already on {holder}", f"declare {holder} too"))
        return problems + ([] if missing else [*self._check_mtus(), *self._check_lease()])

    def _check_lease(self) -> Iterator[Problem]:
        leased = self._links.get(self.source, Link()).leased
        if leased and not self._shares_nic(self.build_links()):
            problem = f"{self.source} has {leased[0]} from DHCP, and {self.carrier} would have another MAC address"
            yield Problem(problem, "configure the address statically first")

    def _shares_nic(self, links: Links) -> bool:
        """Return whether the host's address stays on one of its NICs, given the planned interfaces."""
        return bool(list_stack(self.carrier, links) & list_stack(self.source, self._links))

    def _check_device(self, name: str) -> Iterator[Problem]:
        link, interface = self._links[name], self._interfaces.get(name, Interface())
        master = self._interfaces.get(self._masters.get(name, ""), Interface())
        replaced = interface.type and link.identity != (interface.type, interface.parent, interface.id)
        joins = master.type and link.master != self._masters[name]
        if link.kind == OVS and (replaced or joins or name == self.source != self.carrier):
            yield _refuse_ovs(name, "what changes it from one_interfaces")
        elif replaced and name not in self._record.created:
            yield Problem(f"the host already has a different {name}", "choose another name, or remove its type")
        others = {other: item for other, item in self._links.items() if other not in self.managed | self.removed}
        above = [other for other, item in others.items() if item.parent == name]
        users = [*above, *(other for other, item in others.items() if item.master == name)]
        users += [link.master] if link.master in others else []
        if users and (name in self.removed or (replaced and name in self._record.created)):
            problem = f"{name} would be deleted, but is in use by {', '.join(users)}"
            yield Problem(problem, "declare it as before, or first move the VMs that use it")
        if master.type and self._links.get(link.master, Link()).kind == OVS:
            yield Problem(f"{name} is a port of an Open vSwitch bridge", "use another interface")
        elif master.type and link.master and link.master not in self._defined | self.removed:
            yield Problem(f"{name} is already a port of {link.master}", f"use {link.master}, or another interface")
        if master.type == BOND and above:
            yield Problem(f"{name} cannot join a bond while it carries {', '.join(above)}", "remove those first")

    def _check_addresses(self, name: str) -> Iterator[Problem]:
        link = self._links[name]
        lost = [address for address in link.addresses + link.leased if address not in self.declared_addresses]
        if lost and name != self.source and (name in self._masters or name in self.removed):
            fix = "add it to the addresses of a declared interface, or remove it from the host"
            yield Problem(f"{name} would lose the address {lost[0]}", fix)

    def _check_mtus(self) -> Iterator[Problem]:
        # The kernel lowers a VLAN's MTU with its parent's, and does not raise it again in a rollback.
        lowered = {name for name in self.managed & set(self._links) if self._find_mtu(name) < self._links[name].mtu}
        above = {name for name, link in self._links.items() if link.parent in lowered} - self.removed
        for name in sorted(self.managed | above):
            declared = self._interfaces.get(name, Interface())
            parent = declared.parent if declared.type else self._links[name].parent
            if parent and self._find_mtu(name) > self._find_mtu(parent):
                mtu = self._find_mtu(name)
                problem = f"{name} has mtu {mtu}, but {parent} below it has {self._find_mtu(parent)}"
                yield Problem(problem, f"set mtu: {mtu} for {parent}")

    def _find_mtu(self, name: str) -> int:
        lower = self._interfaces.get(name, Interface()).lower
        inherited = min(map(self._find_mtu, lower), default=0)
        current = self._links[name].mtu if name in self._links else DEFAULT_MTU
        return find_declared_mtu(name, self._interfaces) or inherited or current

    def _find_successor(self, name: str) -> str:
        """Return the interface that gets an interface's IP settings, or an empty string if they are dropped."""
        if name == self.source:
            return self.carrier
        own = "" if name in self._masters or name in self.removed else name
        receivers = [
            self._owners.get(strip_prefix(address), "" if address in self.declared_addresses else own)
            for address in self._links.get(name, Link()).addresses
        ]
        return name if name in receivers else next(filter(None, receivers), own)

    def _list_sources(self, name: str) -> tuple[str, ...]:
        candidates = dict.fromkeys((self.source, name, *sorted(self.managed | self.removed)))
        return tuple(other for other in candidates if self._find_successor(other) == name)

    def _find_existing_mode(self, name: str) -> str:
        """Return the mode that the switch expects of a bond; empty for a new one, which has no ports and no file."""
        has_ports = name in self._links and list_lower(name, self._links)
        current = self._links[name].mode if has_ports else ""
        return current or self._find_configured_mode(name)

    def _find_mode(self, name: str) -> str:
        """Return a declared bond's mode."""
        return self._interfaces[name].mode or self._find_existing_mode(name) or bonds.DEFAULT_MODE

    def _build_bond(self, name: str, link: Link) -> Link:
        interface, mode = self._interfaces[name], self._find_mode(name)
        # The options of a bond that no file defines would be lost at the next boot.
        unsaved = {} if self._find_configured_mode(name) else self._links.get(name, Link()).bond_options
        kept = {
            option: value
            for option, value in unsaved.items()
            if value in bonds.OPTIONS[option][1:] and mode in bonds.list_modes(option)
        }
        # With slow LACP, a port that has gone silent keeps its share of the traffic for 90 s instead of 3 s.
        if mode == bonds.LACP and bonds.LACP not in (self._find_existing_mode(name), self._find_configured_mode(name)):
            kept["lacp_rate"] = "fast"
        return replace(
            link,
            mode=mode,
            lacp_rate=interface.lacp_rate or kept.get("lacp_rate", ""),
            xmit_hash_policy=interface.xmit_hash_policy or kept.get("xmit_hash_policy", ""),
        )

    def _build_link(self, name: str) -> Link:
        link, interface = self._links.get(name, Link()), self._interfaces.get(name, Interface())
        link = _clear_bond_options(link)
        if interface.type:
            link = replace(link, kind=interface.type, parent=interface.parent, id=interface.id, mode="")
        if interface.type == BOND:
            link = self._build_bond(name, link)
        master = self._masters.get(name, "") if name in self._rewired else link.master
        bonded = self._interfaces.get(master, Interface()).type == BOND
        kept = (address for source in self._list_sources(name) for address in self._links.get(source, Link()).addresses)
        addresses = [
            *(address for address in kept if address not in self.declared_addresses),
            *self._added.get(name, ()),
        ]
        leased = [address for source in self._list_sources(name) for address in self._links.get(source, Link()).leased]
        mtu = self._find_mtu(master if bonded else name)
        return replace(link, master=master, mtu=mtu, up=True, addresses=tuple(addresses), leased=tuple(leased))

    def build_links(self) -> dict[str, Link]:
        """Return all interfaces of the host after the change."""
        links = {name: _clear_bond_options(link) for name, link in self._links.items() if name not in self.removed}
        links.update({name: self._build_link(name) for name in sorted(self.managed)})
        for name in self.managed:
            # The kernel gives a bond's MTU to its ports.
            for port in list_lower(name, links) if links[name].kind == BOND else ():
                links[port] = replace(links[port], mtu=links[name].mtu)
        return links

    def build_targets(self) -> dict[str, Target]:
        """Return the settings of the managed interfaces, in start order."""
        links = self.build_links()
        # On other NICs, the MAC address would exist twice in the network.
        keeps_mac = self.carrier != self.source and self.carrier in self._defined and self._shares_nic(links)
        return {
            name: Target(
                links[name],
                defined=name in self._defined,
                rewired=name in self._rewired,
                ports=self._interfaces.get(name, Interface()).ports,
                sources=self._list_sources(name),
                added=self._added.get(name, ()),
                mac=self._links[self.source].mac if keeps_mac and name == self.carrier else "",
            )
            for name in sort_for_start(self.managed, links)
        }

    def build_record(self) -> Record:
        """Return the record for the next run."""
        created = [name for name in sorted(self._defined) if name in self._record.created or name not in self._links]
        added = sorted(address for own in self._added.values() for address in own)
        return Record({name: self._interfaces[name].ports for name in created}, sorted(self.managed), added)
