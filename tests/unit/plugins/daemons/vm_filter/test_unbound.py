# SPDX-License-Identifier: Apache-2.0
"""NICs that are not bound to their leases, on real tap devices: they cannot pose as a host, and keep all else."""

import json
import os
import socket
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli
from ansible_collections.nebula.ha.plugins.daemons.vm_filter.zone import Zone
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.isolation import probe_filter
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

from tests.support.pace import wait_until

from .node import ALL, BRIDGE_MAC, IP, LEASED, NODE, OTHER, OTHER_MAC, PEER, TAP, arp, ipv4, make_zone, network, tagged
from .test_cli import FRAMES

PEER_MAC, CACHE_MAC, FAR_MAC = "02:00:00:00:00:02", "02:00:00:00:00:04", "02:00:00:00:00:03"
POSING = {
    "a host's IPv4": ipv4(PEER),
    "ARP for a host": arp(PEER),
    "a host's MAC": ipv4(IP, mac=PEER_MAC),
    "a host's IPv4 behind a tag": tagged(0, ipv4(PEER)),
    "ARP for a host in a VLAN": tagged(20, arp(PEER)),
    "a host's IPv4 behind two tags": tagged(0, tagged(0, ipv4(PEER))),
    "a host's tunnel": ipv4(IP, PEER, 8472, to=FAR_MAC),
    "a host's tunnel by its MAC": ipv4(IP, "192.0.2.255", 8472, to=CACHE_MAC),
    "all tunnels": tagged(0, ipv4(IP, "192.0.2.255", 8472, to=ALL)),
}
EVERY = {**FRAMES, "a tenant's own VXLAN": ipv4(IP, OTHER, 8472, to=FAR_MAC), **POSING}
HARMLESS = set(EVERY) - set(POSING)
LAN = {**network(DHCP="YES"), "NAME": "lan", "VN_MAD": "fw"}


def configure(node, mode="hosts", **more):
    node.configure(mode=mode, macs={"peer": [PEER_MAC], "cache": [CACHE_MAC]}, **more)
    assert cli.main(["load"]) == 0


def read_link(name):
    return json.loads(subprocess.check_output(["ip", "-json", "-details", "link", "show", name]))[0]


def list_passing(node):
    return {name for name, frame in EVERY.items() if node.passes(frame)}


@pytest.mark.parametrize("mode", ["hosts", "leases"])
def test_vm_that_started_before_the_filter_loses_only_the_hosts_addresses(node, mode):
    configure(node, mode)
    node.sync(make_zone(LAN))
    assert list_passing(node) == HARMLESS
    assert probe_filter({})["unfiltered"] == ([7] if mode == "leases" else [])
    assert not cli.converge(True)


def test_new_vm_is_covered_before_the_leader_knows_it_and_gets_no_dhcp(node):
    configure(node)
    node.sync(Zone(taps={}))
    assert (node.hook("pre"), list_passing(node)) == (0, HARMLESS)
    node.sync(make_zone(LAN))
    assert (node.hook("post"), list_passing(node), vm_filter.list_dhcp_servers()) == (0, HARMLESS, [])


def test_hosts_pass_through_an_uplink_that_is_named_like_a_tap_device(node):
    configure(node)
    node.sync(make_zone(LAN))
    commands = "link add one-up up master br0 type veth peer name far\nlink set far up"
    subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
    # The kernel handles a new carrier in the background, and drops frames until then.
    wait_until("both ends work", lambda: read_link("far")["operstate"] == read_link("one-up")["operstate"] == "UP")
    wait_until("the port forwards", lambda: read_link("one-up")["linkinfo"]["info_slave_data"]["state"] == "forwarding")
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as far, socket.socket(type=socket.SOCK_DGRAM) as service:
        service.bind(("", 4124))
        service.settimeout(30)
        far.sendto(ipv4(PEER, NODE, 4124, mac=PEER_MAC, to=BRIDGE_MAC), ("far", 0))
        assert service.recvfrom(100)[1][0] == PEER


@pytest.mark.parametrize("exempt", [{"exempt_networks": ["lan"]}, {"exempt_networks": ["3"]}, {"exempt_vms": ["7"]}])
def test_exempt_vm_that_is_already_running_is_never_filtered(node, exempt):
    configure(node, **exempt)
    assert list_passing(node) == set(EVERY)
    node.sync(make_zone(LAN))
    assert list_passing(node) == set(EVERY)


def test_reservation_with_an_exempt_name_is_filtered(node):
    configure(node, exempt_networks=["lan"])
    node.sync(make_zone({**LAN, "PARENT_NETWORK_ID": 1}))
    assert list_passing(node) == HARMLESS


@pytest.mark.parametrize(
    ("driver", "owner", "passing"), [("dummy", 5, EVERY), ("vxlan", 0, EVERY), ("vxlan", 5, HARMLESS)]
)
def test_driver_dummy_and_an_administrators_router_in_a_tunnel_stay_unfiltered(node, driver, owner, passing):
    configure(node)
    node.sync(make_zone({**LAN, "VN_MAD": driver}, owner=owner, routers=[{"ID": 2, "UID": 0, "VMS": {"ID": 7}}]))
    assert list_passing(node) == set(passing)


@pytest.mark.parametrize("odd", [{"TARGET": "tap0"}, {"IP6_ULA": "none"}])
def test_vm_that_cannot_be_bound_starts_and_its_ordinary_tap_device_is_covered(node, odd):
    configure(node)
    node.sync(Zone(taps={}))
    assert [node.hook(action, {**LEASED, **odd}) for action in ("pre", "post")] == [0, 0]
    assert list_passing(node) == HARMLESS


def test_node_that_cannot_load_its_rules_starts_vms_and_fails_site(node):
    node.configure(mode="hosts", cloud=["no address"])
    assert (node.hook("pre"), cli.main(["load"])) == (0, 1)


def test_nic_without_a_bridge_reaches_its_node_but_not_as_a_host(node):
    configure(node)
    commands = f"link set {TAP} nomaster address {OTHER_MAC}\naddr add 198.51.100.1/24 dev {TAP}"
    subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
    with socket.socket(type=socket.SOCK_DGRAM) as service:
        service.bind(("", 4124))
        service.settimeout(30)
        for source in (PEER, "198.51.100.2"):
            os.write(node.taps[TAP], ipv4(source, NODE, 4124, to=OTHER_MAC))
        assert service.recvfrom(100)[1][0] == "198.51.100.2"
