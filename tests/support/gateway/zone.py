"""Documents of oned 7.4 for a zone with the uplink `lan` (ID 0) and private networks that share one subnet."""

from __future__ import annotations

from collections.abc import Mapping
from ipaddress import IPv4Address
from typing import Any

from tests.support.everyday.tenant import to_xml

Document = dict[str, Any]
OUTSIDE = "198.18.0.1"
# What the leader adds to a private network.
COMPLETE = {
    "GATEWAY": "10.0.0.1",
    "DNS": "10.0.0.1",
    "NETWORK_MASK": "255.255.255.0",
    "SEARCH_DOMAIN": "vm.internal",
    "GUEST_MTU": "1450",
    "DHCP": "YES",
}


def to_pool(tag: str, items: list[Document]) -> str:
    return to_xml({tag: items})


def build_range(first: str, size: int, leases: Mapping[int, int]) -> Document:
    """`leases` has the VM for each used index."""
    allocated = "".join(f" {index} {2**36 + vm}" for index, vm in leases.items())
    mac = f"02:00:{IPv4Address(first).packed.hex(':')}"
    return {"AR": {"AR_ID": 0, "IP": first, "MAC": mac, "SIZE": size, "ALLOCATED": allocated}}


def build_lan(leases: Mapping[int, int], size: int = 500) -> Document:
    template = {"NETWORK_MASK": "255.255.0.0", "GATEWAY": OUTSIDE, "DNS": OUTSIDE}
    own = {"ID": 0, "UID": 0, "NAME": "lan", "VN_MAD": "fw", "BRIDGE": "br0", "PARENT_NETWORK_ID": ""}
    return {**own, "TEMPLATE": template, "AR_POOL": build_range("198.18.1.0", size, leases)}


def build_private(number: int, leases: Mapping[int, int], **template: str) -> Document:
    wiring = {"VN_MAD": "vxlan", "BRIDGE": f"onebr{number}", "PHYDEV": "br0", "VLAN_ID": number}
    own = {"ID": number, "UID": 5, "NAME": f"team{number}", "TEMPLATE": {"UPLINK": "lan", **template}}
    return {**own, **wiring, "AR_POOL": build_range("10.0.0.10", 100, leases)}


def build_reservation(number: int) -> Document:
    own = {"ID": 1000 + number, "NAME": f"nebula-gateway-{number}", "PARENT_NETWORK_ID": 0}
    return {**build_lan({}), **own, "AR_POOL": build_range(f"198.18.2.{number}", 1, {})}


def build_vm(number: int, name: str, network: int, address: str, *public: str) -> Document:
    aliases = [{"NIC_ID": 1, "PARENT_ID": 0, "NETWORK_ID": 0, "IP": one, "EXTERNAL": "YES"} for one in public]
    nic = {"NIC_ID": 0, "NETWORK_ID": network, "IP": address}
    return {"ID": number, "NAME": name, "TEMPLATE": {"NIC": nic, "NIC_ALIAS": aliases}}
