# SPDX-License-Identifier: Apache-2.0
"""Frames from VMs, sent through real tap devices and the real nftables in a private network namespace."""

import base64
import ctypes
import fcntl
import io
import json
import os
import random
import select
import shutil
import socket
import struct
import subprocess
from ipaddress import ip_address
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli
from ansible_collections.nebula.ha.plugins.daemons.vm_filter.nics import Nic
from ansible_collections.nebula.ha.plugins.daemons.vm_filter.rules import Config, render
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.isolation import probe_filter
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or not all(map(shutil.which, ("nft", "ip"))) or not Path("/dev/net/tun").exists(),
    reason="needs root, nftables, iproute2 and tap devices",
)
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


def ipv4(source, target=OTHER, port=80, protocol="udp", source_port=4000, **link):
    if protocol == "udp":
        segment = struct.pack("!HHHH", source_port, port, 8 + len(MARK), 0) + MARK
    else:
        segment = struct.pack("!HHIIBBHHH", source_port, port, 0, 0, 0x50, 0x02, 0, 0, 0) + MARK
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


class Node:
    """A bridge with a VM's tap device and an uplink."""

    def __init__(self, monkeypatch):
        self.monkeypatch, self.taps = monkeypatch, {}
        for name in (TAP, "uplink"):
            self.taps[name] = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(self.taps[name], TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITHOUT_HEADER))
        commands = [f"link add br0 address {BRIDGE_MAC} up type bridge mcast_snooping 0", f"addr add {NODE}/24 dev br0"]
        commands += [f"link set {name} master br0 up" for name in self.taps]
        subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
        self.configure()

    def configure(self, **more):
        cli.CONFIG.write_text(json.dumps({"cloud": [NODE, PEER], "storage": [NAS], "trusted": [TRUSTED], **more}))

    def hook(self, action, nic=LEASED, alias=None):
        parts = {"NIC": nic, **({"NIC_ALIAS": alias} if alias else {})}
        template = "".join(
            f"<{tag}>{''.join(f'<{key}>{value}</{key}>' for key, value in part.items())}</{tag}>"
            for tag, part in parts.items()
        )
        document = f"<VM><ID>7</ID><TEMPLATE>{template}</TEMPLATE></VM>"
        self.monkeypatch.setattr("sys.stdin", io.StringIO(base64.b64encode(document.encode()).decode() + "\n"))
        return cli.main([action])

    def passes(self, frame, source=TAP, target="uplink"):
        """The kernel forwards a frame during the write, so it is either queued afterwards or dropped."""
        os.write(self.taps[source], frame)
        received = []
        while select.select([self.taps[target]], [], [], 0)[0]:
            received.append(os.read(self.taps[target], 2000))
        return any(MARK in one for one in received)


@pytest.fixture
def node(tmp_path, monkeypatch):
    (tmp_path / "enabled").symlink_to("unit")
    (tmp_path / "mounts").write_text(
        "nas:/one /var/lib/one/datastores nfs4 rw,clientaddr=192.0.2.11,addr=192.0.2.61 0 0"
    )
    monkeypatch.setattr(cli, "CONFIG", tmp_path / "config")
    monkeypatch.setattr(cli, "MOUNTS", tmp_path / "mounts")
    monkeypatch.setattr(vm_filter, "STATE", tmp_path / "state")
    monkeypatch.setattr(vm_filter, "ENABLED", tmp_path / "enabled")
    libc = ctypes.CDLL(None)
    with Path("/proc/thread-self/ns/net").open("rb") as original:
        if libc.unshare(CLONE_NEWNET):
            pytest.skip("needs the privilege to create a network namespace")
        try:
            if subprocess.run(["nft", "add", "table", "bridge", "probe"], check=False).returncode:
                pytest.skip("needs a kernel with nftables' bridge family")
            monkeypatch.setattr(vm_filter, "DEVICES", Path("/proc/thread-self/net/dev"))
            created = Node(monkeypatch)
            yield created
            for descriptor in created.taps.values():
                os.close(descriptor)
        finally:
            assert libc.setns(original.fileno(), CLONE_NEWNET) == 0


ALLOWED = {
    "IPv4": ipv4(IP),
    "OneGate": ipv4(IP, NODE, 5030, "tcp"),
    "the storage server's DNS": ipv4(IP, NAS, 53),
    "a tenant's own VXLAN": ipv4(IP, OTHER, 8472),
    "ARP": arp(IP),
    "ARP probe": arp("0.0.0.0"),  # noqa: S104
    "DHCP request": ipv4("0.0.0.0", "255.255.255.255", 67, source_port=68),  # noqa: S104
    "QEMU's announcement": ether(0x8035, MARK),
    "IPv6": icmpv6(IP6),
    "duplicate address detection": icmpv6("::", 135, IP6),
    "neighbor advertisement": icmpv6(LINK_LOCAL, 136, IP6),
}
NEVER_ALLOWED = {
    "another MAC": ipv4(IP, mac=OTHER_MAC),
    "a host's IPv4": ipv4(PEER),
    "ARP for a host": arp(PEER),
    "ARP with another MAC": arp(IP, OTHER_MAC),
    "a trusted source": ipv4(TRUSTED),
    "VLAN tag": tagged(20, ipv4(IP)),
    "priority tag": tagged(0, ipv4(IP)),
    "DHCP offer": ipv4(IP, OTHER, 68, source_port=67),
    "router advertisement": icmpv6(LINK_LOCAL, 134),
    "Ceph monitor": ipv4(IP, NAS, 3300, "tcp"),
    "NFS server with a DNS name": ipv4(IP, "192.0.2.61", 2049, "tcp"),
}
NOT_LEASED = {
    "another IPv4": ipv4(OTHER),
    "ARP for another": arp(OTHER),
    "unspecified IPv4": ipv4("0.0.0.0"),  # noqa: S104
    "another IPv6": icmpv6("2001:db8::1"),
    "advertisement for another": icmpv6(LINK_LOCAL, 136, "2001:db8::1"),
}
FRAMES = {**ALLOWED, **NEVER_ALLOWED, **NOT_LEASED}


def list_passing(node):
    return {name for name, frame in FRAMES.items() if node.passes(frame)}


def test_vm_sends_only_with_its_leases_once_its_hook_has_run(node):
    assert cli.main(["load"]) == 0
    assert (list_passing(node), probe_filter({})) == (set(FRAMES), {"unfiltered": [7]})
    assert node.hook("pre") == 0
    assert (list_passing(node), probe_filter({})) == (set(ALLOWED), {"unfiltered": []})


def test_imported_vm_without_a_lease_keeps_its_address_but_cannot_be_a_host(node):
    node.hook("pre", NIC)
    assert list_passing(node) == {*ALLOWED, *NOT_LEASED}


def test_attributes_that_a_user_adds_to_a_nic_lift_nothing(node):
    node.configure(exempt_networks=["open", "5"])
    forged = {"FILTER_IP_SPOOFING": "NO", "VROUTER_IP": OTHER, "IP6_ULA": "2001:db8::1"}
    for network in ({"NETWORK": "open", "PARENT_NETWORK_ID": 1}, {"NETWORK": "5"}):
        node.hook("pre", {**LEASED, **forged, **network}, {**ALIAS, "BRIDGE": "onebr9"})
        assert list_passing(node) == set(ALLOWED)


def test_floating_only_nic_gets_no_address(node):
    node.hook("pre", {**NIC, "FLOATING_IP": "yes", "FLOATING_ONLY": "YES"})
    assert not list_passing(node) & set(NOT_LEASED)
    node.hook("pre", alias={**ALIAS, "FLOATING_IP": "YES", "FLOATING_ONLY": "yes", "IP6": "2001:db8::1"})
    assert list_passing(node) == set(ALLOWED)


def test_nic_with_a_hundred_ipv6_aliases_is_filtered(node):
    addresses = [f"2001:db8:1::{number}" for number in range(1, 101)]
    cli.run_script(render(Config([NODE]), {TAP: Nic(MAC, ipv6=[LINK_LOCAL, *addresses])}))
    assert node.passes(icmpv6(LINK_LOCAL, 136, addresses[-1]))
    assert not node.passes(icmpv6(LINK_LOCAL, 136, IP6))


def test_post_hook_without_news_does_not_fail_a_started_vm(node):
    node.hook("pre")
    cli.CONFIG.unlink()
    assert (node.hook("post"), node.hook("pre")) == (0, 1)
    assert list_passing(node) == set(ALLOWED)


def test_bridge_named_like_a_tap_device_still_reaches_its_node(node):
    node.hook("pre")
    commands = "link set br0 down\nlink set br0 name one-lan\nlink set one-lan up"
    subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
    with socket.socket(type=socket.SOCK_DGRAM) as service:
        service.bind(("", 4124))
        service.settimeout(30)
        os.write(node.taps["uplink"], ipv4(PEER, NODE, 4124, mac=OTHER_MAC, to=BRIDGE_MAC))
        assert service.recvfrom(100)[1][0] == PEER


def test_nic_with_another_device_name_is_refused(node, capsys):
    assert node.hook("pre", {**LEASED, "TARGET": "uplink"}) == 1
    assert "attach it without TARGET" in capsys.readouterr().err


def test_malformed_attributes_never_reach_the_rules(node):
    node.hook("pre")
    chance = random.Random(1)
    for key in ("MAC", "IP", "IP6", "IP6_GLOBAL", "NIC_ID", "TARGET"):
        value = f"{LEASED.get(key, '::1')} {''.join(chance.choices('{};#, ax', k=6))} accept"
        assert node.hook("pre", {**LEASED, key: value}) == 1
    assert list_passing(node) == set(ALLOWED)


@pytest.mark.parametrize("exempt", [{"exempt_networks": ["lan"]}, {"exempt_networks": ["3"]}, {"exempt_vms": ["7"]}])
def test_exemption_applies_to_a_running_vm(node, exempt):
    node.hook("pre")
    node.configure(**exempt)
    cli.main(["load"])
    assert list_passing(node) == set(FRAMES)


def test_detached_alias_and_nic_lose_their_addresses(node):
    node.hook("pre", alias={**ALIAS, "ATTACH": "YES"})
    assert node.passes(arp(OTHER))
    node.hook("clean", alias={**ALIAS, "ATTACH": "YES"})
    assert list_passing(node) == set(ALLOWED)
    node.hook("clean", {**LEASED, "ATTACH": "YES"})
    assert not node.passes(ipv4(IP))


def test_vm_is_forgotten_only_after_its_devices_are_gone(node):
    node.hook("pre")
    node.hook("clean")
    assert list_passing(node) == set(ALLOWED)
    os.close(node.taps.pop(TAP))
    node.hook("clean")
    assert TAP.encode() not in b"".join(cli.list_tables())


def test_flushed_rules_are_reported_and_loaded_again(node, capsys):
    node.hook("pre")
    subprocess.run(["nft", "flush", "table", "bridge", vm_filter.TABLE], check=True)
    with pytest.raises(probes.ProbeError):
        probe_filter({})
    assert (cli.main(["load"]), cli.main(["load"]), capsys.readouterr().out) == (0, 0, "changed\nunchanged\n")
    assert list_passing(node) == set(ALLOWED)


def test_disabled_filter_drops_nothing_and_refuses_no_vm(node):
    node.hook("pre")
    vm_filter.ENABLED.unlink()
    assert (cli.main(["load"]), node.hook("pre"), node.hook("pre", {**LEASED, "TARGET": "tap0"})) == (0, 0, 0)
    assert (list_passing(node), probe_filter({})) == (set(FRAMES), None)


def test_vm_can_neither_send_into_nor_listen_to_the_vxlan_tunnels(node):
    flooded = [ipv4(PEER, target, 8472, mac=OTHER_MAC) for target in ("239.0.0.101", NODE)]
    assert all(node.passes(frame, "uplink", TAP) for frame in flooded)
    node.hook("pre")
    assert not any(node.passes(frame, "uplink", TAP) for frame in flooded)
    with socket.socket(type=socket.SOCK_DGRAM) as tunnel:
        tunnel.bind(("", 8472))
        tunnel.settimeout(30)
        for target in (NODE, "192.0.2.255"):
            os.write(node.taps[TAP], ipv4(IP, target, 8472, to=BRIDGE_MAC))
        os.write(node.taps["uplink"], ipv4(PEER, NODE, 8472, mac=OTHER_MAC, to=BRIDGE_MAC))
        assert tunnel.recvfrom(100)[1][0] == PEER


def test_nic_without_a_bridge_cannot_reach_its_node(node):
    node.hook("pre")
    commands = f"link set {TAP} nomaster address {OTHER_MAC}\naddr add 198.51.100.1/24 dev {TAP}"
    subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
    with socket.socket(type=socket.SOCK_DGRAM) as service:
        service.bind(("", 4124))
        service.settimeout(30)
        os.write(node.taps[TAP], ipv4("198.51.100.2", NODE, 4124, to=OTHER_MAC))
        cli.main(["unload"])
        os.write(node.taps[TAP], ipv4("198.51.100.3", NODE, 4124, to=OTHER_MAC))
        assert service.recvfrom(100)[1][0] == "198.51.100.3"
