# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service nebula-segments: complete each private network as its interfaces appear on this host.

A VXLAN sends its broadcasts to every host by unicast. It still receives multicast, so hosts can change one at a time.
Each bridge gets a conntrack zone, or one tenant's connection would open the security group of another's equal address.
"""

from __future__ import annotations

import json
import select
import socket
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_address
from pathlib import Path
from typing import Any

from ...module_utils._network.gateway import SEGMENTS_READY
from ...module_utils._network.vm_networks import VXLAN_PORT
from ..lib import resident
from ..lib.journal import WARNING, log
from ..lib.process import run
from .render import define_set

CONFIG = Path("/etc/nebula-ha/segments.json")
TABLE = "inet nebula_ha_segments"
# The forwarding entries of this address receive broadcasts and frames for unknown addresses.
_FLOOD = "00:00:00:00:00:00"
_RTMGRP_LINK = 1
REPAIR_S, RETRY_S = 300, 5

# The JSON of `ip -details address` or `bridge fdb`.
Rows = Sequence[Mapping[str, Any]]


def plan_flooding(links: Rows, entries: Rows, networks: Sequence[Sequence[str]]) -> Iterator[str]:
    """Yield commands of bridge(8). `networks` has the hosts' addresses in each of the cloud's networks."""
    addresses = {link["ifname"]: {one.get("local") for one in link["addr_info"]} for link in links}
    for link in links:
        name, tunnel = link["ifname"], link.get("linkinfo", {}).get("info_data", {})
        # Other tunnels are not OpenNebula's, or belong to EVPN.
        if "group" not in tunnel or name != f"{tunnel.get('link')}.{tunnel.get('id')}":
            continue
        own = addresses.get(tunnel["link"], set())
        peers = next((set(hosts) - own for hosts in networks if own.intersection(hosts)), None)
        if peers is None:
            continue
        present = {one["dst"] for one in entries if one["mac"] == _FLOOD and one["ifname"] == name}
        for peer in sorted(peers - present):
            yield f"fdb append {_FLOOD} dev {name} dst {peer}"
        for peer in sorted(present - peers):
            via = f" via {tunnel['link']}" if ip_address(peer).is_multicast else ""
            yield f"fdb delete {_FLOOD} dev {name} dst {peer}{via}"


def render_rules(links: Rows, senders: list[str]) -> str:
    """Return the nftables script. If there are `senders`, only they may send into the tunnels."""
    tagged = {link.get("master") for link in links if link.get("linkinfo", {}).get("info_kind") in ("vxlan", "vlan")}
    # The host's own connections must stay in the default zone.
    zones = ", ".join(
        f'"{link["ifname"]}" : {link["ifindex"] % 0xFFFF + 1}'
        for link in links
        if link["ifname"] in tagged and all(one.get("scope") == "link" for one in link["addr_info"])
    )
    lines = [f"table {TABLE}", f"delete table {TABLE}", f"table {TABLE} {{"]
    if zones:
        lines += ["chain zones {", "type filter hook prerouting priority raw;"]
        lines += [f"ct zone set iifname map {{ {zones} }}", "}"]
    if senders:
        lines += [define_set("senders", senders), "chain tunnels {", "type filter hook input priority raw;"]
        lines += [f"udp dport {VXLAN_PORT} ip saddr != @senders counter drop", "}"]
    return "\n".join([*lines, "}\n"])


def converge(networks: Sequence[Sequence[str]], senders: list[str]) -> None:
    """Update the forwarding entries and the rules."""
    links = json.loads(run("ip", "-json", "-details", "address").stdout)
    entries = json.loads(run("bridge", "-json", "fdb", "show", "state", "permanent").stdout)
    commands = "".join(f"{command}\n" for command in plan_flooding(links, entries, networks))
    run("nft", "-f", "-", stdin=render_rules(links, senders))
    run("bridge", "-force", "-batch", "-", stdin=commands)


def _await_change(events: socket.socket, timeout: float) -> None:
    """Return when the kernel has reported a change of a VLAN or VXLAN interface, or has been silent for `timeout`."""
    resident.beat()
    while select.select([events], [], [], timeout)[0]:
        resident.beat()
        try:
            message = events.recv(65536)
        except OSError:
            # The socket has overflowed, so events are lost.
            return
        if b"vxlan\0" in message or b"vlan\0" in message:
            timeout = 0


def main(_arguments: list[str]) -> int:
    """Run the service."""
    config: dict[str, Any] = resident.read_config(CONFIG, dict)
    resident.start(limit_s=2 * REPAIR_S)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as events:
        events.bind((0, _RTMGRP_LINK))
        while True:
            try:
                converge(config["networks"], config["senders"])
            except OSError as error:
                log(f"Cannot configure the private networks: {error}", WARNING)
                SEGMENTS_READY.unlink(missing_ok=True)
                _await_change(events, RETRY_S)
            else:
                SEGMENTS_READY.touch()
                resident.notify("READY=1")
                _await_change(events, REPAIR_S)
