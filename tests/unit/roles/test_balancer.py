# SPDX-License-Identifier: Apache-2.0
"""The tasks of the role balancer, on simulated hosts."""

from __future__ import annotations

from pathlib import Path

from tests.unit.roles.pretended import played

PLAY = """
- name: Run the role on machines that are not there
  hosts: frontends
  gather_facts: false
  pre_tasks:
    - name: Say what preflight found
      ansible.builtin.set_fact:
        packages: "{{ installed }}"
        cacheable: true
      tags: [always]
  roles:
    - nebula.ha.balancer
"""


def test_new_balancer_starts_keepalived_after_its_peer_reloads(tmp_path: Path) -> None:
    """Balancers that do not receive each other's VRRP both take the VIP, which breaks users' connections."""
    hosts = {
        "old": {"one_address": "10.0.0.1", "installed": ["haproxy", "keepalived"]},
        "new": {"one_address": "10.0.0.2", "installed": []},
    }
    links = {"command": [{"stdout": '[{"ifname": "eth0"}]', "rc": 0}]}
    made = {"old": {"started": [], "reload": ["keepalived"]}, "new": {"started": ["haproxy"], "reload": []}}
    answers = {name: {"service": [{"changed": True, "restart": [], **told}]} for name, told in made.items()}
    cloud = {"one_version": "6.10", "one_floating_address": "10.0.0.9", "balancer_hosts": ["old", "new"]}
    calls = played(tmp_path, PLAY, hosts, {"all": links, **answers}, "--tags=service", **cloud)
    told = {host: given["units"]["keepalived"] for host, module, given in calls if module == "service"}
    assert (told["old"]["started"], told["new"]["started"]) == (True, False)
    keepalived = [(host, module) for host, module, given in calls if given.get("name") == "keepalived"]
    assert keepalived == [("old", "unit_started"), ("new", "unit_started")]
