# SPDX-License-Identifier: Apache-2.0
"""DHCP requests from tap devices, answered by the real dnsmasq."""

import os
import random
import select
import shutil
import struct
import subprocess
from ipaddress import ip_address

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli, dhcp, dhcp_servers
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.isolation import probe_filter
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

from .node import ALIAS, IP, LEASED, MAC, MARK, NIC, OTHER, OTHER_MAC, TAP, ipv4, make_zone, network, pack_mac

pytestmark = pytest.mark.skipif(not all(map(shutil.which, ("dnsmasq", "ethtool"))), reason="needs dnsmasq and ethtool")
DISCOVER, OFFER, REQUEST, ACK, NAK = b"\1", b"\2", b"\3", b"\5", b"\6"
MASK, ROUTER, DNS, NAME, DOMAIN, MTU, BROADCAST, WANTED, TYPE, SERVER = 1, 3, 6, 12, 15, 26, 28, 50, 53, 54
ROUTES = 121
NONE, COOKIE = "0.0.0.0", b"c\x82Sc"  # noqa: S104
SETTINGS = {"GATEWAY": "192.0.2.1", "DNS": "192.0.2.2 2001:db8::2, 192.0.2.3", "SEARCH_DOMAIN": "Example.org"}
LAN = network(DHCP="yes", NETWORK_MASK="255.255.254.0", GUEST_MTU=1450, **SETTINGS)


@pytest.fixture
def servers(node, monkeypatch):
    """Start dnsmasq in place of systemd."""
    running = {}

    def control(action, number):
        if action != "start" and number in running:
            running[number].kill()
            running.pop(number).communicate()
        if action != "stop" and number not in running:
            command = ["dnsmasq", "--no-daemon", f"--conf-file={vm_filter.locate_dhcp_config(number)}"]
            namespace = ["ip", "netns", "exec", dhcp_servers.NAMESPACE.format(number)]
            running[number] = subprocess.Popen([*namespace, *command], stderr=subprocess.PIPE)
            assert b"started" in running[number].stderr.readline()

    monkeypatch.setattr(dhcp_servers, "NAMESPACE", f"test-dhcp-{os.getpid()}-{{}}")
    monkeypatch.setattr(dhcp_servers, "_control", control)
    yield running
    assert (cli.main(["unload"]), running) == (0, {})


def pack(*addresses):
    return b"".join(ip_address(one).packed for one in addresses)


def message(kind=DISCOVER, mac=MAC, own=NONE, options=(), flags=0):
    header = struct.pack("!4BIHH16s208s", 1, 1, 6, 0, 7, 0, flags, pack(own), pack_mac(mac))
    given = {
        TYPE: kind,
        55: bytes([MASK, ROUTER, DNS, NAME, DOMAIN, MTU, BROADCAST, ROUTES]),
        NAME: MARK,
        **dict(options),
    }
    data = header + COOKIE + b"".join(bytes([code, len(value)]) + value for code, value in given.items()) + b"\xff"
    return ipv4(own, "255.255.255.255" if own == NONE else dhcp.SERVER, 67, source_port=68, data=data, mac=mac)


def ask(node, request, tap=TAP):
    """Return the address and the options of the reply. The site's network must not hear the request."""
    assert not node.passes(request, tap)
    frame = b""
    while frame[34:38] != struct.pack("!HH", 67, 68):
        assert select.select([node.taps[tap]], [], [], 20)[0]
        frame = os.read(node.taps[tap], 2000)
    assert frame[:6] in (request[6:12], b"\xff" * 6)
    options, rest = {}, frame.partition(COOKIE)[2]
    while rest[0] != 255:
        options[rest[0]], rest = rest[2 : 2 + rest[1]], rest[2 + rest[1] :]
    return str(ip_address(frame[58:62])), options


def boot(node, *arguments, **more):
    assert [node.hook(action, *arguments, **more) for action in ("pre", "post")] == [0, 0]
    failure = vm_filter.STATE / vm_filter.DHCP_FAILURE
    assert not failure.exists(), failure.read_text()


@pytest.mark.usefixtures("servers")
def test_guest_gets_and_renews_its_lease_and_no_other(node):
    node.sync(make_zone(LAN))
    node.hook("pre")
    assert not node.passes(message())
    boot(node)
    expected = {MASK: pack("255.255.254.0"), BROADCAST: pack("192.0.3.255"), ROUTER: pack("192.0.2.1"), NAME: b"web-1"}
    expected |= {DNS: pack("192.0.2.2", "192.0.2.3"), DOMAIN: b"example.org", MTU: struct.pack("!H", 1450)}
    for request, kind in (
        (message(REQUEST, own=IP), ACK),
        (message(), OFFER),
        (message(flags=0x8000), OFFER),
        (message(REQUEST, options={WANTED: pack(IP), SERVER: pack(dhcp.SERVER)}), ACK),
    ):
        address, options = ask(node, request)
        assert (address, options[TYPE], {code: options.get(code) for code in expected}) == (IP, kind, expected)
    assert ask(node, message(REQUEST, options={WANTED: pack(OTHER)}))[1][TYPE] == NAK
    assert not cli.converge(True)


def test_other_computer_is_not_heard_even_with_a_vms_mac(node, servers):
    node.sync(make_zone(LAN))
    boot(node)
    assert node.passes(message(), "uplink", TAP)
    ask(node, message(REQUEST, own=IP))
    assert b"DHCPREQUEST" in next(line for line in servers[0].stderr if MAC.encode() in line)


def test_key_applies_to_a_running_vm(node, servers):
    boot(node)
    assert node.passes(message())
    node.sync(make_zone(LAN, name="1234"))
    assert ask(node, message())[1][NAME] == b"1234"
    node.sync(make_zone(network(DHCP="NO")))
    assert node.passes(message())
    assert not servers


def test_networks_share_a_server_unless_their_addresses_collide(node, servers):
    node.sync(make_zone(LAN, network(4, "10.0.0.5", DHCP="YES"), network(5, DHCP="YES", GATEWAY="192.0.2.9")))
    private = {**NIC, "NIC_ID": 1, "TARGET": "one-7-1", "NETWORK_ID": 4, "MAC": OTHER_MAC, "IP": "10.0.0.5"}
    boot(node)
    node.plug("one-7-1")
    boot(node, [LEASED, private])
    address, options = ask(node, message(mac=OTHER_MAC), "one-7-1")
    assert (address, options[MASK], options.keys() & {ROUTER, DNS}) == ("10.0.0.5", pack("255.255.255.0"), set())
    assert ask(node, message(REQUEST, OTHER_MAC, address), "one-7-1")[1][TYPE] == ACK
    assert len(servers) == 1
    node.plug("one-8-0")
    boot(node, {**LEASED, "TARGET": "one-8-0", "NETWORK_ID": 5}, vm=8)
    assert [ask(node, message(), tap)[1][ROUTER] for tap in (TAP, "one-8-0")] == [pack("192.0.2.1"), pack("192.0.2.9")]
    node.unplug("one-8-0")
    node.hook("clean", [], vm=8)
    assert len(servers) == 1


def test_record_of_a_vm_that_left_without_a_cleanup_does_not_affect_the_next_with_its_address(node, servers):
    node.sync(make_zone(LAN))
    boot(node)
    node.unplug(TAP)
    node.plug("one-8-0")
    boot(node, {**LEASED, "TARGET": "one-8-0"}, vm=8)
    assert vm_filter.locate_record(7).exists()
    assert (ask(node, message(), "one-8-0")[0], len(servers)) == (IP, 1)
    assert [node.passes(ipv4(source), "one-8-0") for source in (IP, OTHER)] == [True, False]


@pytest.mark.usefixtures("servers")
def test_imported_mac_gets_the_address_of_its_alias(node):
    imported = {**NIC, "MAC": "bc:24:11:00:00:01"}
    node.sync(make_zone(LAN))
    boot(node, imported)
    assert node.passes(message(mac=imported["MAC"]))
    boot(node, imported, ALIAS)
    assert ask(node, message(mac=imported["MAC"]))[0] == OTHER


@pytest.mark.usefixtures("servers")
def test_nic_precedes_its_range_which_precedes_the_network(node):
    lan = network(DHCP="YES", **SETTINGS)
    lan["AR_POOL"]["AR"] |= {"GATEWAY": "192.0.2.9", "DNS": "192.0.2.53"}
    node.sync(make_zone(lan))
    boot(node, {**LEASED, "GATEWAY": "192.0.2.254", "DNS": ""})
    options = ask(node, message())[1]
    assert (options[ROUTER], options[DNS], options[DOMAIN]) == (pack("192.0.2.254"), pack("192.0.2.53"), b"example.org")
    assert not options.keys() & {ROUTES, MTU}


@pytest.mark.usefixtures("servers")
@pytest.mark.parametrize(
    ("settings", "route"),
    [
        ({"ROUTES": "10.20.0.0/16 via 192.0.2.2, nonsense"}, bytes([16, 10, 20]) + pack("192.0.2.2")),
        ({"NETWORK_MASK": "255.255.255.255"}, bytes([32]) + pack("192.0.2.1", NONE)),
    ],
    ids=["declared", "to a router outside the subnet"],
)
def test_routes_come_with_the_default_route(node, settings, route):
    node.sync(make_zone(network(DHCP="YES", **SETTINGS, **settings)))
    boot(node)
    assert ask(node, message())[1][ROUTES] == route + bytes(1) + pack("192.0.2.1")


@pytest.mark.usefixtures("servers")
def test_only_the_nic_with_the_lowest_metric_gets_a_router(node):
    node.sync(make_zone(LAN, network(4, "10.0.0.5", DHCP="YES", GATEWAY="10.0.0.1", METRIC=200)))
    second = {**NIC, "NIC_ID": 1, "TARGET": "one-7-1", "NETWORK_ID": 4, "MAC": OTHER_MAC, "IP": "10.0.0.5"}
    node.plug("one-7-1")
    boot(node, [LEASED, second])
    assert ROUTER in ask(node, message())[1]
    assert ROUTER not in ask(node, message(mac=OTHER_MAC), "one-7-1")[1]
    boot(node, second)
    assert ROUTER in ask(node, message(mac=OTHER_MAC), "one-7-1")[1]


@pytest.mark.usefixtures("servers")
@pytest.mark.parametrize(("given", "mtu"), [({}, 1450), ({"MTU": 1500}, 1450), ({"GUEST_MTU": 1300}, 1300)])
def test_lease_has_an_mtu_that_the_tunnel_carries(node, given, mtu):
    node.sync(make_zone(network(DHCP="YES", VN_MAD="vxlan", PHYDEV="br0", **given)))
    boot(node)
    assert ask(node, message())[1][MTU] == struct.pack("!H", mtu)


def test_failure_stops_no_vm_and_is_reported_until_the_leaders_next_call(node, servers, monkeypatch):
    node.sync(make_zone(LAN))
    with monkeypatch.context() as broken:
        broken.setattr(dhcp_servers, "_control", lambda *_arguments: cli.run("false"))
        assert (node.hook("pre"), node.hook("post"), servers) == (0, 0, {})
    assert "false failed" in probe_filter({})["dhcp_failure"]
    node.sync(make_zone(LAN))
    assert ask(node, message())[0] == IP


def test_no_tenants_text_breaks_the_shared_server():
    chance = random.Random(1)
    words = ["\nlog-dhcp\n", ",", " ", '"', "#", ".", "-", "a" * 63, "a ", "9", "10.0.0.1 ", "é", "/", "0", "de:ad"]
    leases = []
    for number in range(500):
        keys = (*SETTINGS, "NETWORK_MASK", "MTU", "GUEST_MTU", "ROUTES", "NAME")
        texts = {key: "".join(chance.choices(words, k=chance.randrange(4))) * chance.choice((1, 60)) for key in keys}
        address = str(ip_address(chance.getrandbits(32)))
        leases.append(dhcp.Lease(f"one-{number}-0", MAC, address, vm_filter.to_host_name(texts["NAME"]), texts))
    many = ",".join(f"198.151.100.{number}/32 via 192.168.100.200" for number in range(100, 200))
    config = dhcp.render_config([*leases, dhcp.Lease(TAP, MAC, IP, "", {"ROUTES": many, "GATEWAY": "203.0.113.1"})])
    assert "\nlog-dhcp" not in config
    subprocess.run(["dnsmasq", "--test", "--conf-file=-"], input=config, text=True, check=True)
