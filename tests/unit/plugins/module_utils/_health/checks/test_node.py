# SPDX-License-Identifier: Apache-2.0
"""Health checks of the hypervisor nodes."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import checks
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import node
from ansible_collections.nebula.ha.plugins.module_utils._health.options import spec

from tests.support.doubles.pools import Node, Pools
from tests.unit.plugins.module_utils._api import zones

from ..clouds import (
    ADDRESS,
    Case,
    Scenario,
    assert_catalog_is_covered,
    assert_reported,
    haproxy_leaders,
    host,
    host_pool,
    probe_fails,
    probe_returns,
)
from ..probing import LOOPBACK, run_probe

NODES = (host("node1", 0), host("node2", 1))
ORIGINAL = {"id": 7, "name": "node1.example.org", "addresses": [ADDRESS["node1"]], "vms": [3]}


def without_kvm(driver):
    def inject(scenario):
        host_pool(*({**one, "vm_mad": driver} for one in NODES))(scenario)
        probe_returns("node1", "libvirt", lacks_kvm=True)(scenario)

    return inject


CASES = {
    "the firmware has turned KVM off": Case(
        without_kvm("kvm"), {"kvm_missing": ["node1"]}, "degraded", ("node1", "degraded", "cannot start VMs")
    ),
    "a node is also registered by its FQDN": Case(
        probe_returns("fe1", "hosts", records=[ORIGINAL, {"id": 8, "name": "node1"}, {"id": 1, "name": "node2"}]),
        {"node_duplicate": ["node1"]},
        "degraded",
        ("node1", "degraded", "registered twice in OpenNebula"),
        ["node1.example.org (ID 7) and node1 (ID 8)", "onehost delete 8."],
    ),
    "a node is not registered": Case(
        host_pool(NODES[0]), {"node_missing": ["node2"]}, "degraded", ("node2", "down", "not registered in OpenNebula")
    ),
    "a node is in ERROR": Case(
        host_pool(NODES[0], host("node2", 1, "ERROR", "ssh: no route")),
        {"node_error": ["node2"]},
        "degraded",
        ("node2", "down", "ERROR in OpenNebula"),
        ["ssh: no route"],
    ),
    "a node is in INIT": Case(
        host_pool(NODES[0], host("node2", 1, "INIT")),
        {"node_unmonitored": ["node2"]},
        "degraded",
        ("node2", "degraded", "not MONITORED"),
        ["is INIT", "onehost show 1"],
    ),
    "a dead node has no BMC": Case(
        probe_returns("fe1", "failover", waits=["node2 is unresponsive and cannot be fenced automatically"]),
        {"failover_waits": ["fe1"]},
        "degraded",
        ("fe1", "healthy", "VM failover needs attention"),
        ["node2 is unresponsive"],
    ),
    "a node is OFFLINE": Case(
        host_pool(NODES[0], host("node2", 1, "OFFLINE")),
        {"node_disabled": ["node2"]},
        "healthy",
        ("node2", "healthy", "OFFLINE, 0 VMs"),
        ["onehost enable 1"],
    ),
    "a node is DISABLED": Case(
        host_pool(NODES[0], host("node2", 1, "DISABLED")),
        {"node_disabled": ["node2"]},
        "healthy",
        ("node2", "healthy", "DISABLED, 0 VMs"),
    ),
    "a node is in ERROR without a message": Case(
        host_pool(NODES[0], host("node2", 1, "MONITORING_ERROR")),
        {"node_error": ["node2"]},
        "degraded",
        ("node2", "down", "ERROR in OpenNebula"),
        ["MONITORING_ERROR: no error message"],
    ),
    "a node is being probed": Case(
        host_pool(NODES[0], host("node2", 1, "MONITORING_MONITORED")),
        {},
        "healthy",
        ("node2", "healthy", "MONITORING_MONITORED, 0 VMs"),
    ),
    "a node is registered by address": Case(
        host_pool(NODES[0], host(ADDRESS["node2"], 1)), {}, "healthy", ("node2", "healthy", "MONITORED, 0 VMs")
    ),
    "a node outside the inventory": Case(
        host_pool(*NODES, host("other", 7, "ERROR")),
        {"host_unknown": [None]},
        "healthy",
        ("node2", "healthy", "MONITORED, 0 VMs"),
        ["other (ERROR)", "onehost delete 7"],
    ),
    "libvirt is dead": Case(
        probe_fails("node1", "libvirt", "virsh: cannot connect"),
        {"hypervisor_down": ["node1"]},
        "degraded",
        ("node1", "down", "libvirt unresponsive"),
        ["virsh: cannot connect"],
    ),
    "host names do not resolve": Case(
        probe_returns("fe2", "names", lost=["node1", "node2"]),
        {"names_lost": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "cannot resolve node names"),
        ["node1 and node2"],
    ),
    "no name server responds": Case(
        probe_fails("node2", "names", "no answer"),
        {"names_lost": ["node2"]},
        "degraded",
        ("node2", "degraded", "cannot resolve node names"),
        ["node1 and node2"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_node_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, node.KINDS)


def test_emulating_node_needs_no_kvm() -> None:
    scenario = Scenario()
    without_kvm("qemu")(scenario)
    assert scenario.evaluate().codes() == ()


def test_libvirt_probe_notes_a_missing_kvm_device(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node.probes, "output", lambda *_command: "one-7")
    monkeypatch.setattr(node, "KVM_DEVICE", tmp_path / "kvm")
    assert node.probe_libvirt({"uri": ""})["lacks_kvm"]
    (tmp_path / "kvm").touch()
    assert not node.probe_libvirt({"uri": ""})["lacks_kvm"]


def test_nodes_are_evaluated_from_the_leaders_host_pool_if_available() -> None:
    scenario = Scenario()
    document = zones.zone(3)
    scenario.responses = [
        zones.up(number, ServerState.LEADER if number == 1 else ServerState.FOLLOWER, document) for number in range(3)
    ]
    for name in ("lb1", "lb2"):
        haproxy_leaders("fe2", on=name)(scenario)
    for name in scenario.members("frontends"):
        scenario.probes(name)["services"]["services"] = {}
        scenario.probes(name)["hosts"]["hosts"] = list(NODES if name == "fe2" else ())
    assert scenario.evaluate().codes() == ()
    scenario.fail("fe2", "hosts")
    assert scenario.evaluate().codes() == ("node_missing",)


@pytest.mark.parametrize(
    ("record", "codes"),
    [
        ({"addresses": [ADDRESS["node2"]]}, ()),
        ({"addresses": ["203.0.113.2"], "hostname": "node2"}, ()),
        ({"addresses": ["203.0.113.2"], "hostname": "other"}, ("node_missing", "host_unknown")),
    ],
)
def test_node_with_another_name_is_recognized_by_address_or_host_name(record: dict, codes: tuple[str, ...]) -> None:
    scenario, records = Scenario(), [{"id": 1, "name": "kvm2", **record}]
    scenario.probes("fe1")["hosts"].update(hosts=[NODES[0], host("kvm2", 1)], records=records)
    assert scenario.evaluate().codes() == codes


@pytest.mark.parametrize(
    "case", ["a node is not registered", "a node is in ERROR", "a node is also registered by its FQDN"]
)
def test_node_outside_the_limit_is_not_evaluated(case: str) -> None:
    scenario = Scenario()
    CASES[case].inject(scenario)
    scenario.results.update(node1=None, node2=None)
    assert scenario.evaluate().codes() == ()


def test_crashed_probe_is_reported_although_its_check_ignores_failures() -> None:
    scenario = Scenario()
    scenario.fail("fe2", "hosts", run_probe(lambda: {}["names"])["failure"])
    assert scenario.evaluate().codes() == ("machine_unknown",)


def test_hosts_probe_fails_without_credentials_or_oned(auth: str, tmp_path: Path) -> None:
    oned = {"address": LOOPBACK, "port": 1}
    assert "does not exist" in run_probe(node.probe_hosts, **oned, auth_file=str(tmp_path / "no"))["failure"]
    assert "connection refused" in run_probe(node.probe_hosts, **oned, auth_file=auth)["failure"]


def test_hosts_probe_resolves_only_names_outside_the_inventory(auth: str) -> None:
    with Pools(nodes=[Node(0, "192.0.2.1", hostname="node1"), Node(1, "192.0.2.2")]) as oned:
        oned.sessions = {Path(auth).read_text().strip()}
        oned._zone_info = lambda *_: "<ZONE><TEMPLATE><NEBULA_HA_PAUSED>operator 1</NEBULA_HA_PAUSED></TEMPLATE></ZONE>"
        frontend = {"address": LOOPBACK, "port": oned.port, "auth_file": auth}
        given = {**dict.fromkeys(spec()), "settings": {}, "timeout": 30, "frontend": frontend, "names": ["192.0.2.2"]}
        result = checks.probes(given)["hosts"][0]()
    assert result["planned"] == {"maintenance": "", "pause": "operator 1"}
    assert [(one["hostname"], list(one["addresses"])) for one in result["records"]] == [
        ("node1", ["192.0.2.1"]),
        ("", []),
    ]
