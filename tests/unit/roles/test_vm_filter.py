# SPDX-License-Identifier: Apache-2.0
"""What the role vm_filter installs on simulated hosts."""

import json
from pathlib import Path
from typing import Any

from tests.unit.roles.simulated_hosts import run_play

PLAY = """
- name: Make nodes of the simulated hosts
  hosts: frontends:!fe
  gather_facts: false
  tasks:
    - ansible.builtin.group_by: {key: nodes}
    - ansible.builtin.add_host: {name: cache, groups: caches, one_address: 192.0.2.14, ansible_connection: simulated,
        ansible_python_interpreter: /usr/bin/python3, one_subnet: 192.0.2.0/24, one_storage_subnet: 10.0.0.0/24}
- name: Run the role
  hosts: caches:frontends:!down
  gather_facts: false
  roles: [nebula.ha.vm_filter]
"""
DRIVER = "/var/lib/one/remotes/vnm/802.1Q"
HOSTS = {name: {"one_address": f"192.0.2.{11 + number}"} for number, name in enumerate(("fe", "node", "down"))}
VARIABLES: dict[str, Any] = {
    "one_subnet": "192.0.2.0/24",
    "one_storage_subnet": "10.0.0.0/24",
    "one_virtual_ip": "192.0.2.10",
    "one_datastore_source": "192.0.2.61:/one",
    "one_datastore_options": "backup-volfile-servers=192.0.2.62:192.0.2.63",
    "vm_filter_exempt_networks": "routed, 5",
    "vm_filter_exempt_vms": [12],
}
UNITS = ["nebula-vm-filter.service", "nebula-vm-filter-sync.service"]


def run_role(directory: Path, mode: str, **variables: Any) -> dict[tuple[str, str], Any]:
    """Return the last arguments of each host's modules, in a zone that chooses this mode."""
    known = {"node": ["old"], "down": ["kept"], "removed": ["gone"]}
    results = {
        "all": {"service": [{}], "command": [{"rc": 0, "stdout": DRIVER}], "zone_isolation": [{"enforces": mode}]},
        "cache": {"vm_filter_info": [{"macs": ["c"]}]},
        "fe": {"vm_filter_info": [{"macs": ["a"], "known_macs": {}, "enforces": "off"}]},
        "node": {
            "vm_filter_info": [{"macs": ["b"], "known_macs": known, "storage": ["192.0.2.64"], "enforces": "leases"}]
        },
    }
    calls = run_play(directory, PLAY, HOSTS, results, **VARIABLES, **variables)
    return {(host, module): given for host, module, given in calls}


def test_nodes_enforce_the_zones_mode_without_the_variable(tmp_path: Path) -> None:
    calls = run_role(tmp_path, "hosts")
    asked, frontend, node = calls["fe", "zone_isolation"], calls["fe", "service"], calls["node", "service"]
    assert (asked.get("choice"), asked["nodes"], asked["restoring"]) == (None, ["leases", "unknown"], False)
    assert calls["node", "vm_filter_info"]["addresses"][:2] == ["192.0.2.12", "10.0.0.12"]
    assert calls["node", "vm_filter_info"]["mount_options"] == "volfile-servers=192.0.2.62:192.0.2.63"
    assert [module for host, module in calls if host == "cache"] == ["vm_filter_info"]
    assert "sync http://192.0.2.11:2633/RPC2 down node\n" in frontend["files"][f"/etc/systemd/system/{UNITS[1]}"]
    assert (list(frontend["units"]), list(node["units"])) == (UNITS[1:], UNITS)
    assert "removes" in calls["node", "command"] and "removes" not in calls["fe", "command"]
    hooks = [f"{DRIVER}/{action}.d/nebula-ha" for action in ("pre", "post", "clean")]
    assert list(frontend["files"])[-3:] == list(node["files"])[-3:] == hooks
    assert json.loads(node["files"]["/etc/nebula-ha/vm-filter.json"]) == {
        "cloud": [
            *(f"10.0.0.{number}" for number in range(11, 15)),
            *(f"192.0.2.{number}" for number in range(10, 15)),
        ],
        "trusted": [],
        "storage": ["192.0.2.61", "192.0.2.62", "192.0.2.63", "192.0.2.64"],
        "exempt_networks": ["routed", "5"],
        "exempt_vms": ["12"],
        "mode": "hosts",
        "macs": {"cache": ["c"], "fe": ["a"], "node": ["b"], "down": ["kept"]},
    }


def test_choice_against_isolation_removes_the_filter(tmp_path: Path) -> None:
    calls = run_role(tmp_path, "off", one_vm_isolation="false")
    assert calls["fe", "zone_isolation"]["choice"] is False
    assert calls["node", "service"]["stopped"] == UNITS
    assert "removes" in calls["node", "command"]
