# SPDX-License-Identifier: Apache-2.0
"""Frames from VMs, sent through real tap devices and the real nftables in a private network namespace."""

import os
import random
import socket
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli, drops
from ansible_collections.nebula.ha.plugins.daemons.vm_filter.nics import Nic
from ansible_collections.nebula.ha.plugins.daemons.vm_filter.rules import Config, render
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.isolation import probe_filter
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

from .node import (
    ALIAS,
    BRIDGE_MAC,
    IP,
    IP6,
    LEASED,
    LINK_LOCAL,
    MAC,
    MARK,
    NAS,
    NIC,
    NODE,
    OTHER,
    OTHER_MAC,
    PEER,
    TAP,
    TRUSTED,
    arp,
    ether,
    icmpv6,
    ipv4,
    make_zone,
    network,
    tagged,
)

ALLOWED = {
    "IPv4": ipv4(IP),
    "OneGate": ipv4(IP, NODE, 5030, "tcp"),
    "the storage server's DNS": ipv4(IP, NAS, 53),
    "a tenant's own VXLAN": ipv4(IP, OTHER, 8472),
    "ARP": arp(IP),
    "ARP probe": arp("0.0.0.0"),  # noqa: S104
    "DHCP request": ipv4("0.0.0.0", "255.255.255.255", 67, source_port=68),  # noqa: S104
    "QEMU's announcement": ether(0x8035, MARK),
    "random link-local address": icmpv6("fe80::9d3a:41c7:e2b:77f0", 136, "fe80::9d3a:41c7:e2b:77f0"),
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
    "another's link-local address": icmpv6("fe80::c0ff:fe00:265"),
    "advertisement for another's link-local address": icmpv6(LINK_LOCAL, 136, "fe80::c0ff:fe00:265"),
    "advertisement for a router": icmpv6(LINK_LOCAL, 136, "fe80::1"),
    "another IPv6": icmpv6("2001:db8::1"),
    "advertisement for another": icmpv6(LINK_LOCAL, 136, "2001:db8::1"),
}
FRAMES = {**ALLOWED, **NEVER_ALLOWED, **NOT_LEASED}


def list_passing(node):
    return {name for name, frame in FRAMES.items() if node.passes(frame)}


def test_vm_sends_only_with_its_leases_once_its_hook_has_run(node):
    assert cli.main(["load"]) == 0
    assert (list_passing(node), probe_filter({})["unfiltered"]) == (set(FRAMES), [7])
    assert node.hook("pre") == 0
    assert (list_passing(node), probe_filter({})["unfiltered"]) == (set(ALLOWED), [])


def test_imported_vm_without_a_lease_keeps_its_address_but_cannot_be_a_host(node):
    node.hook("pre", NIC)
    assert list_passing(node) == {*ALLOWED, *NOT_LEASED}


def test_attributes_that_a_user_adds_to_a_nic_lift_nothing(node):
    node.configure(exempt_networks=["open", "5"])
    forged = {"FILTER_IP_SPOOFING": "NO", "VROUTER_IP": OTHER, "IP6_ULA": "2001:db8::1"}
    for named in ({"NETWORK": "open", "PARENT_NETWORK_ID": 1}, {"NETWORK": "5"}):
        node.hook("pre", {**LEASED, **forged, **named}, {**ALIAS, "BRIDGE": "onebr9"})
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
    vm_filter.CONFIG.unlink()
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


def test_only_an_administrators_network_can_leave_addresses_to_the_site(node):
    node.hook("pre")
    site, reservation = network(DHCP="site"), {"PARENT_NETWORK_ID": 1, "UID": 5}
    for networks, more in (
        ([site], NOT_LEASED),
        ([{**site, "UID": 5}], ()),
        ([network(1, DHCP="SITE"), {**network(), **reservation}], NOT_LEASED),
        ([network(1), {**site, **reservation}], ()),
    ):
        node.sync(make_zone(*networks))
        assert list_passing(node) == {*ALLOWED, *more}


def test_site_network_gives_a_floating_only_nic_no_address(node):
    node.sync(make_zone(network(DHCP="SITE")))
    node.hook("pre", {**NIC, "FLOATING_IP": "YES", "FLOATING_ONLY": "YES"})
    assert not list_passing(node) & set(NOT_LEASED)


def test_router_has_its_floating_address_and_forwards_only_for_an_administrator(node):
    node.hook("pre")
    floating = ("another IPv4", "ARP for another")
    for router, owners, driver, more in (
        (2, (5, 5), "vxlan", floating),
        (2, (0, 5), "fw", floating),
        (9, (5, 0), "fw", ()),
        (2, (0, 0), "fw", NOT_LEASED),
        (2, (0, 0), "vxlan", FRAMES),
    ):
        lan = {"ID": 3, "VN_MAD": driver, "AR_POOL": {"AR": {"LEASES": {"LEASE": {"IP": OTHER, "VROUTER": 2}}}}}
        node.sync(make_zone(lan, owner=owners[1], routers=[{"ID": router, "UID": owners[0], "VMS": {"ID": 7}}]))
        assert list_passing(node) == {*ALLOWED, *more}


@pytest.mark.parametrize(
    ("frame", "wrong", "right"),
    [
        (arp(OTHER), OTHER, IP),
        (ipv4(PEER), PEER, IP),
        (icmpv6("2001:db8::1"), "2001:db8::1", IP6),
        (ipv4(IP, mac=OTHER_MAC), OTHER_MAC, MAC),
    ],
    ids=["ARP", "IPv4", "IPv6", "MAC"],
)
def test_wrong_address_is_reported_with_the_right_one_until_it_stops(node, monkeypatch, frame, wrong, right):
    node.hook("pre")
    assert all(map(node.passes, ALLOWED.values()))
    assert node.sync(make_zone()) == {}
    assert not node.passes(frame)
    expected = {"7": f"The network drops traffic of NIC 0, which sends from {wrong}. The guest must use {right}."}
    assert node.sync(make_zone()) == expected
    assert not cli.converge(True)
    assert node.sync(make_zone()) == probe_filter({})["drops"] == expected
    monkeypatch.setattr(drops, "REMEMBER_S", 0)
    assert node.sync(make_zone()) == {}


def test_late_segment_from_behind_a_guests_nat_is_dropped_without_a_message(node):
    node.hook("pre")
    assert not node.passes(ipv4("172.17.0.2", protocol="tcp", flags=0x11))
    assert node.sync(make_zone()) == {}
    assert not node.passes(ipv4("172.17.0.2", protocol="tcp"))
    assert "172.17.0.2" in node.sync(make_zone())["7"]


def test_stray_ipv6_does_not_hide_a_wrong_ipv4_address(node):
    node.hook("pre", {**NIC, "IP": IP})
    node.passes(icmpv6("2001:db8::1"))
    assert node.sync(make_zone()) == {}
    node.passes(arp(OTHER))
    assert OTHER in node.sync(make_zone())["7"]
