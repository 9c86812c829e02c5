"""A tenant's VM on `init`'s network: DHCP, security groups and the spoofing filter."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.everyday.tenant import to_xml
from tests.support.zone.api import wait_for

ASK = """
printf '#!/bin/sh\\n[ $1 != bound ] || echo lease $serverid $ip $router $hostname\\n' >/run/show
chmod +x /run/show
ip link set {0} up
udhcpc -f -q -n -t 10 -i {0} -s /run/show 2>&1 | grep ^lease
"""
# This counts every DHCP message that crosses a bridge.
WATCH = """nft -f - <<END
table bridge everyday_dhcp {
  chain wire { type filter hook forward priority -250; udp dport { 67, 68 } counter; }
}
END"""


def assert_gets_its_lease(vm, index):
    record = vm.read()
    nic = record.findall("TEMPLATE/NIC")[index]
    words = ["lease", "169.254.67.67", nic.findtext("IP"), nic.findtext("GATEWAY"), record.findtext("NAME")]
    vm.expect(ASK.format(f"eth{index}"), " ".join(filter(None, words)).replace("_", "-"))


def reaches_port_81(address):
    """Nothing listens there, so the guest refuses a connection that reaches it."""
    with pytest.raises(OSError, match=r"refused|timed out|No route") as caught:
        socket.create_connection((address, 81), 0.3).close()
    return caught.type is ConnectionRefusedError


def test_guest_gets_its_lease_and_no_other_server_hears_it(site, vm):
    node = vm.guest.node
    site.shell(node, WATCH)
    try:
        assert_gets_its_lease(vm, 0)
        assert "packets 0 " in site.shell(node, "nft list table bridge everyday_dhcp")
    finally:
        site.shell(node, "nft delete table bridge everyday_dhcp")


def test_security_group_holds_throughout_a_live_migration(site, tenant, vm):
    address = vm.guest.address
    assert wait_for(lambda: reaches_port_81(address), bool, 30)
    rule = {"PROTOCOL": "TCP", "RULE_TYPE": "inbound", "RANGE": 80}
    group = tenant.send("POST", "secgroup/allocate", template=to_xml({"NAME": "web", "RULE": rule}))
    vm.change("PUT", "attachsg", nic=0, secgroup=group)
    vm.change("PUT", "detachsg", nic=0, secgroup=0)
    assert not wait_for(lambda: reaches_port_81(address), lambda reached: not reached, 60)
    with ThreadPoolExecutor(1) as pool:
        moved = pool.submit(site.move, vm.guest, next(node for node in site.hosts() if node != vm.guest.node))
        while not moved.done():
            assert not reaches_port_81(address)
    assert f"early-one-{vm.id}-" not in site.shell(moved.result().node, "iptables -t mangle -S")
    assert not reaches_port_81(address)
    assert_gets_its_lease(vm, 0)


def test_hot_plugged_nic_gets_its_lease_in_a_new_private_network(site, tenant, vm):
    addresses = {"TYPE": "IP4", "IP": "198.51.100.10", "SIZE": 2}
    network = {"NAME": tenant.name, "VN_MAD": "vxlan", "PHYDEV": "br0", "VLAN_ID": 6767, "MTU": 1450, "DHCP": "YES"}
    number = site.call("one.vn.allocate", to_xml({**network, "AR": addresses}), -1)
    site.call("one.vn.chown", number, tenant.id, -1)
    tenant.wait("vn", number, lambda found: found.findtext("STATE") == "1")
    vm.change("PUT", "attachnic", template=to_xml({"NIC": {"NETWORK_ID": number, "MODEL": "virtio"}}))
    assert_gets_its_lease(vm, 1)


def test_owner_is_told_of_a_wrong_address(vm):
    address, wrong = vm.guest.address, "203.0.113.77"
    vm.run(f"ip address add {wrong}/32 dev eth0")

    def send():
        vm.run(f"arping -U -c 1 -I eth0 {wrong}")
        return vm.read().findtext("USER_TEMPLATE/ERROR", "")

    assert f"from {wrong}. The guest must use {address}." in wait_for(send, lambda error: wrong in error, 150, 5)
