"""A lab's bridge, its NAT to the package mirror, and the route that keeps its packets on the lab server."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab.hosts.plan import Host, Lab, LabError
from lab.hosts.run import run, succeeds

MAX_METRIC = "4294967295"  # the highest metric, so the bridge's own route wins while the bridge exists


@dataclass(frozen=True)
class UsedNetwork:
    network: ipaddress.IPv4Network
    why: str


def list_local_networks(routes: list[dict[str, Any]], addresses: list[dict[str, Any]], lab: Lab) -> list[UsedNetwork]:
    """Return the networks in use on the lab server, except the lab's own, from `ip -j route` and `ip -j addr`."""
    found = []
    for route in routes:
        if route["dst"] == "default" or route.get("dev") == lab.bridge:
            continue
        network = ipaddress.IPv4Network(str(route["dst"]))
        if route.get("type") == "unreachable" and network == lab.subnet:
            continue
        found.append(
            UsedNetwork(network, f"a local route via {route.get('dev', route.get('type', 'an unknown device'))}")
        )
    for link in addresses:
        if link["ifname"] == lab.bridge:
            continue
        for entry in link["addr_info"]:
            network = ipaddress.IPv4Network(f"{entry['local']}/{entry['prefixlen']}", strict=False)
            found.append(UsedNetwork(network, f"the address {entry['local']} on {link['ifname']}"))
    return found


def subnet_conflict(subnet: ipaddress.IPv4Network, taken: Iterable[UsedNetwork]) -> str | None:
    for other in taken:
        if subnet.overlaps(other.network):
            return f"The lab's subnet {subnet} overlaps {other.network} ({other.why}): choose another with LAB_SUBNET."
    return None


def check_subnet(lab: Lab, others: Iterable[UsedNetwork]) -> None:
    routes = json.loads(run(["ip", "-j", "-4", "route", "show", "table", "all"]) or "[]")
    addresses = json.loads(run(["ip", "-j", "-4", "addr", "show"]) or "[]")
    error = subnet_conflict(lab.subnet, [*others, *list_local_networks(routes, addresses, lab)])
    if error:
        raise LabError(error)


def rules(lab: Lab) -> str:
    return (
        f"table ip {lab.table}\n"
        f"delete table ip {lab.table}\n"
        f"table ip {lab.table} {{\n"
        "  chain postrouting {\n"
        "    type nat hook postrouting priority srcnat; policy accept;\n"
        f"    ip saddr {lab.subnet} ip daddr != {{ {lab.subnet}, 224.0.0.0/4 }} masquerade\n"
        "  }\n"
        "}\n"
    )


def check_kernel(lab: Lab) -> None:
    try:
        run(["nft", "--check", "-f", "-"], stdin=rules(lab))
    except LabError as error:
        raise LabError(f"The kernel rejects the NAT rule that the hosts need to reach packages: {error}") from error


def up(lab: Lab) -> None:
    """Create the missing parts of the lab's network."""
    # Add the route before the bridge, so that no packet can ever leave the lab server.
    if not succeeds(["ip", "route", "replace", "unreachable", str(lab.subnet), "metric", MAX_METRIC]):
        raise LabError(
            f"Cannot add an unreachable route for {lab.subnet}, which keeps the lab's packets on the lab server."
        )
    if not has_link(lab.bridge):
        # Without its own MAC address a bridge takes that of a port, and changes it when that host is powered off.
        mac = bytes([0xFE, 0, *lab.gateway.packed]).hex(":")
        run(["ip", "link", "add", lab.bridge, "address", mac, "type", "bridge", "forward_delay", "0"])
    run(["ip", "address", "replace", f"{lab.gateway}/{lab.subnet.prefixlen}", "dev", lab.bridge])
    run(["ip", "link", "set", lab.bridge, "up"])
    for host in lab.hosts:  # a recreated bridge has lost the ports of running hosts
        for link in filter(has_link, host.links):
            run(["ip", "link", "set", link, "master", lab.bridge])
    run(["nft", "-f", "-"], stdin=rules(lab))


def down(lab: Lab) -> None:
    for bridge in filter(has_link, (lab.bridge, lab.storage_bridge)):
        run(["ip", "link", "delete", bridge])
    if succeeds(["nft", "list", "table", "ip", lab.table]):
        run(["nft", "delete", "table", "ip", lab.table])
    while succeeds(["ip", "route", "delete", "unreachable", str(lab.subnet), "metric", MAX_METRIC]):
        continue


def has_link(name: str) -> bool:
    return Path("/sys/class/net", name).exists()


def add_taps(lab: Lab, host: Host) -> None:
    """Create the bridge ports of a host with its own kernel."""
    for link in host.links:
        run(["ip", "tuntap", "add", "dev", link, "mode", "tap"])
        run(["ip", "link", "set", link, "master", lab.bridge, "up"])


def add_storage_nic(lab: Lab, host: Host, nic: str, pid: int) -> None:
    """Give the container of this process a NIC on a second switch, until it stops."""
    if not has_link(lab.storage_bridge):
        run(["ip", "link", "add", lab.storage_bridge, "up", "type", "bridge", "forward_delay", "0"])
    # Like a real NIC, it keeps its MAC address after a reboot.
    peer = ["name", nic, "address", bytes([2, 1, *host.address.packed]).hex(":"), "netns", str(pid)]
    run(["ip", "link", "add", host.storage_link, "type", "veth", "peer", *peer])
    run(["ip", "link", "set", host.storage_link, "master", lab.storage_bridge, "up"])


def unplug(host: Host) -> None:
    """Delete a stopped host's links now. The kernel is slow to do so, and a restart needs their names."""
    for link in filter(has_link, host.links):
        if not succeeds(["ip", "link", "delete", link]) and has_link(link):
            raise LabError(f"The link {link} of {host.name} cannot be removed: see `ip link show {link}`.")


def carrier(host: Host) -> bool:
    flags = Path("/sys/class/net", host.link, "flags")
    return flags.exists() and bool(int(flags.read_text(), 16) & 1)


def switch(host: Host, way: str) -> None:
    """Set the host's links `down` or `up` on the bridge side, like pulling or plugging its cable."""
    if not has_link(host.link):
        raise LabError(f"{host.name} has no link {host.link}: it is not running, so start it first.")
    for link in host.links:
        run(["ip", "link", "set", link, way])
