"""A VM keeps its security groups when the leader fails during its live migration."""

import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts.plan import BRIDGE, NODE
from tests.support.backup.steps import real, terminate
from tests.support.faults.injectors import main_process
from tests.support.guests import client
from tests.support.guests.cloud import Guest, Site
from tests.support.guests.hyperconverged import wait_until_healthy
from tests.support.zone.api import wait_for

pytestmark = [pytest.mark.soak, real]
NAME = "filtered"
RULES = "RULE=[PROTOCOL=TCP,RULE_TYPE=INBOUND,RANGE=80]\nRULE=[PROTOCOL=ALL,RULE_TYPE=OUTBOUND]"
VIRSH = "virsh --connect qemu:///system"
MERGE = 1


@pytest.fixture
def guest(site: Site) -> Iterator[Guest]:
    """A VM on a follower, in a network whose only security group admits port 80."""
    group = site.call("one.secgroup.allocate", f"NAME={NAME}\n{RULES}")
    addresses = f"AR=[TYPE=IP4,IP={site.lab.subnet[160]},SIZE=1]"
    network = site.call("one.vn.allocate", f"NAME={NAME}\nVN_MAD=fw\nBRIDGE={BRIDGE}\n{addresses}", -1)
    try:
        # A new network always gets the default group, which admits everything.
        site.call("one.vn.update", network, f"SECURITY_GROUPS={group}", MERGE)
        site.wait("vn", network, lambda found: found.findtext("STATE") == "1")
        yield site.start(NAME, f"NIC=[NETWORK_ID={network},MODEL=virtio]", list_followers(site)[0])
    finally:
        site.wait_for_api()
        if NAME in site.guests():
            terminate(site, site.guests()[NAME])
        site.call("one.vn.delete", network)
        wait_for(lambda: site.call("one.vnpool.info", -2, -1, -1), lambda pool: NAME not in pool, 60)
        site.call("one.secgroup.delete", group)


def list_followers(site: Site) -> list[str]:
    leader = site.leader()
    return [host.name for host in site.lab.of(NODE) if host != leader]


def read_rules(site: Site, node: str, guest: Guest) -> list[str]:
    return sorted(line for line in site.shell(node, "iptables -S").splitlines() if f"one-{guest.number}-" in line)


def assert_only_port_80_is_open(guest: Guest) -> None:
    """Nothing listens on port 81, so the guest refuses a connection that reaches it."""
    assert wait_for(lambda: client.ask(guest.address, "record"), bool, 60)
    with pytest.raises(TimeoutError):
        socket.create_connection((guest.address, 81), 5).close()


def test_security_group_rules_follow_a_vm_if_the_leader_fails_during_migration(
    site: Site, guest: Guest, inventory: Path
) -> None:
    source, domain, leader = guest.node, f"one-{guest.number}", site.leader().name
    target = next(name for name in list_followers(site) if name != source)
    rules = read_rules(site, source, guest)
    assert rules
    assert_only_port_80_is_open(guest)

    site.shell(source, f"{VIRSH} migrate-setspeed {domain} 1")
    site.call("one.vm.migrate", guest.number, site.hosts()[target][0], True, False, -1, 0)
    job = wait_for(lambda: site.shell(source, f"{VIRSH} domjobinfo {domain}"), lambda text: "Unbounded" in text, 90)
    assert "Unbounded" in job
    site.shell(leader, f"kill -KILL {main_process(site.machines[leader], 'opennebula')}")
    site.shell(source, f"{VIRSH} migrate-setspeed {domain} 10000")
    site.wait_for_api()
    site.running(NAME, target)

    assert wait_for(lambda: read_rules(site, target, guest), rules.__eq__, 60) == rules
    assert read_rules(site, source, guest) == []
    assert_only_port_80_is_open(guest)
    wait_until_healthy(site, inventory)


def test_finish_network_command_restores_lost_security_group_rules(site: Site, guest: Guest) -> None:
    rules = read_rules(site, guest.node, guest)
    site.shell(guest.node, f"iptables --flush one-{guest.number}-0-i")
    assert read_rules(site, guest.node, guest) != rules
    site.shell(guest.node, f"runuser -u oneadmin -- /usr/local/bin/nebula-vm-failover finish-network {guest.number}")
    assert read_rules(site, guest.node, guest) == rules
    assert_only_port_80_is_open(guest)
