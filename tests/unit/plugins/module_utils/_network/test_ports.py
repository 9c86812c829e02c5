# SPDX-License-Identifier: Apache-2.0
"""Which ports each host listens on, and conflicts between roles."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network import ports
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES, of_every

# Use OpenNebula 6.10, the release series with the most ports.
PORTS = SERIES["6.10"].ports
ADDRESS = "192.0.2.11"
VIP = "192.0.2.100"


def claims(*groups: str, vip: str = "", **values: Any) -> list[ports.Claim]:
    found: list[ports.Claim] = ports.claims(PORTS, set(groups), ADDRESS, vip, values)
    return found


def listeners(found: list[ports.Claim], role: str) -> set[tuple[int, str | None]]:
    return {(claim.number, claim.address) for claim in found if claim.port.role == role}


def conflicts(found: list[ports.Claim]) -> list[tuple[str, str, int]]:
    return [(one.port.role, other.port.role, one.number) for one, other in ports.collisions(found)]


@pytest.mark.parametrize("port", of_every("ports"), ids=lambda port: f"{port.role}-{port.number}")
def test_every_port_has_valid_groups_sources_and_listener(port: ports.Port) -> None:
    bind_targets = {ports.ALL, ports.OWN, ports.VIRTUAL_IP, ports.LOOPBACK, ports.YIELDING, ports.OUTSIDE}
    assert port.listens in bind_targets
    assert set(port.groups) <= set(ports.GROUPS) and port.groups
    assert port.sources
    assert set(port.sources) <= {*ports.GROUPS, ports.USERS, ports.CONTROLLER, ports.ITSELF, ports.SCRAPERS}
    # The port table allows only local clients for a port if and only if other hosts cannot reach it.
    assert (port.sources == (ports.ITSELF,)) == (port.listens in {ports.LOOPBACK, ports.OUTSIDE})


def test_oned_does_not_bind_the_vip_on_a_balancer() -> None:
    assert (2633, None) in listeners(claims("frontends"), "frontend")
    assert (2633, ADDRESS) in listeners(claims("frontends", "balancers", vip=VIP), "frontend")
    assert (2633, "127.0.0.1") in listeners(claims("frontends", "balancers", vip=VIP), "loopback_proxy")
    assert listeners(claims("frontends"), "loopback_proxy") == set()


def test_host_with_all_roles_has_no_port_conflict() -> None:
    assert conflicts(claims(*ports.GROUPS, vip=VIP)) == []
    roles = {claim.port.role for claim in claims(*ports.GROUPS, vip=VIP)}
    assert roles >= {"frontend", "balancer", "memcached", "sunstone", "loopback_proxy"}


def test_balancer_on_a_front_end_has_a_port_conflict_without_a_vip() -> None:
    assert conflicts(claims("frontends", "balancers")) == [
        ("frontend", "balancer", 2633),
        ("leader_services", "balancer", 2474),
        ("leader_services", "balancer", 5030),
    ]
    assert conflicts(claims("frontends", "balancers", one_api_port=2634, one_flow_port=2475, one_gate_port=5031)) == []
    assert conflicts(claims("balancers")) == []


@pytest.mark.parametrize(
    ("groups", "values", "conflict"),
    [
        (("balancers",), {"one_web_port": 80}, ("balancer", "balancer", 80)),
        (("one_web_hosts", "caches"), {"one_memcached_port": 9869}, ("memcached", "sunstone", 9869)),
        (("frontends",), {"one_rpc_port": "4124"}, ("frontend", "frontend", 4124)),
        (("frontends",), {"one_rpc_port": 3306}, ("database", "frontend", 3306)),
        (("one_web_hosts",), {"one_sunstone_port": 22}, ("common", "sunstone", 22)),
    ],
)
def test_port_used_twice_is_a_conflict(
    groups: tuple[str, ...], values: dict[str, Any], conflict: tuple[str, str, int]
) -> None:
    assert conflict in conflicts(claims(*groups, vip=VIP, **values))


def test_same_port_on_loopback_and_on_the_host_address_is_no_conflict() -> None:
    found = claims("one_web_hosts", "caches")
    assert {(11211, ADDRESS), (11211, "127.0.0.1")} <= listeners(found, "memcached") | listeners(
        found, "loopback_proxy"
    )
    assert conflicts(found) == []


def test_same_port_number_for_udp_and_tcp_is_no_conflict() -> None:
    tcp, udp = (ports.Port("x", name, 53, (name,), ports.ALL, ("nodes",), "", ("nodes",)) for name in ("tcp", "udp"))
    assert not ports.Claim(tcp, 53, None).meets(ports.Claim(udp, 53, None))
    assert ports.Claim(tcp, 53, None).meets(ports.Claim(tcp, 53, ADDRESS))


@pytest.mark.parametrize("value", ["x", "", True, None, -1, 2.5])
def test_invalid_port_value_is_left_out_of_conflict_checks(value: Any) -> None:
    assert 443 not in {claim.number for claim in claims("balancers", one_web_port=value)}


def test_host_outside_the_clouds_groups_needs_no_port() -> None:
    assert claims() == []
    assert claims("printers") == []


def test_on_demand_port_ranges_are_left_out_of_conflict_checks() -> None:
    assert {port.number for port in PORTS if port.last} == {5900, 6800, 49152}
    assert not {5900, 49152} & {claim.number for claim in claims("nodes")}
