# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the nftables rules for a node's VMs. No I/O.

The rules keep no connection state, so they hold from the first frame after a live migration.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Network, IPv6Address, ip_network

from ...module_utils._network.vm_filter import LEASES, TABLE
from ...module_utils._network.vm_networks import VXLAN_PORT
from .dhcp import REQUEST, Lease, match_client
from .nics import Nic, find_vm

FAMILIES = ("bridge", "inet")
# rpcbind, NFS, Ceph and GlusterFS.
_STORAGE_PORTS = "111, 2049, 3300, 6789, 6800-7568, 24007-24008, 49152-60999"
# QEMU announces a migrated VM with RARP.
_RARP = "0x8035"
# The sets that collect wrong source addresses until the leader asks, with their types.
WRONG = {"wrong_mac": "ether_addr", "wrong_ipv4": "ipv4_addr", "wrong_ipv6": "ipv6_addr"}
_COLLECTING = "flags dynamic, timeout; timeout 90s; size 65535;"
# A guest's own NAT, such as Docker's, leaves late segments of closed connections untranslated. Their loss is no fault.
_ATTEMPTS = ("meta l4proto != tcp", "tcp flags syn / syn,ack")


@dataclass(frozen=True)
class Config:
    """The cloud's addresses and the exemptions, from the inventory."""

    # The hosts and the virtual IP.
    cloud: list[str]
    trusted: list[str] = field(default_factory=list)
    storage: list[str] = field(default_factory=list)
    exempt_networks: list[str] = field(default_factory=list)
    exempt_vms: list[str] = field(default_factory=list)
    mode: str = LEASES
    # The MAC addresses of each host.
    macs: dict[str, list[str]] = field(default_factory=dict)

    def exempts(self, tap: str, network: Sequence[str]) -> bool:
        """Return whether a NIC in the network with this ID and name may send anything."""
        return find_vm(tap) in self.exempt_vms or any(name in self.exempt_networks for name in network)


def render_deletion() -> str:
    """Return a script that deletes the tables, whether or not they exist."""
    return "".join(f"table {family} {TABLE}\ndelete table {family} {TABLE}\n" for family in FAMILIES)


def render(
    config: Config, nics: Mapping[str, Nic], leases: Iterable[Lease] = (), exempt: Collection[str] | None = None
) -> str:
    """Return a script that replaces the tables in one transaction.

    `nics` are bound to their leases. Once `exempt` is known, all other tap devices are kept from the hosts' addresses.
    """
    filtered = dict(sorted(nics.items()))
    cloud, trusted = _define_set("cloud", config.cloud), _define_set("trusted", config.trusted)
    jumps = ", ".join(f'"{tap}" : jump {tap}' for tap in filtered)
    # The site's server must not hear a guest that asks before it is connected to the node's.
    requests = [f'iifname "{one.tap}" {REQUEST} {match_client(one.mac)} drop' for one in leases]
    from_vms = [f"{REQUEST} jump dhcp", *([f"iifname vmap {{ {jumps} }}"] if jumps else [])]
    if exempt is not None:
        names = ", ".join(f'"{tap}"' for tap in sorted({*filtered, *exempt}))
        others = f"iifname != {{ {names} }} " if names else ""
        from_vms.append(f'iifname "one-*" meta iifkind "tun" {others}jump unbound')
    macs = ", ".join(sorted({mac for own in config.macs.values() for mac in own}))
    bridge = [
        *(f"  set {name} {{ type ifname . {kind}; {_COLLECTING} }}\n" for name, kind in WRONG.items()),
        _define_chain("dhcp", requests),
        _define_chain("other_ipv6", _OTHER_IPV6),
        *(cloud, trusted, _define_set("storage", config.storage)),
        f"  set macs {{ type ether_addr; {f'elements = {{ {macs} }}; ' if macs else ''}}}\n",
        _define_chain("any_nic", _ANY_NIC),
        _define_chain("unbound", _UNBOUND),
        *(_define_chain(tap, _list_rules(nic)) for tap, nic in filtered.items()),
        # Before br_netfilter, which hands the frames to the security groups.
        _define_chain("from_vms", from_vms, "prerouting"),
        _define_chain("to_vms", _TO_VMS, "postrouting"),
    ]
    verdict, tunnels = ("counter drop", _TUNNELS) if config.mode == LEASES else ("ip saddr @cloud counter drop", ())
    routed = [f"{match} {verdict}" for match in _ROUTED]
    inet = [cloud, trusted, _define_chain("routed", routed, "prerouting"), _define_chain("tunnels", tunnels, "input")]
    tables = (
        f"table {family} {TABLE} {{\n{''.join(parts)}}}\n"
        for family, parts in zip(FAMILIES, (bridge, inet), strict=False)
    )
    return render_deletion() + "".join(tables)


def _match_random_link_local(header: str) -> str:
    """Match the address at bit 64 of a header, unless it follows from a MAC address or is short, as routers' are."""
    return f"@{header},64,64 0xfe80000000000000 @{header},128,32 != 0 @{header},152,16 != 0xfffe"


_OTHER_IPV6 = (f"{_match_random_link_local('nh')} return", "counter drop")
_ANY_NIC = (
    # A VLAN tag would lead into the other networks of the bridge's uplink.
    f"ether type != {{ ip, ip6, arp, {_RARP} }} counter drop",
    "arp hlen != 6 counter drop",
    "arp plen != 4 counter drop",
    "arp saddr ip @cloud counter drop",
    "ip saddr @cloud counter drop",
    # A DHCP server or an IPv6 router could redirect its neighbors' traffic.
    "udp sport 67 udp dport 68 counter drop",
    "udp sport 547 udp dport 546 counter drop",
    "icmpv6 type { nd-router-advert, nd-redirect } counter drop",
    # Shared storage admits clients by address, often a whole subnet.
    f"ip daddr @storage ip saddr != @trusted tcp dport {{ {_STORAGE_PORTS} }} tcp flags syn / syn,ack counter drop",
    "ip daddr @storage ip saddr != @trusted udp dport { 111, 2049 } counter drop",
)
# A NIC that is not bound to its leases may be a router's, a trunk or a DHCP server's.
_UNBOUND = (
    # The switches would send a host's traffic to the VM.
    "ether saddr @macs counter drop",
    # The kernel has removed one VLAN tag. A second one would hide the source address.
    "meta protocol { 8021q, 8021ad } counter drop",
    "meta protocol arp arp saddr ip @cloud counter drop",
    "meta protocol ip ip saddr @cloud counter drop",
    # So would a node's VXLAN tunnel.
    *(
        f"{target} udp dport {VXLAN_PORT} counter drop"
        for target in ("meta protocol ip ip daddr @cloud", "ether daddr @macs", "meta pkttype { broadcast, multicast }")
    ),
)
# A bridge floods the tunnels' multicast, and unicast to a node that it has not learned yet.
_TO_VMS = (
    'oifname "one-*" ip saddr @cloud ip daddr 239.0.0.0/8 counter drop',
    f'oifname "one-*" ip saddr @cloud ip daddr @cloud udp dport {VXLAN_PORT} counter drop',
)
# A NIC without a bridge, which any user can ask for, is an interface of the node itself.
_ROUTED = tuple(f'iifname "{prefix}*" meta iifkind "tun"' for prefix in ("one-", "vnet"))
# VXLAN has no authentication: whoever reaches the port can send into every private network.
_TUNNELS = (
    f"udp dport {VXLAN_PORT} ip saddr @cloud accept",
    f"udp dport {VXLAN_PORT} ip saddr @trusted accept",
    f"udp dport {VXLAN_PORT} ip daddr @cloud counter drop",
    f'udp dport {VXLAN_PORT} meta iifkind "bridge" counter drop',
)


def _list_rules(nic: Nic) -> list[str]:
    link = [
        _collect("ether saddr", nic.mac, "wrong_mac"),
        *(f"{source} != {nic.mac} counter drop" for source in ("ether saddr", "arp saddr ether")),
    ]
    if not nic.leased:
        return [*link, "jump any_nic", "arp saddr ip @trusted counter drop", "ip saddr @trusted counter drop"]
    # The unspecified addresses serve DHCP and the detection of duplicate addresses.
    ipv4, ipv6 = ", ".join(["0.0.0.0", *nic.ipv4]), ", ".join(["::", *nic.ipv6])  # noqa: S104
    return [
        *link,
        _collect("arp saddr ip", ipv4, "wrong_ipv4"),
        *(f"{attempt} {_collect('ip saddr', ipv4, 'wrong_ipv4')}" for attempt in _ATTEMPTS),
        *(f"{attempt} ip6 saddr != fe80::/64 {_collect('ip6 saddr', ipv6, 'wrong_ipv6')}" for attempt in _ATTEMPTS),
        "jump any_nic",
        f"arp saddr ip != {{ {ipv4} }} counter drop",
        f"ip saddr 0.0.0.0 {REQUEST} accept",
        f"ip saddr != {{ {', '.join(nic.ipv4)} }} counter drop" if nic.ipv4 else "ether type ip counter drop",
        f"ip6 saddr != {{ {ipv6} }} {'counter drop' if nic.detached else 'jump other_ipv6'}",
        f"icmpv6 type nd-neighbor-advert {_match_random_link_local('th')} accept",
        # nftables 1.0.6 has no name for an advertisement's target, and a single rule holds only about 60 comparisons.
        *(f"icmpv6 type nd-neighbor-advert @th,64,128 {int(IPv6Address(one)):#x} accept" for one in nic.ipv6),
        "icmpv6 type nd-neighbor-advert counter drop",
    ]


def _collect(source: str, own: str, name: str) -> str:
    """The limit keeps one VM from filling the set."""
    return f"{source} != {{ {own} }} limit rate 6/minute update @{name} {{ iifname . {source} }}"


def _define_set(name: str, sources: Iterable[str]) -> str:
    parsed = {ip_network(source, strict=False) for source in sources}
    elements = ", ".join(map(str, sorted(one for one in parsed if isinstance(one, IPv4Network))))
    content = f"elements = {{ {elements} }}; " if elements else ""
    return f"  set {name} {{ type ipv4_addr; flags interval; auto-merge; {content}}}\n"


def _define_chain(name: str, rules: Iterable[str], hook: str = "") -> str:
    lines = [*([f"type filter hook {hook} priority -300; policy accept;"] if hook else []), *rules]
    return "".join([f"  chain {name} {{\n", *(f"    {line}\n" for line in lines), "  }\n"])
