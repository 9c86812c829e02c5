# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the change of a host's network, its rollback, and the checks that must pass before it is confirmed."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import asdict, dataclass, field, replace
from fnmatch import fnmatch
from typing import Any

from . import sysctl
from .declaration import MANAGEMENT, Problem, check_networks, check_structure, parse
from .ifupdown import Ifupdown
from .layout import Layout, Record, add_bridge
from .links import (
    BOND,
    BRIDGE,
    DEFAULT_MTU,
    TAP,
    Link,
    Links,
    compare,
    find_carrier,
    is_on_link,
    map_moves,
    sort_for_start,
    strip_prefix,
)
from .networkd import Networkd, pin_mtu, pin_new_mtu

DIRECTORY = "/var/lib/nebula-ha-network"
RECORD = f"{DIRECTORY}/record.json"
KEEPALIVED = "/etc/keepalived/keepalived.conf"
_VRRP_INTERFACE = re.compile(r"(?m)^(\s*interface )(\S+)$")
_ADD_MISSING_ADDRESS = 'ip -4 -oneline address show dev "$2" | grep -qF " $1 " || ip address add "$1" dev "$2"'

# pylint: disable-next=unsupported-binary-operation  # ansible-test 2.19 assumes Python 3.8
Backend = Ifupdown | Networkd
Command = list[str]


@dataclass(frozen=True)
class Host:
    """The observed state of a host."""

    links: Links
    # The supported programs that the host runs, in order of preference.
    backends: Sequence[Backend]
    # The contents of all files that a plan may read or change, by path.
    files: Mapping[str, str] = field(default_factory=dict)
    # IPv4 routes over a gateway, as destination, gateway and interface.
    routes: Sequence[tuple[str, str, str]] = ()


@dataclass(frozen=True)
class Transition:
    """The commands to run before and after the files are written. A file without content is deleted."""

    before: Sequence[Command] = ()
    files: Mapping[str, str | None] = field(default_factory=dict)
    after: Sequence[Command] = ()


@dataclass(frozen=True)
class Plan:
    """The outcome of planning. With problems, nothing may be changed."""

    links: Links
    problems: Sequence[Problem] = ()
    restarted: Sequence[str] = ()
    packages: Sequence[str] = ()
    forward: Transition = field(default_factory=Transition)
    back: Transition = field(default_factory=Transition)
    # Whether the change interrupts keepalived's interface, and the routes that must survive it.
    stops_keepalived: bool = False
    routes: Sequence[tuple[str, str]] = ()

    @property
    def changed(self) -> bool:
        """Whether there is anything to do."""
        return bool(self.restarted or self.forward.files)


def make_plan(bridge: str, declared: Any, addresses: Mapping[str, str], host: Host) -> Plan:
    """Plan one_bridge and one_interfaces. `addresses` has the host's address on each of its networks."""
    keepalived = host.files.get(KEEPALIVED, "")
    links = {name: _remove_virtual_ip(link, keepalived) for name, link in host.links.items()}
    record = Record(**json.loads(host.files.get(RECORD, "{}")))
    source = find_carrier(addresses[MANAGEMENT], links)
    interfaces, problems = parse(declared)
    variable = "one_interfaces" if interfaces or problems else "one_bridge"
    problems += check_networks(interfaces, addresses.keys())
    if not source:
        problems.append(Problem("no interface of the host has one_address", "correct one_address", variable))
    if bridge and not problems:
        interfaces, problems = add_bridge(bridge, interfaces, source, links, record)
        problems += check_structure(interfaces)
    if problems or not (interfaces or record.managed):
        return Plan(host.links, problems)
    backend = next((backend for backend in host.backends if backend.knows(source)), None)
    if backend is None:
        problem = (
            f"neither ifupdown nor systemd-networkd configures {source} (NetworkManager and ifupdown2 are unsupported)"
        )
        return Plan(host.links, [Problem(problem, "switch to one of them, or configure the host by hand", variable)])
    layout = Layout(interfaces, addresses, links, record, backend.knows, backend.find_bond_mode)
    problems = layout.check() + [
        Problem(f"{name} cannot be managed: {obstacle}", "change that file, or configure the host by hand")
        for name in sorted(layout.managed)
        if (obstacle := backend.find_obstacle(name))
    ]
    if not problems:
        plan = _plan_change(layout, backend, replace(host, links=links))
        problems = list(_check_routes(host.routes, links, plan.links))
        # A host that needs no change keeps its files, whatever they contain.
        if plan.changed:
            problems += _check_lines(layout, backend, host, record)
        if not problems:
            return plan
    return Plan(host.links, [replace(problem, variable=variable) for problem in problems])


def _check_lines(layout: Layout, backend: Backend, host: Host, record: Record) -> Iterator[Problem]:
    """Report the lines of the host's files that the change would misplace, lose or make ineffective."""
    targets = layout.build_targets()
    yield from backend.check_lines(targets, host.links, {*record.managed, *layout.removed}, layout.declared_addresses)
    settings = {path: content for path, content in host.files.items() if fnmatch(path, sysctl.FILES)}
    yield from sysctl.check_files(settings, map_moves(targets))


def _check_routes(routes: Sequence[tuple[str, str, str]], old: Links, new: Links) -> Iterator[Problem]:
    for to, gateway, name in routes:
        if is_on_link(gateway, old.get(name, Link())) and not any(is_on_link(gateway, link) for link in new.values()):
            fix = "keep an address in the gateway's subnet, or first remove the route from the host and its files"
            yield Problem(f"{name} would lose the route to {to} via {gateway}", fix)


def _remove_virtual_ip(link: Link, keepalived: str) -> Link:
    return replace(link, addresses=tuple(address for address in link.addresses if address not in keepalived.split()))


def _plan_change(layout: Layout, backend: Backend, host: Host) -> Plan:
    old, new, targets = host.links, layout.build_links(), layout.build_targets()
    files, changed = backend.render(targets, new, layout.removed, layout.declared_addresses)
    changed |= {name for name in targets if any(compare(name, new[name], old))} | (layout.removed & set(old))
    following = backend.after(files)
    restarted = _widen(changed, old, new, backend, following)
    files.update(backend.render_boot_wait(layout.carrier))
    files[RECORD] = json.dumps(asdict(layout.build_record()), indent=2) + "\n"
    vrrp = _VRRP_INTERFACE.search(host.files.get(KEEPALIVED, ""))
    if vrrp and vrrp[2] == layout.source:
        files[KEEPALIVED] = _VRRP_INTERFACE.sub(rf"\g<1>{layout.carrier}", vrrp.string)
    files = {path: content for path, content in files.items() if content != host.files.get(path)}
    undone = {path: host.files.get(path) for path in files}
    back = _build_transition(restarted, undone, (new, following), (old, backend), tolerant=True)
    forward = _build_transition(restarted, files, (old, backend), (new, following), tolerant=False)
    return Plan(
        new,
        restarted=sorted(restarted),
        packages=sorted({backend.packages[new[name].kind] for name in targets if new[name].kind in backend.packages}),
        forward=replace(forward, after=[*backend.move_leases(map_moves(targets)), *forward.after]),
        back=replace(back, after=[*back.after, *_restore_unconfigured(restarted, host, backend)]),
        stops_keepalived=bool(vrrp and vrrp[2] in restarted),
        routes=[(to, gateway) for to, gateway, name in host.routes if name in {layout.source, *restarted}],
    )


def _restore_unconfigured(names: AbstractSet[str], host: Host, backend: Backend) -> Iterator[Command]:
    """Yield the commands that bring back addresses and routes that were added by hand, as the controller may need."""
    for name in sorted(names & host.links.keys()):
        link = host.links[name]
        if link.addresses or link.leased:
            yield from backend.await_start(name)
        yield from (["ip", "address", "replace", address, "dev", name] for address in link.addresses)
        # The host stays reachable even if the change has failed because the DHCP server is down.
        yield from (["sh", "-c", _ADD_MISSING_ADDRESS, "-", address, name] for address in link.leased)
    for to, gateway, name in host.routes:
        if name in names:
            yield [
                "sh",
                "-c",
                'ip route show "$@" | grep -q . || ip route add "$@"',
                "-",
                to,
                "via",
                gateway,
                "dev",
                name,
            ]


def _widen(changed: AbstractSet[str], old: Links, new: Links, *backends: Backend) -> set[str]:
    """Add the configured interfaces above the changed ones, and the ports of their bonds."""
    found = set(changed)
    pairs = [(name, link, links) for links in (old, new) for name, link in links.items() if link.kind != TAP]
    size = -1
    while size != len(found):
        size = len(found)
        for name, link, links in pairs:
            near = {link.master} if name in found and link.master else set()
            if link.parent in found or (link.master in found and links[link.master].kind == BOND):
                near.add(name)
            found |= {other for other in near if any(backend.knows(other) for backend in backends)}
    return found


def _build_transition(
    names: AbstractSet[str],
    files: Mapping[str, str | None],
    origin: tuple[Links, Backend],
    goal: tuple[Links, Backend],
    tolerant: bool,
) -> Transition:
    """Undo what the system's tools would not, then let them apply the files.

    No interface that stays is deleted, so VMs remain on their bridges, and OpenNebula's VLANs on their parents.
    """
    (old, current), (new, following) = origin, goal
    stopping = sort_for_start(names & old.keys(), old)[::-1]
    staying = [name for name in stopping if name in new and new[name].identity == old[name].identity]
    rebuilt = {
        name
        for name in staying
        if old[name].kind == BOND and (current.rebuilds_bonds or _changes_bond(old[name], new[name]))
    }
    before = current.stop(stopping)
    before += [["ip", "link", "delete", "dev", name] for name in stopping if name not in staying]
    for name in staying:
        before.append(["ip", "address", "flush", "dev", name, "scope", "global"])
        before += [["ip", "-6", "route", "flush", "dev", name, "proto", proto] for proto in ("boot", "ra")]
        if old[name].master and (old[name].master != new[name].master or old[name].master in rebuilt):
            before.append(_set(name, "nomaster"))
    for name in reversed(staying):
        if name in rebuilt:
            before += [_set(name, "down"), _set(name, "type", "bond", "mode", new[name].mode)]
            # systemd 252 does not change an existing bond, and no file may have the value that a rollback restores.
            before += [_set(name, "type", "bond", *option) for option in new[name].bond_options.items()]
        if old[name].kind == BRIDGE:
            before += pin_mtu(name, new[name].mtu)
        elif old[name].mtu != new[name].mtu:
            before.append(_set(name, "mtu", str(new[name].mtu)))
        if not new[name].up:
            before.append(_set(name, "down"))
    starting = [name for name in sort_for_start(names & new.keys(), new) if new[name].up]
    after = following.keep_masters(new) + following.start(starting, set(staying), tolerant)
    for name in starting:
        if isinstance(following, Networkd) and new[name].kind == BRIDGE and name not in staying:
            after += pin_new_mtu(name, new[name].mtu)
    # OpenNebula puts a network's PHYDEV into a bridge that is not in the system's configuration.
    after += [
        _set(name, "master", new[name].master) for name in staying if new[name].master and new[name].master not in names
    ]
    return Transition(before, files, after)


def _changes_bond(old: Link, new: Link) -> bool:
    options = new.bond_options.items()
    return old.mode != new.mode or any(old.bond_options.get(option, value) != value for option, value in options)


def _set(name: str, *settings: str) -> Command:
    return ["ip", "link", "set", "dev", name, *settings]


def choose_probes(
    plan: Plan, addresses: Mapping[str, str], peers: Sequence[Mapping[str, Any]], old: Links
) -> tuple[dict[str, int], set[str]]:
    """Return the packet size with which to ping each gateway and peer, and those that must respond in any case.

    The others must respond only if they did before the change. A peer has an `address`, a `network`, and its current
    `mtu` there if it is known to have the address.
    """

    def find_mtu(network: str) -> int:
        carrier = find_carrier(strip_prefix(addresses.get(network, "")), plan.links)
        return plan.links[carrier].mtu if carrier else 0

    sizes = {}
    for _destination, gateway in plan.routes:
        mtus = [link.mtu for link in plan.links.values() if is_on_link(gateway, link)]
        sizes[gateway] = min(DEFAULT_MTU, *(mtus or [find_mtu(MANAGEMENT)]))
    required = set()
    for peer in peers:
        if mtu := find_mtu(peer["network"]):
            sizes[peer["address"]] = min(mtu, peer.get("mtu") or DEFAULT_MTU)
            if peer.get("mtu") and not find_carrier(strip_prefix(addresses[peer["network"]]), old):
                required.add(peer["address"])
    return sizes, required


def list_defects(
    wanted: Links, routes: Sequence[Sequence[str]], links: Links, present: Sequence[tuple[str, str, str]]
) -> Iterator[str]:
    """Describe how the host's interfaces and routes differ from the planned ones."""
    for name, link in wanted.items():
        yield from compare(name, link, links)
    for to, gateway in routes:
        if (to, gateway) not in (route[:2] for route in present):
            yield f"the route to {to} via {gateway} is missing"
