# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and edit ifupdown's configuration. The managed interfaces are in a block at the top of the main file."""

from __future__ import annotations

import posixpath
import re
from dataclasses import dataclass
from typing import AbstractSet, Dict, Iterator, List, Mapping, Optional, Sequence, Set, Tuple

from .links import BOND, BRIDGE, VLAN, Links, Target, list_foreign, list_stack, sort_for_start, strip_prefix

MAIN = "/etc/network/interfaces"
BEGIN, END = "# BEGIN nebula.ha.host_network", "# END nebula.ha.host_network"
DISABLED = "#nebula.ha# "
CLOUD_INIT = "/etc/cloud/cloud.cfg.d/99-nebula-ha-network.cfg"
_KEYWORD = re.compile(r"iface|mapping|auto|allow-.*|source|source-dir(ectory)?|rename|no-auto-down|no-scripts")
_HOOKS = ("pre-up", "up", "post-up", "pre-down", "down", "post-down")
# Options and commands that configure the device. All others are IP settings, which move with the address.
_DEVICE_OPTION = re.compile(r"mtu|hwaddress|slaves|(bond|bridge|vlan|ethernet|link|offload|hardware)-.*")
_DEVICE_COMMAND = re.compile(r"\b(ethtool|mii-tool|tc|brctl|ifenslave|ip l(ink)?)\b|/sys/class/net/")
_SET_MTU = "post-up ip link set dev $IFACE mtu "
_ADD_VLAN = "pre-up test -d /sys/class/net/$IFACE || ip link add name $IFACE "
_PORT_LISTS = ("bridge-ports", "bond-slaves", "slaves")
_ADDRESS_OPTIONS = ("address", "netmask", "broadcast", "gateway")


@dataclass(frozen=True)
class Stanza:
    """The words of a stanza's first line, its options, and the numbers of all these lines."""

    words: Tuple[str, ...]
    options: Tuple[str, ...] = ()
    lines: Tuple[int, ...] = ()

    @property
    def interface(self) -> str:
        """The interface that an iface stanza configures, also through an alias such as eth0:1."""
        return self.words[1].partition(":")[0] if self.words[0] == "iface" and len(self.words) > 1 else ""


def parse(content: str) -> List[Stanza]:
    """Split a file into stanzas."""
    stanzas: List[Stanza] = []
    joined = ""
    numbers: Tuple[int, ...] = ()
    for index, line in enumerate([*content.split("\n"), ""]):
        if not numbers and (not line.strip() or line.lstrip().startswith("#")):
            continue
        joined, numbers = joined + line.rstrip(), (*numbers, index)
        if joined.endswith("\\"):
            joined = joined[:-1]
            continue
        words = tuple(joined.split())
        if words and _KEYWORD.fullmatch(words[0]):
            stanzas.append(Stanza(words, (), numbers))
        elif words and stanzas:
            last = stanzas[-1]
            stanzas[-1] = Stanza(last.words, (*last.options, joined.strip()), last.lines + numbers)
        joined, numbers = "", ()
    return stanzas


def list_includes(path: str, content: str) -> Iterator[Tuple[str, bool]]:
    """Yield the glob pattern of each source line, and whether it names directories."""
    for stanza in parse(content):
        if stanza.words[0].startswith("source"):
            for pattern in stanza.words[1:]:
                yield posixpath.join(posixpath.dirname(path), pattern), stanza.words[0] != "source"


def _get_key(option: str) -> str:
    return option.split(maxsplit=1)[0].replace("_", "-")


def _is_device_option(option: str) -> bool:
    key = _get_key(option)
    return bool(_DEVICE_COMMAND.search(option) if key in _HOOKS else _DEVICE_OPTION.fullmatch(key))


def _list_addresses(options: Sequence[str]) -> List[str]:
    return [strip_prefix(option.split()[-1]) for option in options if _get_key(option) == "address"]


def _remove_block(content: str) -> str:
    return re.sub(rf"(?ms)^{re.escape(BEGIN)}$.*?^{re.escape(END)}$\n?", "", content)


def disable(content: str, names: AbstractSet[str]) -> str:
    """Comment out the stanzas of these interfaces. Their auto lines stay: only the first one counts at boot."""
    lines = content.split("\n")
    for stanza in parse(content):
        keyword, *listed = stanza.words
        rest = listed
        if keyword.startswith("allow-"):
            rest = [name for name in listed if name.partition(":")[0] not in names]
        elif keyword == "auto":
            rest = [name for name in listed if ":" not in name or name.partition(":")[0] not in names]
        if stanza.interface in names or rest != listed:
            lines = [DISABLED + line if index in stanza.lines else line for index, line in enumerate(lines)]
            if rest and rest != listed:
                lines[stanza.lines[0]] = f"{keyword} {' '.join(rest)}\n{lines[stanza.lines[0]]}"
    return "\n".join(lines)


class Ifupdown:
    """The configuration in /etc/network/interfaces and in the files that it includes."""

    # ifenslave's hook cannot configure a bond that has ports.
    rebuilds_bonds = True
    packages: Mapping[str, str] = {BOND: "ifenslave", BRIDGE: "bridge-utils"}

    def __init__(self, files: Mapping[str, str], cloud_init: bool = False) -> None:
        self._files, self._cloud_init = files, cloud_init
        self._stanzas = [stanza for content in files.values() for stanza in parse(content)]

    def _select(self, name: str) -> List[Stanza]:
        return [stanza for stanza in self._stanzas if stanza.interface == name]

    def knows(self, name: str) -> bool:
        """Return whether the configuration has a stanza for an interface, or lists it as a port."""
        options = (option for stanza in self._stanzas for option in stanza.options)
        return bool(self._select(name)) or any(_get_key(o) in _PORT_LISTS and name in o.split() for o in options)

    def find_obstacle(self, name: str) -> str:
        """Return why an interface's configuration cannot be taken over, or an empty string."""
        for path, content in self._files.items():
            for stanza in parse(content):
                if stanza.words[0] == "mapping" and name in stanza.words:
                    return f"{path} configures it with a mapping"
                if stanza.interface == name and (len(stanza.words) != 4 or stanza.words[2] == "inherits"):
                    return f"{path} configures it with `{' '.join(stanza.words)}`, which is not supported"
                if stanza.interface == name and not path.startswith("/etc/"):
                    return f"its configuration is in {path}, outside /etc"
        return ""

    def render(
        self, targets: Mapping[str, Target], links: Links, removed: AbstractSet[str], declared: AbstractSet[str]
    ) -> Tuple[Dict[str, Optional[str]], Set[str]]:
        """Return the new files, and the interfaces whose configuration changes.

        `links` is the planned state. `declared` has the addresses that the inventory sets, or did set.
        """
        files = {path: disable(_remove_block(old), {*targets, *removed}) for path, old in self._files.items()}
        block, changed = [BEGIN], set()
        others = (stanza.words for content in files.values() for stanza in parse(content))
        automatic = {name for keyword, *names in others if keyword == "auto" for name in names}
        # ifup follows the first auto line of each interface, so the block orders all that the managed ones need.
        for name in sort_for_start({lower for upper in targets for lower in list_stack(upper, links)}, links):
            if name not in targets:
                block += [f"auto {name}", ""] if name in automatic else []
                continue
            stanzas = self._build_stanzas(name, targets[name], declared)
            if stanzas != [(stanza.words, stanza.options) for stanza in self._select(name)]:
                changed.add(name)
            # A bond adds its ports, but does not run their stanzas. With allow-BOND, start() would run them twice.
            block.append(f"auto {name}")
            for words, options in stanzas:
                block += [" ".join(words), *(f"    {option}" for option in options)]
            block.append("")
        files[MAIN] = "\n".join([*block, END, "", files[MAIN].lstrip("\n")])
        if self._cloud_init:
            files[CLOUD_INIT] = "# Written by nebula.ha.host_network.\nnetwork: {config: disabled}\n"
        return dict(files), changed

    def _build_stanzas(
        self, name: str, target: Target, declared: AbstractSet[str]
    ) -> List[Tuple[Tuple[str, ...], Tuple[str, ...]]]:
        found: List[Tuple[Tuple[str, ...], List[str]]] = []
        for source in target.sources:
            for stanza in self._select(source):
                options = [option for option in stanza.options if not _is_device_option(option)]
                method = stanza.words[2:]
                if list_foreign(target, declared).intersection(_list_addresses(options)):
                    method = (method[0], "manual")
                    options = [option for option in options if _get_key(option) not in _ADDRESS_OPTIONS]
                ours = len(options) == 1 and options[0].split()[-1] in declared and _list_addresses(options)
                if not ours and (options or method[1] != "manual"):
                    pattern = rf"(?<![\w.-]){re.escape(source)}(?![\w.-])"
                    found.append((method, [re.sub(pattern, name, option) for option in options]))
        present = {address for _family, options in found for address in _list_addresses(options)}
        for address in target.added:
            if strip_prefix(address) not in present:
                found.append((("inet6" if ":" in address else "inet", "static"), [f"address {address}"]))
        # Only these methods apply mtu and hwaddress.
        if not found or found[0][0] not in (("inet", "static"), ("inet", "manual")):
            found.insert(0, (("inet", "manual"), []))
        found[0][1].extend(self._build_device_options(name, target))
        return [(("iface", name, *method), tuple(options)) for method, options in found]

    def _build_device_options(self, name: str, target: Target) -> List[str]:
        link = target.link
        current = [option for stanza in self._select(name) for option in stanza.options if _is_device_option(option)]
        # bridge-utils would apply the option mtu to the ports too, where VLANs may need a larger one.
        own = [f"{_SET_MTU}{link.mtu}" if link.kind == BRIDGE else f"mtu {link.mtu}"]
        replaced = {"mtu", *(["bond-master"] if target.rewired else [])}
        defaults = []
        if target.defined:
            replaced |= {*_PORT_LISTS, "bond-mode", "vlan-raw-device"}
            if link.kind == BRIDGE:
                own.append(f"bridge_ports {' '.join(target.ports) or 'none'}")
                defaults = ["bridge_stp off", "bridge_fd 0"]
            elif link.kind == BOND:
                own += [f"bond-slaves {' '.join(target.ports)}", f"bond-mode {link.mode}"]
                defaults = [] if "bond-arp-interval" in map(_get_key, current) else ["bond-miimon 100"]
            # ifupdown itself creates a VLAN that is named PARENT.ID.
            elif link.kind == VLAN and "." not in name:
                own.append(f"{_ADD_VLAN}link {link.parent} type vlan id {link.id}")
        if target.mac:
            replaced |= {"hwaddress", "bridge-hw"}
        prefixes = (_SET_MTU, _ADD_VLAN) if target.defined else (_SET_MTU,)
        kept = [option for option in current if _get_key(option) not in replaced and not option.startswith(prefixes)]
        kept += [option for option in defaults if _get_key(option) not in map(_get_key, kept)]
        return own + kept + ([f"hwaddress {target.mac}"] if target.mac else [])

    def after(self, files: Mapping[str, Optional[str]]) -> Ifupdown:
        """Return the configuration with these files in place."""
        return Ifupdown({path: files.get(path) or "" for path in self._files})

    def stop(self, names: Sequence[str]) -> List[List[str]]:
        """Return the commands that run the operator's down hooks. The packages' scripts would delete bridges."""
        return [
            ["ifdown", "--no-scripts", "--ignore-errors", name]
            for name in names
            if any(_get_key(option) in _HOOKS[3:] for stanza in self._select(name) for option in stanza.options)
        ]

    def await_start(self, name: str) -> List[List[str]]:
        """Return no commands: ifup returns when it is done."""
        return []

    def render_boot_wait(self, carrier: str) -> Dict[str, str]:
        """Return no files: the boot waits for ifup."""
        return {}

    def keep_masters(self, links: Links) -> List[List[str]]:
        """Return no commands: ifup changes only the interfaces that it is given."""
        return []

    def start(self, names: Sequence[str], existing: AbstractSet[str], tolerant: bool) -> List[List[str]]:
        """Return the commands that apply the configuration to these interfaces."""
        ifup, commands = ["ifup", *(["--ignore-errors"] if tolerant else [])], []
        for name in filter(self._select, names):
            # For a VLAN named PARENT.ID, --force would configure the parent again, which takes a bond's ports down.
            forget = ["rm", "--force", f"/run/network/ifstate.{name}"]
            commands += [forget, [*ifup, name]] if "." in name else [[*ifup, "--force", name]]
        return commands
