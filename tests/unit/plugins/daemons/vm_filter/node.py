# SPDX-License-Identifier: Apache-2.0
"""A node with real tap devices, and the frames and documents that it gets."""

import base64
import fcntl
import io
import json
import os
import select
import struct
import subprocess
from contextlib import redirect_stdout
from dataclasses import asdict
from ipaddress import ip_address
from xml.etree.ElementTree import fromstring

from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli
from ansible_collections.nebula.ha.plugins.daemons.vm_filter.zone import read_zone
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

CLONE_NEWNET, TUNSETIFF, TAP_WITHOUT_HEADER = 0x40000000, 0x400454CA, 0x1002
NODE, PEER, NAS, TRUSTED = "192.0.2.11", "192.0.2.12", "192.0.2.60", "192.0.2.200"
MAC, IP, IP6, LINK_LOCAL = "02:00:c0:00:02:64", "192.0.2.100", "2001:db8::c0ff:fe00:264", "fe80::c0ff:fe00:264"
OTHER, OTHER_MAC, BRIDGE_MAC, ALL = "192.0.2.101", "02:00:c0:00:02:65", "02:00:00:00:00:01", "ff:ff:ff:ff:ff:ff"
TAP, MARK = "one-7-0", b"nebula-test"
NIC = {"NIC_ID": 0, "TARGET": TAP, "VN_MAD": "bridge", "BRIDGE": "br0", "NETWORK": "lan", "NETWORK_ID": 3, "MAC": MAC}
LEASED = {**NIC, "IP": IP, "IP6_GLOBAL": IP6}
ALIAS = {"NIC_ID": 1, "PARENT_ID": 0, "BRIDGE": "br0", "MAC": OTHER_MAC, "IP": OTHER}


def pack_mac(mac):
    return bytes.fromhex(mac.replace(":", ""))


def ether(kind, payload, mac=MAC, to=ALL):
    return pack_mac(to) + pack_mac(mac) + struct.pack("!H", kind) + payload


def ipv4(source, target=OTHER, port=80, protocol="udp", source_port=4000, data=MARK, flags=0x02, **link):
    if protocol == "udp":
        segment = struct.pack("!HHHH", source_port, port, 8 + len(data), 0) + data
    else:
        segment = struct.pack("!HHIIBBHHH", source_port, port, 0, 0, 0x50, flags, 0, 0, 0) + MARK
    header = struct.pack("!BBHIBB", 0x45, 0, 20 + len(segment), 0, 64, 17 if protocol == "udp" else 6)
    addresses = ip_address(source).packed + ip_address(target).packed
    checksum = -sum(struct.unpack("!9H", header + addresses)) % 0xFFFF
    return ether(0x0800, header + struct.pack("!H", checksum) + addresses + segment, **link)


def arp(source, sender=MAC):
    return ether(0x0806, b"\0\1\x08\0\6\4\0\2" + pack_mac(sender) + ip_address(source).packed + bytes(10) + MARK)


def icmpv6(source, kind=128, target="::"):
    message = bytes([kind]) + bytes(7) + ip_address(target).packed + MARK
    header = struct.pack("!IHBB", 6 << 28, len(message), 58, 255)
    return ether(0x86DD, header + ip_address(source).packed + ip_address("ff02::1").packed + message)


def tagged(vlan, frame):
    return frame[:12] + struct.pack("!HH", 0x8100, vlan) + frame[12:]


def to_xml(**children):
    """A dictionary becomes nested elements, and a list repeats its element."""
    return "".join(
        f"<{tag}>{to_xml(**one) if isinstance(one, dict) else one}</{tag}>"
        for tag, value in children.items()
        for one in (value if isinstance(value, list) else [value])
    )


def network(number=3, first=IP, **template):
    return {"ID": number, "UID": 0, "TEMPLATE": template, "AR_POOL": {"AR": {"IP": first, "SIZE": 10}}}


def make_zone(*networks, name="Web 1", owner=0, routers=()):
    vm = {"ID": 7, "UID": owner, "NAME": name, "TEMPLATE": {"NIC": NIC}}
    return read_zone(*(fromstring(to_xml(POOL={"ITEM": list(one)})) for one in (networks, [vm], routers)), {"0"})


class Node:
    """A bridge with a VM's tap device and an uplink."""

    def __init__(self, monkeypatch):
        self.monkeypatch, self.taps = monkeypatch, {}
        commands = [f"link add br0 address {BRIDGE_MAC} up type bridge mcast_snooping 0", f"addr add {NODE}/24 dev br0"]
        subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
        self.plug(TAP)
        self.plug("uplink")
        self.configure()

    def plug(self, name):
        self.taps[name] = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.taps[name], TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITHOUT_HEADER))
        subprocess.run(["ip", "link", "set", name, "master", "br0", "up"], check=True)

    def unplug(self, name):
        os.close(self.taps.pop(name))

    def sync(self, zone):
        self.monkeypatch.setattr("sys.stdin", io.StringIO(json.dumps(asdict(zone))))
        with redirect_stdout(io.StringIO()) as output:
            assert cli.main(["sync"]) == 0
        return json.loads(output.getvalue())

    def configure(self, **more):
        vm_filter.CONFIG.write_text(json.dumps({"cloud": [NODE, PEER], "storage": [NAS], "trusted": [TRUSTED], **more}))

    def hook(self, action, nic=LEASED, alias=None, rules=(), vm=7):
        template = {"NIC": nic, "NIC_ALIAS": alias or [], "SECURITY_GROUP_RULE": list(rules)}
        document = to_xml(VM={"ID": vm, "TEMPLATE": template})
        self.monkeypatch.setattr("sys.stdin", io.StringIO(base64.b64encode(document.encode()).decode() + "\n"))
        return cli.main([action])

    def passes(self, frame, source=TAP, target="uplink"):
        """The kernel forwards a frame during the write, so it is either queued afterwards or dropped."""
        os.write(self.taps[source], frame)
        received = []
        while select.select([self.taps[target]], [], [], 0)[0]:
            received.append(os.read(self.taps[target], 2000))
        return any(MARK in one for one in received)
