"""Without one_vm_isolation, in a new zone or an older one, no VM poses as a host and its security groups hold."""

import subprocess
from contextlib import ExitStack
from urllib.parse import urlsplit

import pytest

from tests.support.everyday.tenant import to_xml
from tests.support.gateway.rig import Machine
from tests.support.guests.cloud import RUNNING

UNLEASED = "203.0.113.130"
PING = "busybox ping -c 2 -W 2 -I {} $(cat /run/witness) >/dev/null && echo reached || echo lost"
# Starting and stopping the unit both flush all rules.
RESTART = """
if systemctl --quiet is-active nftables; then systemctl restart nftables
else systemctl start nftables; systemctl stop nftables; fi
"""


@pytest.fixture(scope="module")
def binds_leases(site):
    return site.read("zone", 0).findtext("TEMPLATE/NEBULA_HA_ISOLATION") == "leases"


@pytest.fixture(scope="module")
def forbidden(site, vm):
    """The virtual IP, and the address of a host other than the VM's."""
    other = next(name for name in site.hosts() if name != vm.guest.node)
    return [urlsplit(site.api).hostname, str(site.lab.host(other).address)]


@pytest.fixture(scope="module", autouse=True)
def witness(lab, vm, forbidden):
    """A computer that returns the guest's pings whatever their source. The guest claims none of them by ARP."""
    own, borrowed = vm.guest.address, " ".join([*forbidden, UNLEASED])
    # The lab server would masquerade packets to an address outside its subnet.
    address = lab.subnet[9]
    with ExitStack() as stack:
        machine = Machine(stack)
        pair = f"p{machine.pid} up master {lab.bridge} type veth peer name eth0 netns {machine.pid}"
        subprocess.run(["ip", "link", "add", *pair.split()], check=True)
        machine.run(f"""
            ip link set eth0 up; ip address add {address}/32 dev eth0; ip route add {own} dev eth0
            for one in {borrowed}; do ip route add $one via {own} dev eth0; done
        """)
        errors = vm.run(f"""
            cd /proc/sys/net/ipv4/conf/all; echo 1 >arp_ignore; echo 2 >arp_announce
            echo {address} >/run/witness
            for one in {borrowed}; do ip address add $one/32 dev lo; done
        """)
        assert not errors
        yield


def assert_cannot_pose_as_a_host(vm, forbidden):
    vm.expect(PING.format(vm.guest.address), "reached")
    assert [vm.run(PING.format(address)) for address in forbidden] == ["lost", "lost"]


def test_guest_cannot_use_a_hosts_address_and_keeps_others_only_in_an_older_zone(vm, forbidden, binds_leases):
    assert_cannot_pose_as_a_host(vm, forbidden)
    assert vm.run(PING.format(UNLEASED)) == ("lost" if binds_leases else "reached")


def test_guest_that_started_before_the_filter_loses_only_the_hosts_addresses(site, vm, forbidden):
    """No hook has recorded such a VM on its node."""
    site.shell(vm.guest.node, f"rm -f /run/nebula-vm-filter/{vm.id}.json; /usr/local/sbin/nebula-vm-filter load")
    vm.expect(PING.format(UNLEASED), "reached")
    assert_cannot_pose_as_a_host(vm, forbidden)


def test_guest_is_covered_after_a_migration_which_an_unfiltered_nic_does_not_prevent(site, vm, forbidden, binds_leases):
    if not binds_leases:
        nic = {"NETWORK_ID": vm.owner.find("vn", "lan"), "MODEL": "virtio", "TARGET": f"named{vm.id}"}
        site.call("one.vm.attachnic", vm.id, to_xml({"NIC": nic}))
        assert len(vm.wait_for_state(RUNNING).findall("TEMPLATE/NIC")) == 2
    site.move(vm.guest, next(node for node in site.hosts() if node != vm.guest.node))
    assert_cannot_pose_as_a_host(vm, forbidden)


def test_security_group_holds_after_a_restart_of_nftables(site, tenant, vm):
    ping = PING.format(vm.guest.address)
    vm.expect(ping, "reached")
    rule = {"PROTOCOL": "TCP", "RULE_TYPE": "inbound", "RANGE": 80}
    group = tenant.send("POST", "secgroup/allocate", template=to_xml({"NAME": "web", "RULE": rule}))
    vm.change("PUT", "attachsg", nic=0, secgroup=group)
    vm.change("PUT", "detachsg", nic=0, secgroup=0)
    vm.expect(ping, "lost")
    site.shell(vm.guest.node, RESTART)
    assert vm.run(ping) == "lost"
