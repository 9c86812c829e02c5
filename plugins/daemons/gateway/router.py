# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One gateway on this host: a network namespace, with a veth pair into each of its two networks.

The host itself routes nothing. So tenants' subnets may be equal, their packets never have a host's address, and they
reach a VM through its bridge, where its security groups are. On a standby host, the pairs are down.
"""

from __future__ import annotations

import shutil
import socket
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from ...module_utils._network.gateway import STATUS
from ..lib.process import run
from .model import Config, Gateway, Segment
from .render import build_announcement, render_dns, render_rules
from .system import NAMESPACES, entered, ip, read_hosts, read_links

PREFIX = "nebula-gw-"
# The interface groups over which the bridge ports of complete gateways are spread. A port forwards only once Linux has
# processed its carrier event. Of the events of one request, it processes at most 200 at once, and then 100 a second
# (net/core/link_watch.c), so a single group would delay a failover by 40 ms for each further network.
GROUPS = range(20071, 20071 + 64)
# A bridge takes the lowest MAC address of its ports, and the host's must not change.
_PORT_MAC = "fe:ff:ff:ff:ff:ff"
_SYSCTL = {
    "ipv4/ip_forward": "1",
    "ipv4/conf/all/send_redirects": "0",
    "ipv4/conf/inside/send_redirects": "0",
    # Keep the private address out of the uplink's ARP.
    "ipv4/conf/all/arp_ignore": "1",
    "ipv4/conf/all/arp_announce": "2",
}
# A query for the address of "x", which dnsmasq answers without forwarding it.
_QUERY = bytes.fromhex("0001 0100 0001 0000 0000 0000 017800 0001 0001")
DNS_TIMEOUT_S = 2


def switch_ports(active: bool) -> None:
    """Connect or disconnect all gateways."""
    ip(*(f"link set group {group} {'up' if active else 'down'}" for group in GROUPS))


def list_existing() -> list[int]:
    """Return the IDs of the gateways that have a namespace."""
    return [int(path.name.removeprefix(PREFIX)) for path in NAMESPACES.glob(f"{PREFIX}*")]


class Router:
    """The namespace and the DNS server of a network's gateway. Its methods raise OSError."""

    def __init__(self, network: int) -> None:
        self.applied: Gateway | None = None
        self.group = GROUPS[network % len(GROUPS)]
        self._config: Config | None = None
        self._namespace = f"{PREFIX}{network}"
        self._ports = {"inside": f"ngw{network}i", "outside": f"ngw{network}o"}
        self._unit = f"nebula-gateway-dns@{network}.service"
        self._directory = STATUS.parent / str(network)
        # It stays open, because closing a packet socket takes milliseconds, which would add up in a failover.
        self._announcer: socket.socket | None = None

    def is_current(self, gateway: Gateway, config: Config) -> bool:
        """Return whether `apply` would change nothing."""
        return (self.applied, self._config) == (gateway, config)

    def apply(self, gateway: Gateway, config: Config) -> None:
        """Create or update the gateway. It is disconnected when new, and removed after an error."""
        old = self.applied
        try:
            # A saved plan may be older than a host.
            if taken := {gateway.outside.ip, *gateway.public}.intersection(config.addresses):
                raise OSError(f"{min(taken)} is a host's address")
            if old is None or (old.sides, old.router) != (gateway.sides, gateway.router):
                self.remove()
                self._create(gateway, config)
                old = replace(gateway, public={})
            self._translate(old.public, gateway, config)
            ip(*(f"link set {port} group {self.group}" for port in self._ports.values()))
        except OSError:
            self.remove()
            raise
        self.applied, self._config = gateway, config
        self._configure_dns(gateway, "reload-or-restart")

    def _create(self, gateway: Gateway, config: Config) -> None:
        ip(f"netns add {self._namespace}")
        setup = ["link set lo up"]
        for name, side in gateway.sides.items():
            port, mtu = self._ports[name], _prepare_bridge(side.segment, config)
            ip(
                f"link add {port} address {_PORT_MAC} mtu {mtu} master {side.segment.bridge} type veth "
                f"peer name {name} address {side.mac} mtu {mtu} netns {self._namespace}"
            )
            _disable_ipv6(port)
            setup += [f"address add {side.address} dev {name}", f"link set {name} up"]
        with entered(self._namespace):
            _disable_ipv6("all")
            for key, value in _SYSCTL.items():
                Path("/proc/sys/net", key).write_text(value, encoding="ascii")
            ip(*setup, *([f"route add default via {gateway.router} dev outside onlink"] if gateway.router else []))
            self._announcer = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)

    def _translate(self, old: Mapping[str, str], gateway: Gateway, config: Config) -> None:
        new = gateway.public
        with entered(self._namespace):
            run("nft", "-f", "-", stdin=render_rules(gateway, config))
            ip(
                *(f"address delete {address}/32 dev outside" for address in old if address not in new),
                *(f"address add {address}/32 dev outside" for address in new if address not in old),
            )
            # An open connection would keep its translation to the former VM.
            for address, _private in old.items() - new.items():
                for direction in ("--orig-dst", "--reply-dst"):
                    run("conntrack", "--delete", direction, address, harmless=" 0 flow entries")

    def _configure_dns(self, gateway: Gateway, action: str) -> None:
        self._directory.mkdir(exist_ok=True)
        for name, text in render_dns(gateway, self._directory).items():
            (self._directory / name).write_text(text, encoding="ascii")
        run("systemctl", action, self._unit)

    def repair(self, links: Mapping[str, Mapping[str, Any]]) -> None:
        """Remove a gateway that has lost a bridge port, so that it is created again, and restart a silent dnsmasq."""
        if self.applied is None:
            return
        for name, side in self.applied.sides.items():
            ports = filter(None, (self._ports[name], side.segment.port))
            if any(links.get(port, {}).get("master") != side.segment.bridge for port in ports):
                self.remove()
                return
        if not self._resolves():
            self._configure_dns(self.applied, "restart")
            if not self._resolves():
                raise OSError(f"{self._unit} does not respond")

    def _resolves(self) -> bool:
        with entered(self._namespace), socket.socket(type=socket.SOCK_DGRAM) as client, suppress(OSError):
            client.settimeout(DNS_TIMEOUT_S)
            client.connect(("127.0.0.1", 53))
            client.send(_QUERY)
            return bool(client.recv(512))
        return False

    def announce(self) -> None:
        """Tell switches and neighbors where the addresses are. Errors are ignored, because this is repeated."""
        gateway, link = self.applied, self._announcer
        if gateway and link:
            with suppress(OSError):
                link.sendto(build_announcement(gateway.inside.mac, gateway.inside.ip), ("inside", 0))
                for address in (gateway.outside.ip, *gateway.public):
                    link.sendto(build_announcement(gateway.outside.mac, address), ("outside", 0))

    def remove(self) -> None:
        """Delete whatever exists of the gateway."""
        self.applied = None
        if self._announcer:
            self._announcer.close()
        if (NAMESPACES / self._namespace).exists():
            for port in self._ports.values():
                run("ip", "link", "delete", port, harmless="Cannot find device")
            run("systemctl", "stop", self._unit)
            shutil.rmtree(self._directory, ignore_errors=True)
            ip(f"netns delete {self._namespace}")


def release_bridge(segment: Segment) -> None:
    """Delete a VLAN's or VXLAN's interfaces if nothing else uses them, as the driver does after the last VM."""
    alone = segment.port and list(read_links("master", segment.bridge)) == [segment.port]
    if alone and not run("ip", "-oneline", "address", "show", "dev", segment.bridge, "scope", "global").stdout:
        ip(f"link delete {segment.port}", f"link delete {segment.bridge}")


def _prepare_bridge(segment: Segment, config: Config) -> int:
    """Create a network's interfaces unless a VM has done so, and return the bridge's MTU."""
    bridge, port = segment.bridge, segment.port
    if not read_links("dev", needed := segment.device or bridge):
        raise OSError(f"the host has no interface {needed}")
    found = read_links("dev", port).get(port) if port else None
    if found and found.get("master") != bridge:
        raise OSError(f"{port} is not in the bridge {bridge}, so something else uses this VLAN_ID")
    if port and not found:
        if not read_links("dev", bridge):
            ip(f"link add name {bridge} arp off type bridge")
            _disable_ipv6(bridge)
        elif read_hosts(config.addresses).list_bridge_users(segment.driver, bridge, port):
            raise OSError(f"BRIDGE {bridge} carries the host's own network; set it to an unused name")
        kind = f"link {segment.device} type vlan id {segment.vlan}"
        if segment.driver == "vxlan":
            kind = f"type vxlan id {segment.vlan} group {segment.group} ttl 16 dev {segment.device} dstport 0"
        ip(f"link set dev {bridge} up", f"link add name {port} up mtu {segment.mtu} master {bridge} {kind}")
    return min((int(link["mtu"]) for link in read_links("dev", bridge).values()), default=segment.mtu)


def _disable_ipv6(interface: str) -> None:
    with suppress(FileNotFoundError):
        Path("/proc/sys/net/ipv6/conf", interface, "disable_ipv6").write_text("1", encoding="ascii")
