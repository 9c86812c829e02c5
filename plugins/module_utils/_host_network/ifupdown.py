# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and edit ifupdown's configuration. The managed interfaces are in a block at the top of the main file."""

from __future__ import annotations

import ipaddress
import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import replace

from . import bonds, dhcp
from .declaration import Problem
from .ifupdown_checks import check_move, check_references, check_selector, check_takeover
from .ifupdown_options import (
    ADD_VLAN,
    HOOKS,
    SET_MTU,
    Place,
    get_key,
    is_device_setting,
    list_staying,
    locate,
    rename,
    split_words,
)
from .ifupdown_stanzas import BEGIN, END, KEYWORD, MAIN, Stanza, is_class, parse
from .links import (
    BOND,
    BRIDGE,
    VLAN,
    Link,
    Links,
    Target,
    list_foreign,
    list_stack,
    map_moves,
    sort_for_start,
    strip_prefix,
)
from .quoting import quote

DISABLED = "#nebula.ha# "
CLOUD_INIT = "/etc/cloud/cloud.cfg.d/99-nebula-ha-network.cfg"
_PORT_LISTS = ("bridge-ports", "bond-slaves", "slaves")
_ADDRESS_OPTIONS = ("address", "netmask", "broadcast", "gateway")
__all__ = ["BEGIN", "CLOUD_INIT", "DISABLED", "END", "MAIN", "Ifupdown", "Stanza", "disable", "list_includes", "parse"]

# The address family and method of an iface stanza, and its options.
_Draft = tuple[tuple[str, ...], list[str]]


def list_includes(path: str, content: str) -> Iterator[tuple[str, bool]]:
    """Yield the glob pattern of each source line, and whether it names directories."""
    for stanza in parse(content):
        if stanza.words[0].startswith("source"):
            for pattern in stanza.words[1:]:
                yield posixpath.join(posixpath.dirname(path), pattern), stanza.words[0] != "source"


def _list_values(options: Sequence[str], key: str) -> list[str]:
    return [value for option in options if get_key(option) == key for value in split_words(option)[1:2]]


def _list_addresses(options: Sequence[str]) -> list[str]:
    return [_normalize_address(value) for value in _list_values(options, "address")]


def _normalize_address(address: str) -> str:
    try:
        return str(ipaddress.ip_address(strip_prefix(address)))
    except ValueError:
        return address


def _canonicalize(stanzas: Sequence[Stanza]) -> list[tuple[tuple[str, ...], list[str]]]:
    """Return a form for comparison, in which only the order of the operator's commands and of repeated keys counts."""

    def rank(option: str) -> str:
        return option if option.startswith((SET_MTU, ADD_VLAN)) else "" if get_key(option) in HOOKS else get_key(option)

    return [(stanza.words, sorted(stanza.options, key=rank)) for stanza in stanzas]


def _remove_block(content: str) -> str:
    return re.sub(rf"(?ms)^{re.escape(BEGIN)}$.*?^{re.escape(END)}$\n?", "", content)


def disable(content: str, names: AbstractSet[str], spared: AbstractSet[str] = frozenset()) -> str:
    """Comment out the stanzas of these interfaces and of their aliases, except for the spared aliases.

    The interfaces' auto lines stay: only the first one counts at boot.
    """

    def is_replaced(name: str) -> bool:
        return name.partition(":")[0] in names and name not in spared

    lines = content.split("\n")
    for stanza in parse(content):
        keyword, *listed = stanza.words
        rest = listed
        if is_class(keyword):
            rest = [name for name in listed if not is_replaced(name) or (keyword == "auto" and ":" not in name)]
        if (stanza.interface and is_replaced(listed[0])) or rest != listed:
            lines = [DISABLED + line if index in stanza.lines else line for index, line in enumerate(lines)]
            if rest and rest != listed:
                lines[stanza.lines[0]] = f"{keyword} {' '.join(rest)}\n{lines[stanza.lines[0]]}"
    return "\n".join(lines)


def _suits_mode(key: str, mode: str) -> bool:
    return not key.startswith("bond-") or mode in bonds.list_modes(key[len("bond-") :].replace("-", "_"))


def _apply_addresses(method: tuple[str, ...], options: list[str], target: Target, declared: AbstractSet[str]) -> _Draft:
    """Remove a stanza's address if the inventory withdraws it, and update the prefix length of one that it has set."""
    if list_foreign(target, declared).intersection(_list_addresses(options)):
        return (method[0], "manual"), [option for option in options if get_key(option) not in _ADDRESS_OPTIONS]
    added = {strip_prefix(address): address for address in target.added}
    for old in declared - set(target.added):
        options = [f"address {added[strip_prefix(old)]}" if o == f"address {old}" else o for o in options]
    return method, options


class Ifupdown:
    """The configuration in /etc/network/interfaces and in the files that it includes."""

    # ifenslave's hook cannot configure a bond that has ports.
    rebuilds_bonds = True
    packages: Mapping[str, str] = {BOND: "ifenslave", BRIDGE: "bridge-utils"}

    def __init__(self, files: Mapping[str, str], cloud_init: bool = False) -> None:
        self._files, self._cloud_init = files, cloud_init
        self._stanzas = [replace(stanza, path=path) for path, content in files.items() for stanza in parse(content)]
        # Aliases that the boot does not start, such as a standby address that a failover program raises.
        self._dormant = {
            stanza.words[1] for stanza in self._stanzas if stanza.is_alias and not self._list_classes(stanza.words[1])
        }

    def _list_classes(self, name: str) -> set[str]:
        """Return which of auto and hotplug an interface or alias belongs to."""
        keywords = [stanza.words[0] for stanza in self._stanzas if is_class(stanza.words[0]) and name in stanza.words]
        keywords += [keyword for stanza in self._stanzas if name in stanza.words[1:2] for keyword in stanza.classes]
        return {keyword.replace("allow-", "") for keyword in keywords} & {"auto", "hotplug"}

    def _select(self, name: str) -> list[Stanza]:
        return [stanza for stanza in self._stanzas if stanza.interface == name and stanza.words[1] not in self._dormant]

    def _list_options(self, name: str) -> list[str]:
        return [option for stanza in self._select(name) for option in stanza.options]

    def _uses_dhcp(self, name: str) -> bool:
        return any(stanza.words[3:] == ("dhcp",) for stanza in self._select(name))

    def find_bond_mode(self, name: str) -> str:
        """Return the mode that the configuration gives a bond, or an empty string."""
        mode = bonds.resolve_number("".join(_list_values(self._list_options(name), "bond-mode")[-1:]), bonds.MODES)
        return mode if mode in bonds.MODES else ""

    def knows(self, name: str) -> bool:
        """Return whether the configuration has a stanza for an interface, or lists it as a port."""
        options = (option for stanza in self._stanzas for option in stanza.options)
        return bool(self._select(name)) or any(get_key(o) in _PORT_LISTS and name in o.split() for o in options)

    def find_obstacle(self, name: str) -> str:
        """Return why an interface's configuration cannot be taken over, or an empty string."""
        for path, content in self._files.items():
            for stanza in parse(content):
                if stanza.words[0] == "mapping" and name in stanza.words:
                    return f"{path} configures it with a mapping"
                if stanza.interface == name and (len(stanza.words) != 4 or stanza.words[2] == "inherits"):
                    return f"{path} configures it with {quote(' '.join(stanza.words))}, which is not supported"
                if stanza.interface == name and not path.startswith("/etc/"):
                    return f"its configuration is in {path}, outside /etc"
        return ""

    def check_lines(
        self, targets: Mapping[str, Target], links: Links, former: AbstractSet[str], declared: AbstractSet[str]
    ) -> Iterator[Problem]:
        """Report the lines whose meaning the change would alter.

        `links` is the current state. `former` has the interfaces that earlier runs have put into the block.
        """
        moves, main = map_moves(targets), self._files.get(MAIN, "").split("\n")
        block = range(main.index(BEGIN), main.index(END)) if BEGIN in main and END in main else range(0)
        rewritten = {MAIN, *(stanza.path for name in targets for stanza in self._select(name))}
        for stanza in self._stanzas:
            name, in_block = stanza.interface, stanza.path == MAIN and stanza.lines[0] in block
            dormant = stanza.is_alias and stanza.words[1] in self._dormant
            if not KEYWORD.fullmatch(stanza.words[0]) and stanza.path in rewritten:
                yield Problem(f"{stanza.cite()} is outside any stanza", "correct or remove the line")
            elif in_block and stanza.words[0] != "auto" and (dormant or name not in {*targets, *former}):
                yield Problem(f"{stanza.cite()} is in the block that site rewrites", f"move it below {quote(END)}")
            elif not name:
                yield from check_selector(stanza, targets.keys() - former, links)
            elif dormant and name in moves:
                problem = f"{stanza.cite()} is an alias that the boot does not start, and {name} gives up its addresses"
                alias = rename(stanza.words[1], name, moves[name])
                yield Problem(problem, f"rename it to {alias}, also in the program that starts it, or remove it")
            elif name in targets and not dormant and not in_block and (found := check_takeover(stanza)):
                yield found
            elif not dormant and (name in moves or (name in targets and name not in targets[name].sources)):
                yield from check_move(stanza, moves.get(name, ""))
            if not dormant and (name in moves or (name in targets and name in targets[name].sources)):
                yield from self._check_start(stanza, links.get(name, Link()), declared)
            yield from check_references(stanza, moves)

    def _check_start(self, stanza: Stanza, link: Link, declared: AbstractSet[str]) -> Iterator[Problem]:
        """Report a stanza that is not in effect, and that the block would start."""
        # udev reports only devices, so the boot does not start an alias for its allow-hotplug.
        if self._list_classes(stanza.words[1]) - ({"hotplug"} if stanza.is_alias else set()):
            return
        expected = set(map(strip_prefix, (*link.addresses, *declared)))
        if set(_list_addresses(stanza.options)) - expected or stanza.words[2:] == ("inet", "dhcp"):
            problem = f"{stanza.cite()} is not started at boot, but site would start it, and so add an address"
            yield Problem(problem, f"add `auto {stanza.words[1]}` if the host should have it, or remove the stanza")

    def render(
        self, targets: Mapping[str, Target], links: Links, removed: AbstractSet[str], declared: AbstractSet[str]
    ) -> tuple[dict[str, str | None], set[str]]:
        """Return the new files, and the interfaces whose configuration changes.

        `links` is the planned state. `declared` has the addresses that the inventory sets, or did set.
        """
        names, moves = {*targets, *removed}, map_moves(targets)
        files = {path: disable(_remove_block(old), names, self._dormant) for path, old in self._files.items()}
        block, changed = [BEGIN], set()
        others = (stanza.words for content in files.values() for stanza in parse(content))
        automatic = {name for keyword, *names in others if keyword == "auto" for name in names}
        # ifup follows the first auto line of each interface, so the block orders all that the managed ones need.
        for name in sort_for_start({lower for upper in targets for lower in list_stack(upper, links)}, links):
            if name not in targets:
                block += [f"auto {name}", ""] if name in automatic else []
                continue
            stanzas = self._build_stanzas(name, targets[name], moves.get(name, ""), declared)
            if _canonicalize(stanzas) == _canonicalize(self._select(name)):
                stanzas = self._select(name)
            else:
                changed.add(name)
            # A bond adds its ports, but does not run their stanzas. With allow-BOND, start() would run them twice.
            block.append(f"auto {name}")
            for stanza in stanzas:
                block += [" ".join(stanza.words), *(f"    {option}" for option in stanza.options)]
            block.append("")
        files[MAIN] = "\n".join([*block, END, "", files[MAIN].lstrip("\n")])
        if self._cloud_init:
            files[CLOUD_INIT] = "# Written by nebula.ha.host_network.\nnetwork: {config: disabled}\n"
        return dict(files), changed

    def _build_stanzas(self, name: str, target: Target, successor: str, declared: AbstractSet[str]) -> list[Stanza]:
        found: list[_Draft] = []
        staying: list[str] = []
        for source in target.sources:
            receives = bool(found)
            for stanza in self._select(source):
                options = [option for option in stanza.options if not is_device_setting(option)]
                if source != name:
                    options = [rename(o, source, name) for o in options if locate(o, source, name) is Place.ADDRESS]
                elif receives:
                    # These commands prepare the device, so they must run before it gets its first address.
                    staying += [option for option in options if get_key(option) == "pre-up"]
                    options = [option for option in options if get_key(option) != "pre-up"]
                method, options = _apply_addresses(stanza.words[2:], options, target, declared)
                if options or method[1:] != ("manual",):
                    found.append((method, options))
        if name not in target.sources:
            for stanza in self._select(name):
                staying += list_staying(stanza.words, stanza.options, successor)
        present = {address for _family, options in found for address in _list_addresses(options)}
        for address in target.added:
            if strip_prefix(address) not in present:
                found.append((("inet6" if ":" in address else "inet", "static"), [f"address {address}"]))
        # Only these methods apply mtu and hwaddress.
        if not found or found[0][0] not in (("inet", "static"), ("inet", "manual")):
            found.insert(0, (("inet", "manual"), []))
        first = [*found[0][1], *self._build_device_options(name, target), *staying]
        # The operator's pre-up commands may need the VLAN.
        found[0] = (found[0][0], sorted(first, key=lambda option: not option.startswith(ADD_VLAN)))
        return [Stanza(("iface", name, *method), tuple(options)) for method, options in found]

    def _build_device_options(self, name: str, target: Target) -> list[str]:
        link = target.link
        current = list(filter(is_device_setting, self._list_options(name)))
        # bridge-utils would apply the option mtu to the ports too, where VLANs may need a larger one.
        own = [f"{SET_MTU}{link.mtu}" if link.kind == BRIDGE else f"mtu {link.mtu}"]
        replaced = {"mtu"}
        if target.rewired and _list_values(current, "bond-master"):
            # A port may repeat its bond's options. Without bond-master, ifenslave would take that port for a bond.
            replaced |= {key for key in map(get_key, current) if key.startswith("bond-")}
        defaults = []
        if target.defined:
            replaced |= {*_PORT_LISTS, "bond-mode", "vlan-raw-device"}
            if link.kind == BRIDGE:
                own.append(f"bridge_ports {' '.join(target.ports) or 'none'}")
                defaults = ["bridge_stp off", "bridge_fd 0"]
            elif link.kind == BOND:
                own += [f"bond-slaves {' '.join(target.ports)}", f"bond-mode {link.mode}"]
                own += [f"bond-{option.replace('_', '-')} {value}" for option, value in link.bond_options.items()]
                replaced |= {get_key(option) for option in own if option.startswith("bond-")}
                if self.find_bond_mode(name) != link.mode:
                    replaced |= {key for key in map(get_key, current) if not _suits_mode(key, link.mode)}
                defaults = [] if "bond-arp-interval" in set(map(get_key, current)) - replaced else ["bond-miimon 100"]
                defaults += self._find_primary(name, target.ports) if _suits_mode("bond-primary", link.mode) else []
            # ifupdown itself creates a VLAN that is named PARENT.ID.
            elif link.kind == VLAN and "." not in name:
                own.append(f"{ADD_VLAN}link {link.parent} type vlan id {link.id}")
        if target.mac:
            replaced |= {"hwaddress", "bridge-hw"}
        prefixes = (SET_MTU, ADD_VLAN) if target.defined else (SET_MTU,)
        kept = [option for option in current if get_key(option) not in replaced and not option.startswith(prefixes)]
        kept += [option for option in defaults if get_key(option) not in map(get_key, kept)]
        return own + kept + ([f"hwaddress {target.mac}"] if target.mac else [])

    def _find_primary(self, bond: str, ports: Sequence[str]) -> list[str]:
        """Return the bond-primary line, if any, of the ports that add themselves to a bond with bond-master."""
        members = (
            options for options in map(self._list_options, ports) if bond in _list_values(options, "bond-master")
        )
        return [option for options in members for option in options if get_key(option) == "bond-primary"][:1]

    def after(self, files: Mapping[str, str | None]) -> Ifupdown:
        """Return the configuration with these files in place."""
        return Ifupdown({path: files.get(path) or "" for path in self._files})

    def stop(self, names: Sequence[str]) -> list[list[str]]:
        """Return the commands that stop DHCP and run the operator's down hooks. Other scripts would delete bridges."""
        return [command for name in filter(self._uses_dhcp, names) for command in dhcp.stop_clients(name)] + [
            ["ifdown", "--no-scripts", "--ignore-errors", name]
            for name in names
            if any(get_key(option) in HOOKS[3:] for option in self._list_options(name))
        ]

    def move_leases(self, moves: Mapping[str, str]) -> list[list[str]]:
        """Return the commands that let each interface continue the DHCP lease of its predecessor."""
        return [dhcp.copy_leases(old, new) for old, new in moves.items() if self._uses_dhcp(old)]

    def await_start(self, name: str) -> list[list[str]]:
        """Return no commands: ifup returns when it is done."""
        return []

    def render_boot_wait(self, carrier: str) -> dict[str, str]:
        """Return no files: the boot waits for ifup."""
        return {}

    def keep_masters(self, links: Links) -> list[list[str]]:
        """Return no commands: ifup changes only the interfaces that it is given."""
        return []

    def start(self, names: Sequence[str], existing: AbstractSet[str], tolerant: bool) -> list[list[str]]:
        """Return the commands that apply the configuration to these interfaces."""
        ifup, commands = ["ifup", *(["--ignore-errors"] if tolerant else [])], []
        for name in filter(self._select, names):
            # For a VLAN named PARENT.ID, --force would configure the parent again, which takes a bond's ports down.
            forget = ["rm", "--force", f"/run/network/ifstate.{name}"]
            commands += [forget, [*ifup, name]] if "." in name else [[*ifup, "--force", name]]
            if self._uses_dhcp(name):
                commands[-1] = dhcp.detach(name, commands[-1])
        return commands
