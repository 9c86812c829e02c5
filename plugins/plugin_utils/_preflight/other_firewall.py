# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report third-party firewalls that block required traffic, which this collection's rules cannot reopen. No I/O."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.packet_filter import Packet, drops
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS, SYSTEM, Port, listening
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import get_string

from .._network.firewall import rules
from .findings import Finding

# The network drivers that add no rule to iptables, and those whose traffic does not cross a Linux bridge.
UNFILTERED_DRIVERS = ("bridge", "dummy")
SWITCHED_DRIVERS = ("ovswitch", "ovswitch_vxlan")
# Any port will do, because VMs may use all of them.
VM_PORT = 54321


@dataclass(frozen=True)
class Network:
    """The port table and the inventory settings from which the required connections are derived."""

    table: Sequence[Port]
    addresses: Mapping[str, str]
    # The collection's groups that each host is in.
    parts: Mapping[str, Sequence[str]]
    subnet: str = ""
    floating: str = ""
    # The values of configurable ports, by variable name.
    ports: Mapping[str, Any] = field(default_factory=dict)
    # The subnet of each dedicated network, and each host's address in it.
    subnets: Mapping[str, str] = field(default_factory=dict)
    dedicated: Mapping[str, Mapping[str, str]] = field(default_factory=dict)

    def find_subnet(self, address: str) -> str:
        """Return the subnet to which a host's address belongs."""
        found = (self.subnets[name] for name, hosts in self.dedicated.items() if address in hosts.values())
        return self.subnet if address in self.addresses.values() else next(found, self.subnet)

    @property
    def groups(self) -> dict[str, list[str]]:
        """The hosts of each group."""
        return {group: [name for name, parts in self.parts.items() if group in parts] for group in GROUPS}


def check_firewalls(name: str, filters: Sequence[Mapping[str, Any]], network: Network) -> list[Finding]:
    """Return an error for each firewall found by preflight_facts that drops required traffic."""
    filters = _select(filters, "input")
    needed = list(_list_required_connections(name, network)) if filters else []
    findings = []
    for item in filters:
        closed = [(ports, source) for ports, source, packet in needed if drops(item, packet)]
        peers = list(dict.fromkeys(ports for ports, source in closed if source))
        users = list(dict.fromkeys(ports for ports, source in closed if not source))
        if not closed:
            continue
        blocked = " and ".join(
            f"{who} on {', '.join(ports)}" for who, ports in (("other hosts", peers), ("users", users)) if ports
        )
        problem = f"it blocks {blocked}, and this collection's rules cannot override another firewall"
        numbers = [ports.partition("/")[0] for ports in users]
        subnets = list(dict.fromkeys(network.find_subnet(source) for _ports, source in closed if source))
        findings.append(
            Finding(
                "firewall",
                item["name"],
                name,
                problem,
                _suggest_commands(item, list(filter(None, subnets)), numbers),
            )
        )
    return findings


def _select(filters: Sequence[Mapping[str, Any]], hook: str) -> list[Mapping[str, Any]]:
    return [item for item in filters if item.get("hook", "input") == hook]


def _locate(item: Mapping[str, Any]) -> str:
    return f"{item['family']} {item['table']} {item['entry']}"


def check_outbound(name: str, filters: Sequence[Mapping[str, Any]], network: Network) -> list[Finding]:
    """Return an error for each firewall that drops the host's connections to the other hosts."""
    filters = _select(filters, "output")
    # One peer stands for all with the same groups.
    peers = {tuple(parts): peer for peer, parts in network.parts.items() if peer != name} if filters else {}
    own = {book.get(name) for book in (network.addresses, *network.dedicated.values())}
    needed = [one for peer in peers.values() for one in _list_required_connections(peer, network) if one[1] in own]
    findings = []
    for item in filters:
        closed = [(ports, source) for ports, source, packet in needed if drops(item, packet)]
        if not closed:
            continue
        template = {
            "ufw": "ufw allow out to {}",
            "iptables": "iptables -I OUTPUT -d {} -j ACCEPT",
            "nftables": f"nft insert rule {_locate(item)} ip daddr {{}} accept",
        }.get(item["name"], "")
        subnets = dict.fromkeys(network.find_subnet(source) for _ports, source in closed)
        commands = " && ".join(f"sudo {template.format(subnet)}" for subnet in subnets)
        advice = f"allow the traffic with `{commands}`" if template else "allow the traffic"
        problem = f"it blocks outgoing traffic to other hosts on {', '.join(dict(closed))}"
        findings.append(Finding("firewall", item["name"], name, problem, f"{advice}, {_FOLLOW_UP[item['name']]}"))
    return findings


def check_forwarding(name: str, filters: Sequence[Mapping[str, Any]], networks: Mapping[str, Any]) -> list[Finding]:
    """Return an error for each firewall that drops VMs' traffic, which br_netfilter sends through the forward hook."""
    drivers = {one: get_string(given, "VN_MAD") for one, given in networks.items()}
    bridges: dict[str, str | None] = {
        one: get_string(given, "BRIDGE") or "onebr0"
        for one, given in networks.items()
        if drivers[one] not in SWITCHED_DRIVERS
    }
    findings = []
    for item in _select(filters, "forward"):
        # For security groups, OpenNebula appends a rule that accepts bridged traffic before this policy applies.
        shared = item["name"] in ("iptables", "ufw") and item["table"] == "filter"
        dropped, by_rule = [], False
        for network, bridge in (bridges if networks else {"": None}).items():
            packet = Packet(4, None, "tcp", VM_PORT, bridge)
            explicit = drops({**item, "policy": "accept"}, packet)
            if explicit or (drops(item, packet) and (not shared or drivers.get(network) in UNFILTERED_DRIVERS)):
                dropped.append(network)
                by_rule |= explicit
        if dropped:
            problem = f"its chain {item['entry']} drops the VMs' traffic, which it also sees within a bridge"
            fix = _suggest_forwarding(item, dropped if shared and not by_rule else [], by_rule)
            findings.append(Finding("firewall", item["name"], name, problem, fix))
    return findings


def check_gateways(name: str, filters: Sequence[Mapping[str, Any]]) -> Iterator[Finding]:
    """Report each forward chain that drops a gateway's traffic, for which OpenNebula's driver adds no rule."""
    for item in _select(filters, "forward"):
        if drops(item, Packet(4, None, "tcp", VM_PORT, "onebr0")):
            problem = f"its chain {item['entry']} drops the gateways' traffic until a VM has started on the host"
            yield Finding("firewall", item["name"], name, problem, _suggest_forwarding(item, [], by_rule=False))


def _suggest_forwarding(item: Mapping[str, Any], unfiltered: Sequence[str], by_rule: bool) -> str:
    """Suggest no accepting rule for iptables or ufw, where it would precede and so disable the security groups."""
    kind, listing = item["name"], f"iptables -t {item['table']}"
    fixes = [f"set VN_MAD: fw for {', '.join(unfiltered)} in one_networks"] if unfiltered else []
    if kind == "nftables":
        rule = f"""nft 'insert rule {_locate(item)} meta iifkind "bridge" meta oifkind "bridge" accept'"""
        fixes.append(f"allow the traffic with `sudo {rule}`, {_FOLLOW_UP[kind]}")
    elif kind == "iptables" and by_rule:
        fixes.append(f"delete the DROP or REJECT rule that `sudo {listing} -S FORWARD` leads to, {_FOLLOW_UP[kind]}")
    elif kind == "iptables":
        fixes.append(
            f"run `sudo {listing} -P FORWARD ACCEPT` and make the change persistent: Docker sets DROP again at boot "
            "unless a file in /etc/sysctl.d has net.ipv4.ip_forward = 1"
        )
    else:
        fixes.append(_FOLLOW_UP[kind].removeprefix("or "))
    return ", or ".join(fixes)


def _list_required_connections(name: str, network: Network) -> Iterator[tuple[str, str, Packet]]:
    """Yield a host's required connections: port label, source address (empty for users) and a sample packet."""
    own = ipaddress.ip_address(network.addresses[name]).version
    groups = network.groups
    for port in network.table:
        if port.service in SYSTEM and listening(port, set(network.parts[name])):
            for host in dict.fromkeys(host for group in port.sources for host in groups.get(group, ()) if host != name):
                source = network.addresses[host]
                yield f"{port.number}/tcp", source, Packet(own, source, "tcp", port.number)
    required = [port for port in network.table if port.required]
    for rule in rules(
        required, name, groups, network.addresses, network.ports, network.floating, (), network.dedicated
    ):
        ports, protocol = rule["ports"], rule["protocol"]
        label = f"{ports}/{protocol}" if ports else protocol
        first = int(ports.partition("-")[0]) if ports else None
        for source in [""] if rule["open"] else [*rule["ip"], *rule["ip6"]]:
            yield label, source, Packet(own, source or None, protocol, first)


def _suggest_commands(item: Mapping[str, Any], subnets: Sequence[str], ports: Sequence[str]) -> str:
    """Return advice with the commands that allow the subnets and open the public ports in a firewall."""
    kind, port_list = item["name"], ",".join(ports)
    place = _locate(item)
    family = "ip6" if ":" in "".join(subnets) else "ip"
    program = "ip6tables" if item["family"] == "ip6" else "iptables"
    allow_subnet, open_ports = {
        "ufw": ["ufw allow from SUBNET", f"ufw allow {port_list}/tcp"],
        "firewalld": [
            "firewall-cmd --permanent --zone=trusted --add-source=SUBNET",
            f"firewall-cmd --permanent {' '.join(f'--add-port={port}/tcp' for port in ports)}",
        ],
        "iptables": [
            f"{program} -I INPUT -s SUBNET -j ACCEPT",
            f"{program} -I INPUT -p tcp -m multiport --dports {port_list} -j ACCEPT",
        ],
        "nftables": [
            f"nft insert rule {place} {family} saddr SUBNET accept",
            f"nft insert rule {place} tcp dport '{{ {port_list} }}' accept",
        ],
    }[kind]
    chosen = [allow_subnet.replace("SUBNET", subnet) for subnet in subnets] + ([open_ports] if ports else [])
    if kind == "firewalld":
        chosen.append("firewall-cmd --reload")
    return f"allow the traffic with `{' && '.join(f'sudo {command}' for command in chosen)}`, {_FOLLOW_UP[kind]}"


_DISABLE = "or disable it with `{}`: this collection restricts the cloud's ports with its own rules"
_FOLLOW_UP = {
    "ufw": _DISABLE.format("sudo ufw disable"),
    "firewalld": _DISABLE.format("sudo systemctl disable --now firewalld"),
    "iptables": "and make the change persistent, for example with `sudo netfilter-persistent save`",
    "nftables": "and add the same rules to the persistent ruleset, such as /etc/nftables.conf",
}
