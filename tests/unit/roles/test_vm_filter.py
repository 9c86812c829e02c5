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
- name: Run the role
  hosts: frontends
  gather_facts: false
  roles: [nebula.ha.vm_filter]
"""
DRIVER = "/var/lib/one/remotes/vnm/802.1Q"
HOSTS = {
    "fe": {"one_address": "192.0.2.11", "one_vm_isolation": True},
    "on": {"one_address": "192.0.2.12", "one_vm_isolation": "yes"},
    "off": {"one_address": "192.0.2.13", "one_vm_isolation": "false"},
    "unset": {"one_address": "192.0.2.14"},
}
VARIABLES: dict[str, Any] = {
    "one_subnet": "192.0.2.0/24",
    "one_storage_subnet": "10.0.0.0/24",
    "one_virtual_ip": "192.0.2.10",
    "one_datastore_source": "192.0.2.61:/one",
    "one_datastore_options": "backup-volfile-servers=192.0.2.62:192.0.2.63",
    "vm_filter_exempt_networks": "routed, 5",
    "vm_filter_exempt_vms": [12],
}


def test_nodes_are_filtered_released_or_left_alone_as_the_variable_says(tmp_path: Path) -> None:
    results = {"all": {"service": [{}], "command": [{"rc": 0, "stdout": DRIVER}]}}
    calls = run_play(tmp_path, PLAY, HOSTS, results, **VARIABLES)
    services = {host: given for host, module, given in calls if module == "service"}
    assert "unset" not in {host for host, _module, _given in calls}
    units = ["nebula-vm-filter.service", "nebula-vm-filter-sync.service"]
    assert (
        "sync http://192.0.2.11:2633/RPC2 off on unset\n" in services["fe"]["files"][f"/etc/systemd/system/{units[1]}"]
    )
    assert list(services["fe"]["units"]) == units[1:]
    assert services["off"]["stopped"] == list(services["on"]["units"]) == units
    assert {host for host, module, given in calls if module == "command" and "removes" in given} == {"on", "off"}
    hooks = [f"{DRIVER}/{action}.d/nebula-ha" for action in ("pre", "post", "clean")]
    assert list(services["fe"]["files"])[-3:] == list(services["on"]["files"])[-3:] == hooks
    assert json.loads(services["on"]["files"]["/etc/nebula-ha/vm-filter.json"]) == {
        "cloud": [
            *(f"10.0.0.{number}" for number in range(11, 15)),
            *(f"192.0.2.{number}" for number in range(10, 15)),
        ],
        "trusted": [],
        "storage": ["192.0.2.61", "192.0.2.62", "192.0.2.63"],
        "exempt_networks": ["routed", "5"],
        "exempt_vms": ["12"],
    }
