# SPDX-License-Identifier: Apache-2.0
"""Two tenants with equal subnets, behind real gateways in network namespaces."""

import os
import shutil
import socket
from contextlib import ExitStack

import pytest
from ansible_collections.nebula.ha.plugins.daemons.gateway.system import entered

from tests.support.gateway.rig import FRONTENDS, NODE, PROGRAMS, VIRTUAL_IP, Rig, wait_until
from tests.support.gateway.traffic import ask, resolve, serve
from tests.support.gateway.zone import COMPLETE, OUTSIDE, build_lan, build_private, build_reservation, build_vm

pytestmark = [
    pytest.mark.skipif(os.geteuid() != 0 or not all(map(shutil.which, PROGRAMS)), reason=f"needs root and {PROGRAMS}"),
]
PUBLIC = "198.18.1.5"
GUESTS = {"web": (1, "10.0.0.10"), "db": (1, "10.0.0.11"), "other": (2, "10.0.0.10")}


def describe_zone(holder):
    team = build_private(1, {0: 0, 1: 1}, **COMPLETE | {"SEARCH_DOMAIN": "example.org"})
    networks = [build_lan({5: list(GUESTS).index(holder)}), team, build_private(2, {0: 2})]
    vms = [build_vm(number, name, *GUESTS[name], *[PUBLIC] * (name == holder)) for number, name in enumerate(GUESTS)]
    return [*networks, build_reservation(1), build_reservation(2)], vms


@pytest.fixture(scope="module")
def rig():
    with ExitStack() as stack:
        yield Rig(stack, *describe_zone("web"), speed=15)


@pytest.fixture(scope="module")
def guests(rig):
    found = {name: rig.add_guest(*place) for name, place in GUESTS.items()}
    for name, machine in {**found, "outside": rig.outside, "node": rig.node}.items():
        serve(rig.stack, machine, name)
    serve(rig.stack, rig.node, "onegate", 5030)
    rig.node.run(f"ip address add {VIRTUAL_IP}/32 dev br0")
    wait_until(lambda: all(ask(guest, OUTSIDE) for guest in found.values()))
    return found


def assert_routed_and_separate(rig, guests):
    wait_until(lambda: ask(rig.outside, PUBLIC) == f"web {OUTSIDE}" and ask(guests["other"], OUTSIDE))
    sources = [ask(guest, OUTSIDE) for guest in guests.values()]
    assert sources == [f"outside {address}" for address in (PUBLIC, "198.18.2.1", "198.18.2.2")]
    assert ask(guests["db"], "10.0.0.10") == "web 10.0.0.11"
    assert not ask(guests["other"], "10.0.0.11", timeout=0.3)


def test_public_address_is_reachable_from_outside_and_from_both_tenants(rig, guests):
    assert_routed_and_separate(rig, guests)
    assert [ask(guest, PUBLIC) for guest in guests.values()] == [f"web {PUBLIC}", "web 198.18.2.1", "web 198.18.2.2"]


def test_tenant_reaches_onegate_but_no_internal_port(rig, guests):
    assert ask(guests["db"], VIRTUAL_IP, 5030) == "onegate 198.18.2.1"
    for target in ((VIRTUAL_IP, 80), (NODE, 80), (NODE, 5030)):
        assert ask(rig.outside, *target)
        assert not ask(guests["db"], *target)


@pytest.mark.usefixtures("guests")
def test_neighbor_on_the_uplink_cannot_route_into_a_private_network(rig):
    rig.outside.run("ip route add 10.0.0.0/24 via 198.18.2.1")
    assert not ask(rig.outside, "10.0.0.11", timeout=0.5)


def test_names_resolve_only_in_their_network_and_other_names_are_forwarded(rig, guests):
    rig.outside.run("dnsmasq -C /dev/null --no-resolv --address=/example.org/192.0.2.7")
    names = ("db", "db.vm.internal", "other", "example.org")
    assert [resolve(guests["web"], "10.0.0.1", name) for name in names] == ["10.0.0.11", "10.0.0.11", "", "192.0.2.7"]
    assert resolve(guests["web"], "10.0.0.1", "db.example.org") == "10.0.0.11"
    assert not resolve(guests["other"], "198.18.2.1", "db")


def test_equal_connections_of_two_tenants_are_tracked_separately(rig, guests):
    for name in ("web", "other"):
        with entered(guests[name].net), socket.socket(type=socket.SOCK_DGRAM) as client:
            client.bind(("", 4000))
            rig.node.run("nft 'table ip groups { chain c { type filter hook forward priority 0; ct state new; }; }'")
            client.sendto(b"", (OUTSIDE, 4000))
    wait_until(lambda: len(rig.node.run("conntrack -L -p udp --sport 4000").splitlines()) == 2, 10)


@pytest.mark.usefixtures("guests")
def test_public_address_moves_between_vms_and_tenants_without_its_connections(rig):
    for holder in ("db", "other", "web"):
        rig.networks, rig.vms = describe_zone(holder)
        rig.commit += 1
        wait_until(lambda name=holder: ask(rig.outside, PUBLIC) == f"{name} {OUTSIDE}")
    assert not rig.await_election().run(f"ip netns exec nebula-gw-1 conntrack -L -d {PUBLIC} -r 10.0.0.11")


def test_new_host_is_blocked_without_a_restart(rig, guests):
    rig.node.run("ip address add 198.18.0.14/32 dev br0")
    assert ask(guests["db"], "198.18.0.14")
    path = rig.await_election().root / "run/service.json"
    path.write_text(path.read_text().replace('"blocked": [', '"blocked": ["198.18.0.14", '))
    wait_until(lambda: not ask(guests["db"], "198.18.0.14"))
    assert_routed_and_separate(rig, guests)


def test_gateway_that_has_lost_its_bridge_port_is_repaired(rig, guests):
    rig.await_election().run("ip link set ngw1o nomaster")
    assert_routed_and_separate(rig, guests)


def await_status(network, text):
    wait_until(lambda: network["TEMPLATE"].get("UPLINK_STATUS", "").startswith(text))


def test_status_reports_a_failure_on_all_hosts_and_its_end(rig, guests):
    lan, team = rig.networks[:2]
    for bridge, status in (("br9", "No gateway: the host has no interface br9"), ("br0", "NAT to 198.18.2.1")):
        lan["BRIDGE"] = bridge
        rig.commit += 1
        await_status(team, status)
    rig.await_election()
    assert_routed_and_separate(rig, guests)


def test_no_tunnel_joins_a_bridge_of_the_host(rig, guests):
    for host in rig.frontends:
        host.run(f"ip link add br1 arp off type bridge; ip address add {FRONTENDS[rig.frontends.index(host)]} dev br1")
    network = {**build_private(3, {}, **COMPLETE), "BRIDGE": "br1"}
    rig.networks += [network, build_reservation(3)]
    rig.commit += 1
    await_status(network, "No gateway: BRIDGE br1 carries the host's own network")
    assert not any(host.run("ip link show master br1") for host in rig.frontends)
    del rig.networks[-2:]
    rig.commit += 1
    for host in rig.frontends:
        wait_until(lambda host=host: len(host.status["networks"]) == 2)
        host.run("ip link delete br1")
    assert_routed_and_separate(rig, guests)


def test_gateways_survive_their_host_without_a_leader_and_its_return(rig, guests):
    rig.has_leader, active = False, rig.await_election()
    rig.set_link(active, "down")
    assert_routed_and_separate(rig, guests)
    rig.set_link(active, "up")
    rig.await_election()
    assert_routed_and_separate(rig, guests)


def test_host_disconnects_when_keepalived_is_killed_and_restarts_from_the_saved_plan(rig, guests):
    rig.has_leader, host = False, rig.await_election()
    host.run("kill -KILL $(cat /run/vrrp.pid /run/main.pid); rm -f /run/vrrp.pid /run/main.pid")
    wait_until(lambda: "ngw" not in host.run("ip link show up"))
    host.run(f'kill {rig.services[host]}; "$@" clean; rm -r /run/nebula-gateway/*', *rig.command("service"))
    assert host.run("ip netns; ip -brief link | wc -l").split() == ["3"]
    host.start(*rig.command("service"))
    wait_until(lambda: host.status)
    rig.start_keepalived(host)
    rig.await_election().run("kill $(cat /run/main.pid)")
    wait_until(lambda: host.status["state"] == "MASTER")
    assert_routed_and_separate(rig, guests)
