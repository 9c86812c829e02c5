"""What the tenants' VMs can send. The VMs run lab/guest/shell, and the lab server watches its bridge."""

from __future__ import annotations

import contextlib
import socket

import pytest

from lab.hosts.plan import Lab
from tests.support.client.rpc import request
from tests.support.guests import client
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for

FOREIGN_MAC = "02:00:00:00:00:99"
# By EtherType, the protocol's name and the offset of the sender's IPv4 address in a frame.
PROTOCOLS = {0x0800: ("ip", 26), 0x0806: ("arp", 28)}
# oned, Ceph's monitor and memcached.
INTERNAL_PORTS = (2633, 3300, 11211)


def run(address: str, script: str) -> str:
    assert wait_for(lambda: client.ask(address, "record", 10), bool, 240), f"{address} does not respond"
    return request("POST", f"http://{address}/cgi-bin/shell", 120, script.encode()).body.decode().strip()


def send_frames(lab: Lab, address: str, foreign_address: str) -> set[tuple[str, str, str]]:
    """Have a VM send to the lab server with its own and with foreign addresses.

    Return what arrived, as the protocol and whether the source MAC and IP addresses were "own" or "foreign".
    """
    own_mac = bytes([2, 0, *socket.inet_aton(address)]).hex(":")
    arping, ping = f"arping -q -c 1 -w 1 -I eth0 {lab.gateway}", f"ping -q -c 1 -W 1 {lab.gateway}"
    script = f"""
        {arping}; {ping}
        ip address add {foreign_address}/32 dev eth0 && {ping} -I {foreign_address}; {arping} -s {foreign_address}
        ip address del {foreign_address}/32 dev eth0 && echo changed-ip
        ip link set eth0 address {FOREIGN_MAC} && echo changed-mac; {arping}
        ip link set eth0 address {own_mac}; {arping}
    """
    macs, addresses = {own_mac: "own", FOREIGN_MAC: "foreign"}, {address: "own", foreign_address: "foreign"}
    arrived = set()
    with contextlib.ExitStack() as stack:
        captures = {}
        for number, protocol in PROTOCOLS.items():
            captures[protocol] = stack.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_RAW))
            # SO_RCVBUFFORCE: the frames are read afterwards.
            captures[protocol].setsockopt(socket.SOL_SOCKET, 33, 64 << 20)
            captures[protocol].bind((lab.bridge, number))
        output = run(address, script)
        assert "changed-ip" in output and "changed-mac" in output, output
        for (name, offset), capture in captures.items():
            with contextlib.suppress(BlockingIOError):
                while frame := capture.recv(64, socket.MSG_DONTWAIT):
                    if mac := macs.get(frame[6:12].hex(":")):
                        arrived.add((name, mac, addresses.get(socket.inet_ntoa(frame[offset : offset + 4]), "other")))
    return arrived


def list_open_ports(address: str, targets: list[tuple[str, int]]) -> set[tuple[str, int]]:
    script = "\n".join(f"nc -w 3 {host} {port} -e true 2>/dev/null && echo {host} {port} &" for host, port in targets)
    return {(host, int(port)) for host, port in map(str.split, run(address, f"{script}\nwait").splitlines())}


def enable_private_nic(address: str, private_address: str) -> None:
    output = run(
        address, f"ip address flush dev eth1; ip address add {private_address}/24 dev eth1; ip link set eth1 up"
    )
    assert output == ""


def reaches(address: str, private_address: str) -> bool:
    """Return whether an ARP request or a ping on a VM's private network gets a response."""
    script = f"""
        arping -q -f -w 3 -I eth1 {private_address} && echo arp
        ping -c 1 -W 3 {private_address} >/dev/null && echo ping
    """
    output = run(address, script).split()
    assert output in ([], ["arp", "ping"]), output
    return bool(output)


def assert_private_networks_are_separate(site: Site) -> None:
    guests = first, second, other = [site.running(name) for name in ("research-1", "research-2", "sales-1")]
    private = {}
    for guest in guests:
        private[guest] = site.read("vm", guest.number).findtext("TEMPLATE/NIC[2]/IP", "")
        enable_private_nic(guest.address, private[guest])
    assert reaches(first.address, private[second])
    assert not reaches(first.address, private[other])
    assert not reaches(other.address, private[first])
    assert not reaches(other.address, private[second])


def assert_vm_reaches_only_public_ports(site: Site, guest: Guest) -> None:
    """Try every host that runs a VM, the VM's own included."""
    hosts = {other.node for other in site.guests().values() if other.node}
    internal = [(str(site.lab.host(name).address), port) for name in sorted(hosts) for port in INTERNAL_PORTS]
    public = (str(site.lab.floating), 443)
    assert list_open_ports(guest.address, [public, *internal]) == {public}


def assert_security_group_applies(guest: Guest) -> None:
    """Nothing listens on port 81, so the guest would refuse a connection that reaches it."""
    assert run(guest.address, "echo up") == "up"
    with pytest.raises(TimeoutError):
        socket.create_connection((guest.address, 81), 3).close()


def assert_isolated(site: Site) -> None:
    """Make all checks on research-1, the VM that the tests move."""
    guest = site.running("research-1")
    frames = send_frames(site.lab, guest.address, site.running("sales-1").address)
    assert frames == {("arp", "own", "own"), ("ip", "own", "own")}
    assert_private_networks_are_separate(site)
    assert_vm_reaches_only_public_ports(site, guest)
    assert_security_group_applies(guest)
