"""A tenant's VM on `init`'s network: DHCP, security groups and the spoofing filter."""

import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest

from tests.support.everyday import snapshots
from tests.support.everyday.tenant import Vm, to_xml
from tests.support.gateway.rig import Machine
from tests.support.guests.cloud import RUNNING, TEMPLATE
from tests.support.zone.api import wait_for

ASK = """
printf '#!/bin/sh\\n[ $1 != bound ] || echo lease $serverid $ip $router $dns $mtu $hostname\\n' >/run/show
chmod +x /run/show
ip link set {0} up
busybox udhcpc -f -q -n -t 3 -O mtu -i {0} -s /run/show 2>&1 | grep ^lease || echo none
"""
PING = "busybox ping -c 1 -W 2 {} >/dev/null && echo reached || echo lost"
SERVER, CLIENT, OFFERED = "203.0.113.1", "198.51.100.1", "203.0.113.50"


@pytest.fixture
def computers(lab):
    """Two computers on the cloud's wire, each in a subnet of its own."""
    with ExitStack() as stack:
        machines = Machine(stack), Machine(stack)
        for machine, address in zip(machines, (SERVER, CLIENT), strict=False):
            pair = f"p{machine.pid} up master {lab.bridge} type veth peer name eth0 netns {machine.pid}"
            subprocess.run(["ip", "link", "add", *pair.split()], check=True)
            machine.run(f"ip link set eth0 up; ip address add {address}/24 dev eth0")
        yield machines


@pytest.fixture(scope="module")
def web_group(tenant, vm):
    """Leave the VM with one group, which admits only port 80."""
    address = vm.guest.address
    assert wait_for(lambda: reaches_port_81(address), bool, 30)
    rule = {"PROTOCOL": "TCP", "RULE_TYPE": "inbound", "RANGE": 80}
    group = tenant.send("POST", "secgroup/allocate", template=to_xml({"NAME": "web", "RULE": rule}))
    vm.change("PUT", "attachsg", nic=0, secgroup=group)
    vm.change("PUT", "detachsg", nic=0, secgroup=0)
    assert not wait_for(lambda: reaches_port_81(address, 3), lambda reached: not reached, 120)
    return group


def serve_dhcp(server, *macs):
    """Answer only these clients, because other tests share the wire."""
    server.run(f"""
        dnsmasq --conf-file=/dev/null --port=0 --no-ping --leasefile-ro --dhcp-authoritative --log-facility=/run/log \
            --dhcp-range={OFFERED},203.0.113.60 --dhcp-sequential-ip --dhcp-ignore=tag:!known \
            {" ".join(f"--dhcp-host={mac},1h" for mac in macs)}
    """)


def attach_new_network(site, vm, **attributes):
    """Give the VM a NIC in a new network, and return the network's ID."""
    addresses = {"TYPE": "IP4", "IP": "198.51.100.10", "SIZE": 2}
    number = site.call("one.vn.allocate", to_xml({"NAME": vm.owner.name, "AR": addresses, **attributes}), -1)
    site.call("one.vn.chown", number, vm.owner.id, -1)
    vm.owner.wait("vn", number, lambda found: found.findtext("STATE") == "1")
    vm.change("PUT", "attachnic", template=to_xml({"NIC": {"NETWORK_ID": number, "MODEL": "virtio"}}))
    return number


def assert_gets_its_lease(vm, index):
    record = vm.read()
    values = map(record.findall("TEMPLATE/NIC")[index].findtext, ("IP", "GATEWAY", "DNS", "MTU"))
    words = ["lease", "169.254.67.67", *values, record.findtext("NAME")]
    vm.expect(ASK.format(f"eth{index}"), " ".join(filter(None, words)).replace("_", "-"))


def reaches_port_81(address, timeout=0.3):
    """Nothing listens there, so the guest refuses a connection that reaches it."""
    with pytest.raises(OSError, match=r"refused|timed out|No route") as caught:
        socket.create_connection((address, 81), timeout).close()
    return caught.type is ConnectionRefusedError


def assert_closed_during(site, vm, action, *arguments):
    address = vm.guest.address
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(action, *arguments)
        while not running.done():
            assert not reaches_port_81(address)
    running.result()
    early, node = f"early-one-{vm.id}-", vm.guest.node
    assert wait_for(lambda: early not in site.shell(node, "iptables -t mangle -S"), bool, 60, 2)
    assert_gets_its_lease(vm, 0)
    assert not reaches_port_81(address, 3)


def test_guest_gets_its_lease_beside_a_foreign_server_and_a_foreign_client_gets_none(vm, computers):
    server, client = computers
    assert client.run(ASK.format("eth0")) == "none\n"
    mac = vm.read().findtext("TEMPLATE/NIC/MAC")
    serve_dhcp(server, mac, client.run("ip -brief link show eth0").split()[2])
    assert client.run(ASK.format("eth0")).startswith(f"lease {SERVER} {OFFERED} ")
    assert_gets_its_lease(vm, 0)
    assert mac not in server.run("cat /run/log")


def test_network_can_leave_addresses_to_the_foreign_server(site, tenant, vm, computers):
    number = attach_new_network(site, vm, VN_MAD="fw", BRIDGE="br0", DHCP="site", NAME=f"{tenant.name}-site")
    # The setting counts only in an administrator's network.
    site.call("one.vn.chown", number, 0, -1)
    try:
        serve_dhcp(computers[0], vm.read().findtext("TEMPLATE/NIC[NIC_ID='1']/MAC"))
        vm.expect(ASK.format("eth1"), f"lease {SERVER} {OFFERED} {SERVER}")
        vm.run(f"echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore; ip address add {OFFERED}/24 dev eth1")
        vm.expect(PING.format(SERVER), "reached")
    finally:
        site.call("one.vn.chown", number, tenant.id, -1)
        site.call("one.vm.detachnic", vm.id, 1)
        vm.wait_for_state(RUNNING)


@pytest.mark.usefixtures("web_group")
def test_security_group_holds_throughout_a_live_migration(site, vm):
    assert_closed_during(site, vm, site.move, vm.guest, next(node for node in site.hosts() if node != vm.guest.node))


def test_security_group_holds_while_it_is_changed(site, tenant, vm, web_group):
    def change():
        rule = {"PROTOCOL": "TCP", "RULE_TYPE": "inbound", "RANGE": "80,443"}
        tenant.send("PUT", f"secgroup/update/{web_group}", template=to_xml({"RULE": rule}), replace=0)
        tenant.wait("secgroup", web_group, lambda group: group.findtext("UPDATED_VMS/ID") == str(vm.id))

    assert_closed_during(site, vm, change)
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((vm.guest.address, 443), 10)


@pytest.mark.usefixtures("web_group")
def test_security_group_holds_throughout_a_revert(site, vm):
    snapshot = snapshots.take(vm)
    assert_closed_during(site, vm, snapshots.revert, vm, snapshot)
    vm.change("DELETE", "snapshotdelete", snapshot=snapshot)


def test_hot_plugged_nic_gets_its_lease_in_a_new_private_network(site, vm):
    settings = {"DHCP": "YES", "MTU": 1450, "DNS": "198.51.100.53"}
    attach_new_network(site, vm, VN_MAD="vxlan", PHYDEV="br0", VLAN_ID=6767, **settings)
    assert_gets_its_lease(vm, 1)


def test_owner_is_told_of_a_wrong_address(vm):
    address, wrong = vm.guest.address, "203.0.113.77"
    vm.run(f"ip address add {wrong}/32 dev eth0")

    def send():
        vm.run(f"arping -U -c 1 -I eth0 {wrong}")
        return vm.read().findtext("USER_TEMPLATE/ERROR", "")

    assert f"from {wrong}. The guest must use {address}." in wait_for(send, lambda error: wrong in error, 150, 5)


def test_virtual_router_has_its_floating_address_and_forwards_only_for_an_administrator(site, tenant, computers):
    template = site.call("one.template.clone", tenant.find("template", TEMPLATE), f"{tenant.name}-router", False)
    site.call("one.template.update", template, "VROUTER=YES", 1)
    site.call("one.template.chown", template, tenant.id, -1)
    nic = {"NETWORK_ID": tenant.find("vn", "lan"), "FLOATING_IP": "YES", "MODEL": "virtio"}
    number = site.call("one.vrouter.allocate", to_xml({"NAME": tenant.name, "NIC": nic}))
    try:
        site.call("one.vrouter.instantiate", number, 1, template, "", False, "")
        site.call("one.vrouter.chown", number, tenant.id, -1)
        router = Vm(tenant, int(tenant.read("vrouter", number).findtext("VMS/ID")))
        floating = router.wait_for_state(RUNNING).findtext("TEMPLATE/NIC/VROUTER_IP")
        router.run(f"""
            ip address add {floating}/32 dev eth0; ip route add {SERVER} dev eth0; ip route add {CLIENT} dev eth0
            cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/send_redirects
        """)
        for machine in computers:
            machine.run(f"ip route add default via {floating} dev eth0 onlink")

        def expect(address, result):
            assert wait_for(lambda: result in computers[1].run(PING.format(address)), bool, 120, 1), address

        expect(floating, "reached")
        expect(SERVER, "lost")
        site.call("one.vrouter.chown", number, 0, -1)
        expect(SERVER, "reached")
    finally:
        site.call("one.vrouter.delete", number)
