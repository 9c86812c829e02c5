# SPDX-License-Identifier: Apache-2.0
"""Checks of nodes."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import node

from tests.unit.plugins.module_utils._api import zones

from ..clouds import ADDRESS, Fault, Scene, check, check_texts, fails, host, hosts, leads, says
from ..probing import HERE, ask

NODES = (host("node1", 0), host("node2", 1))
FAULTS: dict[str, Fault] = {
    "a node is not registered": (
        hosts(NODES[0]),
        ["node_missing"],
        "degraded",
        ("node2", "down", "not registered in OpenNebula"),
    ),
    "a node is in ERROR": (
        hosts(NODES[0], host("node2", 1, "ERROR", "ssh: no route")),
        ["node_error"],
        "degraded",
        ("node2", "down", "ERROR in OpenNebula"),
    ),
    "a node is in INIT": (
        hosts(NODES[0], host("node2", 1, "INIT")),
        ["node_unmonitored"],
        "degraded",
        ("node2", "degraded", "not MONITORED"),
    ),
    "a dead node has no BMC": (
        says("fe1", "failover", waits=["node2 is unresponsive and cannot be fenced automatically"]),
        ["failover_waits"],
        "degraded",
        ("fe1", "healthy", "VM failover needs attention"),
    ),
    "a node is OFFLINE": (
        hosts(NODES[0], host("node2", 1, "OFFLINE")),
        ["node_unmonitored"],
        "degraded",
        ("node2", "degraded", "not MONITORED"),
    ),
    "a node is in ERROR without a message": (
        hosts(NODES[0], host("node2", 1, "MONITORING_ERROR")),
        ["node_error"],
        "degraded",
        ("node2", "down", "ERROR in OpenNebula"),
    ),
    "a node is being probed": (
        hosts(NODES[0], host("node2", 1, "MONITORING_MONITORED")),
        [],
        "healthy",
        ("node2", "healthy", "MONITORING_MONITORED, 0 VMs"),
    ),
    "a node is registered by address": (
        hosts(NODES[0], host(ADDRESS["node2"], 1)),
        [],
        "healthy",
        ("node2", "healthy", "MONITORED, 0 VMs"),
    ),
    "a node outside the inventory": (
        hosts(*NODES, host("other", 7, "ERROR")),
        ["host_unknown"],
        "healthy",
        ("node2", "healthy", "MONITORED, 0 VMs"),
    ),
    "libvirt is dead": (
        fails("node1", "libvirt", "virsh: cannot connect"),
        ["hypervisor_down"],
        "degraded",
        ("node1", "down", "libvirt unresponsive"),
    ),
    "host names do not resolve": (
        says("fe2", "names", lost=["node1", "node2"]),
        ["names_lost"],
        "degraded",
        ("fe2", "degraded", "cannot resolve node names"),
    ),
    "no name server responds": (
        fails("node2", "names", "no answer"),
        ["names_lost"],
        "degraded",
        ("node2", "degraded", "cannot resolve node names"),
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/node.txt", FAULTS, node.KINDS)


def test_leaders_host_pool_takes_precedence() -> None:
    scene = Scene()
    of = zones.zone(3)
    scene.answers = [
        zones.up(number, ServerState.LEADER if number == 1 else ServerState.FOLLOWER, of) for number in range(3)
    ]
    for name in ("lb1", "lb2"):
        leads("fe2", of=name)(scene)
    for name in scene.of("frontends"):
        scene.looks(name)["services"]["services"] = {}
        scene.looks(name)["hosts"]["hosts"] = list(NODES if name == "fe2" else ())
    assert scene.verdict().codes() == ()
    scene.fail("fe2", "hosts")
    assert scene.verdict().codes() == ("node_missing",)


def test_hosts_probe_fails_without_credentials_or_oned(auth: str, tmp_path: Path) -> None:
    oned = {"address": HERE, "port": 1}
    assert "does not exist" in ask(node.probe_hosts, **oned, auth_file=str(tmp_path / "no"))["failure"]
    assert "connection refused" in ask(node.probe_hosts, **oned, auth_file=auth)["failure"]
