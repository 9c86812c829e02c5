# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write a gateway's nftables rules, dnsmasq's files and its ARP announcements. No I/O."""

from __future__ import annotations

import socket
import struct
from collections.abc import Mapping
from ipaddress import IPv4Interface, IPv4Network, ip_network
from pathlib import Path

from ...module_utils._network.arp import ARP
from ...module_utils._network.vm_networks import VXLAN_PORT
from .model import DOMAIN, Config, Gateway

# Providers' metadata services answer there with the host's data.
_LINK_LOCAL = "169.254.0.0/16"


def render_rules(gateway: Gateway, config: Config) -> str:
    """Return a script that replaces the rules of the gateway's namespace in one transaction."""
    subnet = IPv4Interface(gateway.inside.address).network
    # A VM with several public addresses sends with the first.
    sources = {private: public for public, private in reversed(gateway.public.items())}
    ports = ", ".join(map(str, config.open_ports))
    services = f"ip daddr {config.service_address} tcp dport {{ {ports} }} accept" if config.service_address else ""
    return f"""table ip gateway
delete table ip gateway
table ip gateway {{
  {define_set("blocked", [_LINK_LOCAL, *config.blocked])}
  {_define_map("to_private", gateway.public)}
  {_define_map("to_public", sources)}
  chain sources {{
    type filter hook prerouting priority raw;
    iifname "inside" ip saddr != {subnet} drop
    iifname "outside" ip saddr {subnet} drop
    iifname "outside" ip daddr {subnet} drop
  }}
  chain inbound {{
    type nat hook prerouting priority dstnat;
    dnat to ip daddr map @to_private
  }}
  chain outbound {{
    type nat hook postrouting priority srcnat;
    oifname != "outside" ct status & dnat == 0 accept
    snat to ip saddr map @to_public
    ip saddr {subnet} snat to {gateway.outside.ip}
  }}
  chain input {{
    type filter hook input priority filter; policy drop;
    ct state established,related accept
    icmp type echo-request accept
    iifname != "outside" meta l4proto {{ tcp, udp }} th dport 53 accept
  }}
  chain forward {{
    type filter hook forward priority filter; policy drop;
    tcp flags syn tcp option maxseg size set rt mtu
    ct state vmap {{ established : accept, related : accept, invalid : drop }}
    ct status dnat accept
    iifname "outside" drop
    {services}
    ip daddr @blocked counter reject with icmp type admin-prohibited
    udp dport {VXLAN_PORT} counter reject with icmp type admin-prohibited
    accept
  }}
}}
"""


def define_set(name: str, networks: list[str]) -> str:
    """Return an nftables set of the IPv4 addresses and networks in a list."""
    parsed = {ip_network(one, strict=False) for one in networks}
    elements = ", ".join(map(str, sorted(one for one in parsed if isinstance(one, IPv4Network))))
    return f"set {name} {{ type ipv4_addr; flags interval; auto-merge; elements = {{ {elements} }}; }}"


def _define_map(name: str, pairs: Mapping[str, str]) -> str:
    elements = ", ".join(f"{key} : {value}" for key, value in pairs.items())
    content = f"elements = {{ {elements} }}; " if pairs else ""
    return f"map {name} {{ type ipv4_addr : ipv4_addr; {content}}}"


def render_dns(gateway: Gateway, directory: Path) -> dict[str, str]:
    """Return dnsmasq's files by name. All that changes is in the two that it reads again on SIGHUP."""
    files = {
        "dnsmasq.conf": [
            *("no-hosts", "no-resolv", "domain-needed", "pid-file", f"local=/{DOMAIN}/"),
            *(f"addn-hosts={directory}/hosts", f"servers-file={directory}/servers"),
        ],
        "hosts": [
            " ".join([address, *(f"{name}.{one}" for one in gateway.domains), name])
            for address, name in gateway.names.items()
            if name
        ],
        "servers": [f"server={address}" for address in gateway.resolvers],
    }
    return {name: "".join(f"{line}\n" for line in lines) for name, lines in files.items()}


def build_announcement(mac: str, address: str) -> bytes:
    """Return the ARP announcement of RFC 5227 as an Ethernet frame."""
    own, claimed = bytes(int(part, 16) for part in mac.split(":")), socket.inet_aton(address)
    return struct.pack("!6s6sHHHBBH6s4s6x4s", b"\xff" * 6, own, ARP, 1, 0x0800, 6, 4, 1, own, claimed, claimed)
