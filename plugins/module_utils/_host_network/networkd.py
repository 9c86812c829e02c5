# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render systemd-networkd's files. They sort before those of the system and of netplan, which stay unchanged."""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet

from . import bonds
from .declaration import Problem, choose_interim_mtu
from .links import BOND, BRIDGE, VLAN, Link, Links, Target, list_foreign, map_moves, strip_prefix
from .quoting import quote

PREFIX = "/etc/systemd/network/00-nebula-ha-"
NETPLAN_WAIT = "/run/systemd/system/systemd-networkd-wait-online.service.d/10-netplan.conf"
OWN_WAIT = "/etc/systemd/system/systemd-networkd-wait-online.service.d/20-nebula-ha.conf"
MTU_UNIT = "/etc/systemd/system/nebula-bridge-mtu.service"
MTU_DROP_IN = "/etc/systemd/system/systemd-networkd.service.d/nebula-bridge-mtu.conf"
_WAIT_ONLINE = "/lib/systemd/systemd-networkd-wait-online"
_HEADER = "# Written by nebula.ha.host_network, which keeps changes to the IP settings.\n"
# Sections and keys of [Network] that configure the device.
_DEVICE_SECTIONS = ("Link", "Bridge", "BridgeFDB", "BridgeMDB", "BridgeVLAN", "SR-IOV")
_DEVICE_KEYS = (
    *("Bond", "Bridge", "VLAN", "MACVLAN", "MACVTAP", "IPVLAN", "VXLAN", "KeepMaster"),
    *("PrimarySlave", "ActiveSlave", "BindCarrier", "LLDP", "EmitLLDP"),
)
# The IP settings of systemd 252 to 257, which move with the address.
_IP_SECTION = re.compile(r"Address|Neighbor|Route|RoutingPolicyRule|NextHop|(DHCP|IPv6)\w*")
_IP_KEY = re.compile(
    r"(IPv[46]|DHCP|DNS|Multicast)\w*|Address|Gateway|(Use)?Domains|NTP|LLMNR|LinkLocalAddressing|DefaultRouteOnDevice"
    r"|IPForward|IPMasquerade|ProxyARP|ConfigureWithoutCarrier|IgnoreCarrierLoss|KeepConfiguration|Description"
    r"|VRF|Tunnel|L2TP|Xfrm"
)
# The IP settings whose values may name an interface.
_NAMING_KEYS = ("IncomingInterface", "OutgoingInterface", "UplinkInterface", "MultiPathRoute", "DNS", "Label")
_BOND_KEYS = {
    "lacp_rate": "LACPTransmitRate",
    "xmit_hash_policy": "TransmitHashPolicy",
    "ad_select": "AdSelect",
    "ad_actor_sys_prio": "AdActorSystemPriority",
    "ad_actor_system": "AdActorSystem",
    "ad_user_port_key": "AdUserPortKey",
    "arp_interval": "ARPIntervalSec",
    "arp_ip_target": "ARPIPTargets",
    "arp_validate": "ARPValidate",
    "arp_missed_max": "ARPMissedMax",
    "tlb_dynamic_lb": "DynamicTransmitLoadBalancing",
    "packets_per_slave": "PacketsPerSlave",
}
# The keys that both [NetDev] and a .network file's [Link] have.
_SHARED_KEYS = ("MACAddress", "MTUBytes")
_MASTER_KEYS = ("Bond", "Bridge", "VRF", "BatmanAdvanced", "KeepMaster")
_WRITE_KEEP_MASTER = r'mkdir -p "$1" && printf "[Network]\nKeepMaster=yes\n" >"$1/nebula-ha.conf"'
_NO_IP = (("LinkLocalAddressing", "no"), ("IPv6AcceptRA", "no"))

Entry = tuple[str, str]
Section = tuple[str, list[Entry]]


def parse(content: str) -> list[Section]:
    """Split a file into sections, which may repeat."""
    sections: list[Section] = []
    lines = (line.strip() for line in content.split("\n"))
    for line in "\n".join(line for line in lines if not line.startswith(("#", ";"))).replace("\\\n", " ").split("\n"):
        key, equals, value = line.partition("=")
        if line.startswith("[") and line.endswith("]"):
            sections.append((line[1:-1], []))
        elif equals and sections:
            sections[-1][1].append((key.strip(), value.strip()))
    return sections


def format_sections(sections: Sequence[Section]) -> str:
    """Format the sections that are not empty."""
    return _HEADER + "".join(
        f"\n[{name}]\n" + "".join(f"{key}={value}\n" for key, value in entries) for name, entries in sections if entries
    )


def _select(sections: Sequence[Section], name: str) -> list[Entry]:
    return [entry for section, entries in sections if section == name for entry in entries]


def _list_effective(content: str) -> list[Section]:
    """Parse a file without what [NetDev] repeats of the .network file, for which no interface needs a restart."""
    return [
        (name, [entry for entry in entries if name != "NetDev" or entry[0] not in _SHARED_KEYS])
        for name, entries in parse(content)
    ]


def pin_mtu(bridge: str, mtu: int) -> list[list[str]]:
    """Return the commands that keep a bridge from following the smallest MTU of its ports, such as a VM's."""
    return [["ip", "link", "set", "dev", bridge, "mtu", str(value)] for value in (choose_interim_mtu(mtu), mtu)]


def pin_new_mtu(bridge: str, mtu: int) -> list[list[str]]:
    """Return the commands that pin the MTU of a bridge that networkd is creating, even if it gets no carrier."""
    wait = f"until test -d {shlex.quote(f'/sys/class/net/{bridge}')}; do sleep 0.1; done"
    return [["timeout", "15", "sh", "-c", wait], *pin_mtu(bridge, mtu)]


def _render_mtu_unit(bridges: Mapping[str, int]) -> dict[str, str | None]:
    """Return the unit that pins the bridges' MTUs at boot, which networkd's own files cannot do."""
    if not bridges:
        return dict.fromkeys((MTU_UNIT, MTU_DROP_IN))
    header, name = "# Written by nebula.ha.host_network.", posixpath.basename(MTU_UNIT)
    lines = [header, "[Unit]", "Description=Keep the bridges from following their ports' MTU"]
    lines += ["After=systemd-networkd.service", "[Service]", "Type=oneshot", "RemainAfterExit=yes"]
    for bridge, mtu in sorted(bridges.items()):
        lines += [f"ExecStart=-{shlex.join(command)}" for command in pin_new_mtu(bridge, mtu)]
    return {MTU_UNIT: "\n".join([*lines, ""]), MTU_DROP_IN: f"{header}\n[Unit]\nWants={name}\n"}


def _rename(sections: Sequence[Section], old: str, new: str) -> list[Section]:
    pattern = re.compile(rf"(?<![\w.-]){re.escape(old)}(?![\w.-])")
    return [
        (name, [(key, pattern.sub(new, value) if key in _NAMING_KEYS else value) for key, value in entries])
        for name, entries in sections
    ]


def _list_unknown(sections: Sequence[Section]) -> Iterator[str]:
    """Yield the lines that are known neither as settings of the device nor as IP settings."""
    for name, entries in sections:
        if name == "Network":
            yield from (
                f"{key}={value}" for key, value in entries if not (key in _DEVICE_KEYS or _IP_KEY.fullmatch(key))
            )
        elif name not in ("Match", *_DEVICE_SECTIONS) and not _IP_SECTION.fullmatch(name):
            yield f"[{name}]"


def find_netdev_name(content: str) -> str:
    """Return the interface that a .netdev file creates, or an empty string."""
    return dict(_select(parse(content), "NetDev")).get("Name", "")


class Networkd:
    """The .network and .netdev file in effect for each interface, as its path and its content with all drop-ins.

    `iaids` has the IAID of each interface's DHCP lease.
    """

    rebuilds_bonds = False
    packages: Mapping[str, str] = {}

    def __init__(
        self,
        networks: Mapping[str, tuple[str, str]],
        files: Mapping[str, str],
        netdevs: Mapping[str, tuple[str, str]] | None = None,
        iaids: Mapping[str, int] | None = None,
    ) -> None:
        self._networks, self._files, self._netdevs, self._iaids = networks, files, netdevs or {}, iaids or {}

    def _read(self, name: str) -> list[Section]:
        return parse(self._files.get(f"{PREFIX}{name}.network") or self._networks.get(name, ("", ""))[1])

    def _read_netdev(self, name: str) -> list[Section]:
        return parse(self._files.get(f"{PREFIX}{name}.netdev") or self._netdevs.get(name, ("", ""))[1])

    def find_bond_mode(self, name: str) -> str:
        """Return the mode that the configuration gives a bond, or an empty string."""
        mode = dict(_select(self._read_netdev(name), "Bond")).get("Mode", "")
        return mode if mode in bonds.MODES else ""

    def knows(self, name: str) -> bool:
        """Return whether networkd manages an interface."""
        return bool(self._read(name))

    def find_obstacle(self, name: str) -> str:
        """Return why an interface's configuration cannot be taken over, or an empty string."""
        for suffix, found in (("network", self._networks), ("netdev", self._netdevs)):
            path, own = found.get(name, ("", ""))[0], f"{PREFIX}{name}.{suffix}"
            if path and posixpath.basename(path) < posixpath.basename(own):
                return f"{path} sorts before {own}"
        return ""

    def check_lines(
        self, targets: Mapping[str, Target], links: Links, former: AbstractSet[str], declared: AbstractSet[str]
    ) -> Iterator[Problem]:
        """Report the unknown settings of the interfaces that give up their IP settings."""
        for name in sorted({*map_moves(targets), *(name for name in targets if name not in targets[name].sources)}):
            own = f"{PREFIX}{name}.network"
            path = own if own in self._files else self._networks.get(name, ("", ""))[0]
            for line in _list_unknown(self._read(name)):
                setting = f"{quote(line)} belongs ({path} or a drop-in)"
                problem = f"{name} gives up its IP settings, and site does not know where {setting}"
                fix = f"remove it, run site, and add it to a drop-in for the right one of {PREFIX}*.network"
                yield Problem(problem, fix)

    def render(
        self, targets: Mapping[str, Target], links: Links, removed: AbstractSet[str], declared: AbstractSet[str]
    ) -> tuple[dict[str, str | None], set[str]]:
        """Return the new files, with None for those to delete, and the interfaces whose configuration changes."""
        files: dict[str, str | None] = {
            f"{PREFIX}{name}.{suffix}": None for name in sorted(removed) for suffix in ("netdev", "network")
        }
        changed = set()
        for name, target in targets.items():
            network = self._build_network(name, targets, removed, declared)
            own = {f"{PREFIX}{name}.network": network}
            if target.defined:
                own[f"{PREFIX}{name}.netdev"] = _build_netdev(name, target.link, self._read_netdev(name), network)
            for path, sections in own.items():
                files[path] = format_sections(sections)
                if _list_effective(files[path] or "") != _list_effective(self._files.get(path, "")):
                    changed.add(name)
        bridges = {name: one.link.mtu for name, one in targets.items() if one.defined and one.link.kind == BRIDGE}
        return {**files, **_render_mtu_unit(bridges)}, changed

    def _build_network(
        self, name: str, targets: Mapping[str, Target], removed: AbstractSet[str], declared: AbstractSet[str]
    ) -> list[Section]:
        target, current = targets[name], self._read(name)
        replaced = {"MTUBytes", "KeepMaster", *(["Bond", "Bridge"] if target.rewired else [])}
        link = [(key, value) for key, value in _select(current, "Link") if key not in replaced]
        if target.mac:
            link = [*(entry for entry in link if entry[0] != "MACAddress"), ("MACAddress", target.mac)]
        defined = {other for other in targets if targets[other].defined}
        device = [
            (key, value)
            for key, value in _select(current, "Network")
            if key in _DEVICE_KEYS and key not in replaced and not (key == "VLAN" and value in {*removed, *defined})
        ]
        device += [("VLAN", other) for other in sorted(defined) if targets[other].link.parent == name]
        if target.rewired and target.link.master:
            device.append(("Bond" if targets[target.link.master].link.kind == BOND else "Bridge", target.link.master))
        elif not {"Bond", "Bridge"} & {key for key, _entries in device}:
            # OpenNebula may add the interface to a bridge, as a network's PHYDEV.
            device.append(("KeepMaster", "yes"))
        network, sections = self._collect_ip_settings(name, target, declared)
        return [
            ("Match", [("Name", name)]),
            ("Link", [*link, ("MTUBytes", str(target.link.mtu))]),
            ("Network", network + device),
            *(section for section in current if section[0] in _DEVICE_SECTIONS[1:]),
            *sections,
        ]

    def _collect_ip_settings(
        self, name: str, target: Target, declared: AbstractSet[str]
    ) -> tuple[list[Entry], list[Section]]:
        """Return the IP settings in [Network], and the sections with all others."""
        network: list[Entry] = []
        sections: list[Section] = []
        for source in target.sources:
            found = _rename(self._read(source), source, name)
            entries = [entry for entry in _select(found, "Network") if entry[0] not in _DEVICE_KEYS]
            entries = [(key, value) for key, value in entries if key != "Address" or value not in declared]
            if tuple(entries) != _NO_IP:
                network += entries
            sections += [section for section in found if section[0] not in ("Match", "Network", *_DEVICE_SECTIONS)]
            # The default IAID depends on the interface's name, so the DHCP server would see another client.
            pinned = "IAID" in dict(_select(sections, "DHCPv4") + _select(sections, "DHCP"))
            if source != name and source in self._iaids and not pinned:
                sections.append(("DHCPv4", [("IAID", str(self._iaids[source]))]))
        foreign = list_foreign(target, declared)
        sections = [item for item in sections if strip_prefix(dict(item[1]).get("Address", "")) not in foreign]
        present = {strip_prefix(value) for key, value in network + _select(sections, "Address") if key == "Address"}
        added = [("Address", address) for address in target.added if strip_prefix(address) not in present]
        return (network or list(_NO_IP)) + added, sections

    def after(self, files: Mapping[str, str | None]) -> Networkd:
        """Return the configuration with these files in place."""
        return Networkd(self._networks, {path: content for path, content in files.items() if content}, self._netdevs)

    def stop(self, names: Sequence[str]) -> list[list[str]]:
        """Return no commands: networkd has no hooks."""
        return []

    def move_leases(self, moves: Mapping[str, str]) -> list[list[str]]:
        """Return no commands: the files have the client identifier."""
        return []

    def await_start(self, name: str) -> list[list[str]]:
        """Return the command that waits until networkd has configured an interface."""
        return [[_WAIT_ONLINE, f"--interface={name}:off", "--timeout=15"]]

    def render_boot_wait(self, carrier: str) -> dict[str, str]:
        """Return the drop-in that replaces netplan's wait for interfaces that may no longer have an address."""
        if not self._files.keys() & {NETPLAN_WAIT, OWN_WAIT}:
            return {}
        command = f"{_WAIT_ONLINE} --interface={carrier}:routable"
        return {OWN_WAIT: f"# Written by nebula.ha.host_network.\n[Service]\nExecStart=\nExecStart={command}\n"}

    def keep_masters(self, links: Links) -> list[list[str]]:
        """Return the commands that keep interfaces in OpenNebula's bridges when networkd reloads.

        A reload reconfigures all of netplan's interfaces, because each daemon-reload rewrites their files. The drop-ins
        must outlast a rollback, which reloads too. They are in /run, and so vanish with those bridges at the next boot.
        """
        names = set()
        for name, (path, content) in self._networks.items():
            master = links.get(name, Link()).master
            keys = dict(_select(parse(content), "Network"))
            if master and not self.knows(master) and not any(keys.get(key) for key in _MASTER_KEYS):
                names.add(posixpath.basename(path))
        return [["sh", "-c", _WRITE_KEEP_MASTER, "-", f"/run/systemd/network/{name}.d"] for name in sorted(names)]

    def start(self, names: Sequence[str], existing: AbstractSet[str], tolerant: bool) -> list[list[str]]:
        """Return the commands that apply the configuration. A restart of networkd would affect all interfaces."""
        return [["networkctl", "reload"], *(["networkctl", "reconfigure", name] for name in names if name in existing)]


def _build_bond(link: Link, current: Sequence[Entry]) -> list[Entry]:
    declared = {_BOND_KEYS[option]: value for option, value in link.bond_options.items()}
    dropped = {"Mode"}
    if dict(current).get("Mode", "balance-rr") != link.mode:
        # The kernel does not create a bond with an option that its mode lacks, such as ARP monitoring with 802.3ad.
        dropped |= {key for option, key in _BOND_KEYS.items() if link.mode not in bonds.list_modes(option)}
    entries = [("Mode", link.mode), *((key, declared.get(key, value)) for key, value in current if key not in dropped)]
    entries += [entry for entry in declared.items() if entry not in entries]
    monitored = dict(entries).keys() & {"MIIMonitorSec", "ARPIntervalSec"}
    return entries if monitored else [*entries, ("MIIMonitorSec", "100ms")]


def _build_netdev(name: str, link: Link, current: Sequence[Section], network: Sequence[Section]) -> list[Section]:
    """Merge the declaration into the current .netdev file, which the new one shadows.

    From systemd 257 on, a restart of networkd applies this file to the existing interface, and not the .network file
    after it. Both must therefore have the same MTU and MAC address.
    """
    if dict(_select(current, "NetDev")).get("Kind") != link.kind:
        current = []
    shared = {key: value for key, value in _select(network, "Link") if key in _SHARED_KEYS}
    device = [entry for entry in _select(current, "NetDev") if entry[0] not in ("Name", "Kind", *shared)]
    # A VLAN cannot be created with a larger MTU than its parent has at that moment.
    device += [(key, value) for key, value in shared.items() if key != "MTUBytes" or link.kind == BRIDGE]
    section = {BOND: "Bond", BRIDGE: "Bridge", VLAN: "VLAN"}[link.kind]
    details = _select(current, section)
    if link.kind == BOND:
        details = _build_bond(link, details)
    elif link.kind == VLAN:
        details = [("Id", str(link.id)), *(entry for entry in details if entry[0] != "Id")]
    elif "STP" not in dict(details):
        details.append(("STP", "no"))
    return [("NetDev", [("Name", name), ("Kind", link.kind), *device]), (section, details)]
