# SPDX-License-Identifier: Apache-2.0
"""Health applies preflight's rules to networks that no inventory declares."""

from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import vm_networks

from tests.support.gateway.zone import build_lan, build_private, build_vm, to_pool

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_returns


@pytest.fixture
def expect(monkeypatch, tmp_path):
    def check(network, phrases, vms=()):
        pool = to_pool("VNET", [build_lan({}), network])
        monkeypatch.setattr(Client, "pool", lambda _self, parse, _method: parse(pool))
        monkeypatch.setattr(Client, "clusters", lambda _self: {"default": 0})
        monkeypatch.setattr(Client, "raft_status", lambda _self: SimpleNamespace(state=ServerState.LEADER))
        monkeypatch.setattr(Client, "call", lambda *_: to_pool("VM", list(vms)))
        (tmp_path / "auth").write_text("a:b")
        found = vm_networks.probe_networks({"auth_file": tmp_path / "auth", "address": "fe1", "port": 1, "timeout": 1})

        def inject(scenario):
            probe_returns("fe1", "networks", **found)(scenario)
            for host in scenario.probes("fe1")["hosts"]["hosts"]:
                host["cluster"] = "default"
            scenario.probes("node1")["addresses"]["interfaces"] = {"br0": {"addresses": [], "mtu": 1500}}

        problems = {"vm_network_misconfigured": [None]} if phrases else {}
        case = Case(inject, problems, "healthy", ("node1", "healthy", "MONITORED"), phrases)
        assert_reported(case)
        return case

    return check


def test_network_is_compared_with_the_nodes_of_its_clusters(expect):
    network = build_private(1, {}, GUEST_MTU="1500")
    assert_catalog_is_covered({"MTU": expect(network, ["team1 (ID 1)", "only 1450 bytes on node1"])}, vm_networks.KINDS)
    expect({**network, "CLUSTERS": {"ID": 100}}, [])


def test_vms_whose_leases_differ_from_the_network_are_named(expect):
    current = {"GATEWAY": "10.0.0.254", "DNS": "10.0.0.254"}
    vms = [build_vm(one, "web", 1, f"10.0.0.{10 + one}") for one in range(4)]
    for vm, own in zip(vms, ({}, current, {"GATEWAY": "10.0.0.1"}, {"DNS": "10.0.0.1"}), strict=True):
        vm["TEMPLATE"]["NIC"] |= own
    expect(build_private(1, {one: one for one in range(4)}, DHCP="YES", **current), ["have their own: 2, 3;"], vms)
