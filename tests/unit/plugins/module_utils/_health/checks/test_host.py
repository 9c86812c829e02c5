# SPDX-License-Identifier: Apache-2.0
"""Health checks that apply to every host."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import host

from ..clouds import Case, Scenario, assert_catalog_is_covered, assert_reported, probe_fails
from ..probing import LOOPBACK, run_probe


def remove_python(scenario: Scenario) -> None:
    scenario.results["cache2"] = {"msg": "/usr/bin/python3: not found.\n", "failed": True}


def miss_run(scenario: Scenario) -> None:
    scenario.probes("fe1")["missed"] = {"failure": None, "hosts": ["node1", "node2", "removed"]}
    scenario.unreachable("node2")


def give_mtus(bridge: int, *ports: int, addresses=("10.0.0.8",)):
    interfaces = {f"eno{number}": {"addresses": [], "master": "br0", "mtu": mtu} for number, mtu in enumerate(ports)}
    interfaces["br0"] = {"addresses": addresses, "master": None, "mtu": bridge}
    return lambda scenario: scenario.probes("node1")["addresses"].update(interfaces=interfaces)


HEALTHY_NODE = ({}, "healthy", ("node1", "healthy", "MONITORED"), [])
CASES = {
    "a bridge has a larger MTU than its port": Case(
        give_mtus(1501, 1500),
        {"bridge_mtu_wrong": ["node1"]},
        "degraded",
        ("node1", "degraded", "wrong MTU"),
        ["has the MTU 1501", "ip link set dev br0 mtu 1500"],
    ),
    "a bridge has a smaller MTU than its port": Case(give_mtus(1500, 9000), *HEALTHY_NODE),
    "one port of a bridge has a smaller MTU": Case(give_mtus(9000, 9000, 1500), *HEALTHY_NODE),
    "a bridge has no port": Case(give_mtus(1500), *HEALTHY_NODE),
    "a private network's bridge exceeds its tunnel": Case(give_mtus(1500, 1450, addresses=["fe80::1"]), *HEALTHY_NODE),
    "one of the hosts that missed a run has returned": Case(
        miss_run,
        {"machine_unreachable": ["node2"], "settings_outdated": ["node1"]},
        "degraded",
        ("node1", "degraded", "has missed a run"),
        [],
    ),
    "a host is unreachable": Case(
        lambda scenario: scenario.unreachable("node2"),
        {"machine_unreachable": ["node2"]},
        "degraded",
        ("node2", "down", "unreachable"),
        ["(10.0.0.9)", "No route to host"],
    ),
    "a host cannot be probed": Case(
        remove_python,
        {"machine_unknown": ["cache2"]},
        "degraded",
        ("cache2", "degraded", "probe failed"),
        ["/usr/bin/python3: not found"],
    ),
}


CASES |= {
    f"a host does not report its {probe}": Case(
        probe_fails(name, probe, "no response within 10.5 s"),
        {"machine_unknown": [name]},
        "degraded",
        (name, "degraded", "probe failed"),
        ["no response within 10.5 s"],
    )
    for name, probe in {"node1": "addresses", "lb1": "units", "fe1": "services"}.items()
}
CASES |= {
    f"the probe {probe} times out": Case(
        probe_fails(name, probe, "no response within 10.5 s"),
        {"probe_timeout": [name]},
        "degraded",
        (name, "degraded", "check timed out"),
        ["did not finish: no response within 10.5 s"],
    )
    for name, probes in {
        "lb1": ("acme", "certificate"),
        "fe1": ("backup", "gateway", "ldap", "monitoring"),
        "node1": ("names", "segments", "vm_filter"),
    }.items()
    for probe in probes
}


@pytest.mark.parametrize("case", CASES)
def test_host_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, host.KINDS)


def test_address_probe_lists_interface_addresses(fixtures: Path) -> None:
    assert LOOPBACK in run_probe(host.probe_addresses)["addresses"]
    found = host.interface_addresses((fixtures / "cloud/ip.address.json").read_text())
    assert found[:2] == ["127.0.0.1", "::1"]
    assert "10.213.99.21" in found
