# SPDX-License-Identifier: Apache-2.0
"""Health applies preflight's rules to networks that no inventory declares."""

from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import vm_networks

from tests.support.gateway.zone import build_lan, build_private, to_pool

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_returns


def test_network_is_compared_with_the_nodes(monkeypatch, tmp_path):
    pool = to_pool("VNET", [build_lan({}), build_private(1, {}, GUEST_MTU="1500")])
    monkeypatch.setattr(Client, "pool", lambda _self, parse, _method: parse(pool))
    (tmp_path / "auth").write_text("a:b")
    found = vm_networks.probe_networks({"auth_file": tmp_path / "auth", "address": "fe1", "port": 1, "timeout": 1})

    def inject(scenario):
        probe_returns("fe1", "networks", **found)(scenario)
        scenario.probes("node1")["addresses"]["interfaces"] = {"br0": {"addresses": [], "mtu": 1500}}

    phrases = ["team1 (ID 1)", "only 1450 bytes on node1"]
    case = Case(inject, {"vm_network_misconfigured": [None]}, "healthy", ("node1", "healthy", "MONITORED"), phrases)
    assert_reported(case)
    assert_catalog_is_covered({"MTU": case}, vm_networks.KINDS)
