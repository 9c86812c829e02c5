# SPDX-License-Identifier: Apache-2.0
"""Which hosts may reach which port, with the rules evaluated as the kernel would."""

from __future__ import annotations

import ipaddress
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._network import ports
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES, of_every
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.firewall_rules import firewall_rules
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import networks, rules

ROOT = Path(__file__).resolve().parents[5]
# Use OpenNebula 6.10, the release series with the most ports.
PORTS = SERIES["6.10"].ports
VIP = "192.0.2.10"
GROUPS = {
    "all": ["fe1", "fe2", "fe3", "web1", "lb1", "lb2", "cache1", "node1", "node2", "printer"],
    "frontends": ["fe1", "fe2", "fe3"],
    "one_web_hosts": ["web1"],
    "balancers": ["lb1", "lb2"],
    "caches": ["cache1"],
    "nodes": ["node1", "node2"],
    "printers": ["printer"],
}
ADDRESSES = {name: f"192.0.2.{n + 11}" for n, name in enumerate(GROUPS["all"])}
OUTSIDER = "192.0.2.99"


def build_rules(name: str, groups: Any = GROUPS, vip: str = VIP, **more: Any) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = rules(
        PORTS, name, groups, more.pop("addresses", ADDRESSES), more.pop("values", {}), vip, **more
    )
    return found


def matches(rule: dict[str, Any], protocol: str, port: int | None, to: str) -> bool:
    first, _dash, last = rule["ports"].partition("-")
    inside = port is None if not first else port is not None and int(first) <= port <= int(last or first)
    return rule["protocol"] == protocol and inside and rule["to"] in ("", to)


def accepts(
    ruleset: list[dict[str, Any]], source: str, port: int | None, protocol: str = "tcp", to: str = "192.0.2.11"
) -> bool:
    """Return whether the kernel accepts the first packet of a connection. The first matching rule decides."""
    for rule in ruleset:
        if matches(rule, protocol, port, to):
            if rule["open"]:
                return True
            address = ipaddress.ip_address(source)
            return any(address in ipaddress.ip_network(one) for one in (*rule["ip"], *rule["ip6"]))
    return True


def allowed(name: str, port: int | None, protocol: str = "tcp", **more: Any) -> set[str]:
    ruleset = build_rules(name, **more)
    groups = more.get("groups", GROUPS)
    addresses = more.get("addresses", ADDRESSES)
    others = [other for members in groups.values() for other in members if other != name]
    found = {other for other in others if accepts(ruleset, addresses[other], port, protocol, addresses[name])}
    return found | ({"outsider"} if accepts(ruleset, OUTSIDER, port, protocol, addresses[name]) else set())


EVERYBODY = {*GROUPS["all"], "outsider"}


@pytest.mark.parametrize(
    ("name", "port", "expected_hosts"),
    [
        ("fe1", 2633, {"fe2", "fe3", "lb1", "lb2", "web1"}),
        ("fe1", 2640, {"fe2", "fe3", "lb1", "lb2", "web1"}),
        ("fe1", 2652, {"fe2", "fe3", "web1"}),
        ("fe2", 4124, {"node1", "node2"}),
        ("fe2", 2474, {"lb1", "lb2", "web1"}),
        ("fe2", 5030, {"lb1", "lb2"}),
        # Only web hosts may reach memcached, because its sessions contain passwords.
        ("cache1", 11211, {"web1"}),
        ("web1", 11212, set()),
        ("web1", 9869, {"lb1", "lb2"}),
        ("web1", 29876, {"lb1", "lb2"}),
        ("lb1", 443, EVERYBODY - {"lb1"}),
        ("node1", 5901, {"web1"}),
        ("node1", 32767, {"web1"}),
        ("node1", 49152, {"node2"}),
        ("node1", 32768, EVERYBODY - {"node1"}),
        # Ports that the cloud does not use stay open.
        ("cache1", 2633, EVERYBODY - {"cache1"}),
        ("fe1", 9100, EVERYBODY - {"fe1"}),
    ],
)
def test_port_admits_only_the_expected_hosts(name: str, port: int, expected_hosts: set[str]) -> None:
    assert allowed(name, port) == expected_hosts


def test_udp_and_vrrp_admit_only_the_expected_hosts() -> None:
    assert allowed("fe1", 4124, "udp") == {"node1", "node2"}
    assert allowed("lb1", None, "vrrp") == {"lb2"}
    assert allowed("fe1", 4123, "udp") == EVERYBODY - {"fe1"}


@pytest.mark.parametrize("name", [name for name in ADDRESSES if name != "printer"])
def test_ssh_is_never_filtered(name: str) -> None:
    assert allowed(name, 22) == EVERYBODY - {name}
    assert not any(matches(rule, "tcp", 22, ADDRESSES[name]) for rule in build_rules(name))


def test_loopback_ports_have_no_rule() -> None:
    named = {rule["ports"] for name in ADDRESSES for rule in build_rules(name)}
    assert not named & {"3306", "2101", "2102", "12633", "8404"}


def test_internal_ports_are_closed_to_outside_hosts() -> None:
    everything = {group: ["one1", "one2"] for group in ports.GROUPS}
    addresses = {"one1": "192.0.2.11", "one2": "192.0.2.12"}
    switches = {"one_monitoring": True, "one_acme_directory": "https://acme.example.org/directory"}
    closed = 0
    for port in PORTS:
        if port.listens in {ports.LOOPBACK, ports.OUTSIDE} or port.service == "sshd" or ports.USERS in port.sources:
            continue
        for protocol in port.protocols:
            ruleset = rules(PORTS, "one1", everything, addresses, switches, VIP)
            assert not accepts(ruleset, OUTSIDER, port.number, protocol), port
            assert accepts(ruleset, "192.0.2.12", port.number, protocol), port
            closed += 1
    assert closed >= 10


COMPACT = {
    "frontends": ["one1", "one2", "one3"],
    "one_web_hosts": ["one1", "one2", "one3"],
    "balancers": ["one1", "one2"],
    "caches": ["one1"],
    "nodes": ["one1"],
}
THREE = {"one1": "192.0.2.11", "one2": "192.0.2.12", "one3": "192.0.2.13"}


def test_port_is_public_on_the_vip_and_internal_on_the_host_address() -> None:
    """HAProxy listens on the VIP, and oned on the same port at the host's own address."""
    ruleset = build_rules("one1", COMPACT, addresses=THREE)
    assert accepts(ruleset, OUTSIDER, 2633, to=VIP)
    assert not accepts(ruleset, OUTSIDER, 2633, to="192.0.2.11")
    assert accepts(ruleset, "192.0.2.13", 2633, to="192.0.2.11")
    assert accepts(ruleset, OUTSIDER, 2474, to=VIP) and not accepts(ruleset, OUTSIDER, 2474)
    # Without a VIP, users connect to the balancer's own address.
    without_vip = build_rules("lb1", {"frontends": ["fe1"], "balancers": ["lb1"]}, vip="")
    assert {rule["to"] for rule in without_vip if rule["open"]} == {ADDRESSES["lb1"]}


def test_single_port_rule_overrides_an_enclosing_range() -> None:
    """11211 and 9869 are in the range of console ports, which web hosts may reach."""
    groups = {**COMPACT, "one_web_hosts": ["one1", "one2", "web9"], "nodes": ["one1"]}
    ruleset = build_rules("one1", groups, addresses={**THREE, "web9": "192.0.2.19"})
    assert accepts(ruleset, "192.0.2.19", 5901)
    assert not accepts(ruleset, "192.0.2.19", 9869)  # only balancers may reach Sunstone's port
    assert accepts(ruleset, "192.0.2.19", 29877)
    assert not accepts(ruleset, "192.0.2.19", 29876)


def test_host_gets_the_rules_of_all_its_groups() -> None:
    assert {rule["ports"] for rule in build_rules("one1", COMPACT, addresses=THREE)} > {
        "2633",
        "11211",
        "9869",
        "5900-32767",
    }
    assert {rule["ports"] for rule in build_rules("one3", COMPACT, addresses=THREE)} & {
        "11211",
        "5900-32767",
        "443",
    } == set()


def test_firewall_rules_omit_the_hosts_own_address() -> None:
    """A host's connections to itself use the loopback interface."""
    ruleset = build_rules("one1", COMPACT, addresses=THREE)
    assert "192.0.2.11" not in {address for rule in ruleset for address in rule["ip"]}


def test_host_that_is_being_removed_is_not_admitted_to_internal_ports() -> None:
    assert allowed("cache1", 11211, leaving=["web1"]) == set()
    assert allowed("fe1", 4124, leaving=["node2"]) == {"node1"}
    assert allowed("lb1", None, "vrrp", leaving=["lb2"]) == set()


def test_firewall_rules_use_the_configured_ports() -> None:
    assert allowed("fe1", 2634, values={"one_rpc_port": "2634"}) == {"fe2", "fe3", "lb1", "lb2", "web1"}
    assert allowed("fe1", 2633, values={"one_rpc_port": "2634"}) == EVERYBODY - {"fe1"}
    with pytest.raises(ValueError, match="one_rpc_port is 'x', which is not a valid port"):
        build_rules("fe1", values={"one_rpc_port": "x"})


def test_firewall_rules_support_ipv4_and_ipv6() -> None:
    ipv6 = {name: f"2001:db8::{n}" for n, name in enumerate(GROUPS["all"], 1)} | {"fe2": "192.0.2.12"}
    ruleset = build_rules("fe1", addresses=ipv6, vip="2001:db8::10")
    rule = next(rule for rule in ruleset if rule["ports"] == "2633")
    assert rule["ip"] == ("192.0.2.12",)
    assert "2001:db8::5" in rule["ip6"]
    opened = next(rule for rule in build_rules("lb1", addresses=ipv6, vip="2001:db8::10") if rule["ports"] == "443")
    assert (opened["to"], opened["to_family"]) == ("2001:db8::10", "ip6")


def test_overlapping_networks_are_merged() -> None:
    """Nftables rejects a set with overlapping elements."""
    assert networks(
        ["198.51.100.0/24", "198.51.100.7", "2001:db8::/32", "2001:db8::1", "192.0.2.9/32", "192.0.2.9"]
    ) == (
        ("192.0.2.9", "198.51.100.0/24"),
        ("2001:db8::/32",),
    )


def test_firewall_rules_filter_builds_the_rules_from_an_inventory() -> None:
    hostvars = {name: {"ansible_host": address} for name, address in ADDRESSES.items()}
    found = firewall_rules("fe1", GROUPS, hostvars, floating=VIP, trusted=["192.0.2.200", "fd00::/64"], series="6.10")
    assert found["trusted"] == {"ip": ["192.0.2.200"], "ip6": ["fd00::/64"]}
    assert [{**rule, "ip": tuple(rule["ip"]), "ip6": tuple(rule["ip6"])} for rule in found["rules"]] == build_rules(
        "fe1"
    )
    for name, trusted, phrase in (
        ("printer", [], "not in any of the cloud's groups"),
        ("fe1", ["example.org"], "example.org"),
    ):
        with pytest.raises(AnsibleFilterError, match=phrase):
            firewall_rules(name, GROUPS, hostvars, trusted=trusted)


def test_firewall_role_passes_every_configurable_port_to_the_rules() -> None:
    defaults = yaml.safe_load((ROOT / "roles/firewall/defaults/main.yml").read_text())
    changeable = {port.variable for port in of_every("ports") if port.variable}
    assert {name: f"{{{{ '{name}' | nebula.ha.setting }}}}" for name in changeable} == defaults["firewall_ports"]
