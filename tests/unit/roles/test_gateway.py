# SPDX-License-Identifier: Apache-2.0
"""What the role gateway installs on simulated hosts."""

import json

from tests.unit.roles.simulated_hosts import run_play

PLAY = """
- name: Run the role
  hosts: frontends
  gather_facts: false
  roles: [nebula.ha.gateway]
"""
HOSTS = {
    "on": {"one_address": "192.0.2.12", "one_gateway_uplinks": "lan"},
    "off": {"one_address": "192.0.2.11", "one_interfaces": {"eth1": {"addresses": ["203.0.113.11/24"]}}},
}


def test_gateways_are_installed_only_with_an_uplink(tmp_path):
    results = {"all": {"service": [{}, {}], "command": [{"rc": 0, "stdout": "3: br0    inet 192.0.2.12/24"}]}}
    calls = run_play(
        tmp_path,
        PLAY,
        HOSTS,
        results,
        one_virtual_ip="192.0.2.10",
        one_datastore_source="192.0.2.61:/one",
        one_gateway_blocked="10.9.0.0/16",
    )
    services = {host: given for host, module, given in reversed(calls) if module == "service"}
    assert not any(services["off"][key] for key in ("packages", "files", "units"))
    assert set(services["off"]["stopped"]) == set(services["on"]["units"])
    assert services["on"]["units"]["nebula-gateway.service"]["started"] is False
    assert calls[-1][2]["units"]["nebula-gateway.service"] == {}
    assert "/etc/nebula-ha/gateway.json" not in services["on"]["units"]["nebula-gateway.service"]["restart"]
    files = services["on"]["files"]
    assert "interface br0\n" in files["/etc/nebula-ha/gateway-vrrp.conf"]
    assert json.loads(files["/etc/nebula-ha/segments.json"])["senders"] == ["192.0.2.12", "192.0.2.11"]
    assert json.loads(files["/etc/nebula-ha/gateway.json"]) == {
        "endpoints": ["http://192.0.2.12:2633/RPC2", "http://192.0.2.11:2633/RPC2"],
        "uplinks": ["lan"],
        "addresses": ["192.0.2.10", "192.0.2.11", "192.0.2.12", "192.0.2.61", "203.0.113.11"],
        "blocked": ["10.9.0.0/16", "192.0.2.10", "192.0.2.11", "192.0.2.12", "192.0.2.61"],
        "service_address": "192.0.2.10",
        "open_ports": [443, 2633, 2643, 2474, 5030],
    }


def test_gateways_are_started_unless_they_run_unchanged(tmp_path):
    found = {
        "running": {},
        "stopped": {"inactive": ["nebula-gateway-vrrp.service"]},
        "restarted": {"restart": ["nebula-gateway.service"]},
        "changed": {"changed": True},
    }
    results = {name: {"service": [{"inactive": [], "restart": [], **state}]} for name, state in found.items()}
    results["all"] = {"command": [{"rc": 0, "stdout": "3: br0"}]}
    hosts = {name: {"one_address": f"192.0.2.{number}"} for number, name in enumerate(found, 1)}
    calls = run_play(tmp_path, PLAY, hosts, results, one_gateway_uplinks="lan")
    started = {host for host, module, given in calls if module == "service" and "files" not in given}
    assert started == {"stopped", "restarted", "changed"}
