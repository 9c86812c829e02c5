"""Find the holders of an IP address by ARP on the lab's bridge. A virtual IP must have only one holder.

The kernel of a frozen host still replies, so this shows which host holds an address, not which one serves it.
"""

from __future__ import annotations

import ipaddress
import json
import socket
import struct
import time

from lab.hosts.plan import Host, Lab
from lab.hosts.run import run

ETHERNET = struct.Struct("!6s6sH")
ARP = struct.Struct("!HHBBH6s4s6s4s")
ETH_P_ARP, ETH_P_IP = 0x0806, 0x0800
REQUEST, REPLY = 1, 2
BROADCAST_MAC, UNKNOWN_MAC = b"\xff" * 6, b"\0" * 6
INTERVAL_S = 0.2


def holders(lab: Lab, address: ipaddress.IPv4Address, seconds: float) -> dict[str, str]:
    """Return the MAC address and name of every host that replies for `address` within `seconds`."""
    found = set()
    end = time.monotonic() + seconds
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ARP)) as wire:
        wire.bind((lab.bridge, ETH_P_ARP))
        wire.settimeout(INTERVAL_S)
        packet = build_request(wire.getsockname()[4], lab.gateway, address)
        send_at = 0.0
        while (now := time.monotonic()) < end:
            if now >= send_at:
                wire.send(packet)
                send_at = now + INTERVAL_S
            try:
                holder = parse_reply(wire.recv(2048), address)
            except TimeoutError:
                continue
            if holder is not None:
                found.add(holder)
    ports = {
        entry["mac"]: entry["ifname"] for entry in json.loads(run(["bridge", "-j", "fdb", "show", "br", lab.bridge]))
    }
    return {holder: find_host_name(lab.hosts, ports.get(holder, "no port")) for holder in sorted(found)}


def find_host_name(hosts: tuple[Host, ...], port: str) -> str:
    return next((host.name for host in hosts if host.link == port), f"unknown host on {port}")


def build_request(sender_mac: bytes, sender: ipaddress.IPv4Address, wanted: ipaddress.IPv4Address) -> bytes:
    body = ARP.pack(1, ETH_P_IP, 6, 4, REQUEST, sender_mac, sender.packed, UNKNOWN_MAC, wanted.packed)
    return ETHERNET.pack(BROADCAST_MAC, sender_mac, ETH_P_ARP) + body


def parse_reply(frame: bytes, wanted: ipaddress.IPv4Address) -> str | None:
    """Return the sender's MAC address if the frame is an ARP reply for `wanted`."""
    if len(frame) < ETHERNET.size + ARP.size or ETHERNET.unpack_from(frame)[2] != ETH_P_ARP:
        return None
    _, _, _, _, operation, holder, address, _, _ = ARP.unpack_from(frame, ETHERNET.size)
    return holder.hex(":") if operation == REPLY and address == wanted.packed else None
