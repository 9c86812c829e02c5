# SPDX-License-Identifier: Apache-2.0
"""The drill's health check before its first fault."""

from .simulated_hosts import run_play

PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - block:
        - ansible.builtin.import_role: {name: nebula.ha.drill, rolespec_validate: false}
      rescue:
        - ansible.builtin.assert:
            that: ansible_failed_task.name == 'Check that the cloud is healthy'
"""


def test_drill_injects_no_fault_after_three_failed_health_checks(tmp_path):
    results = {"all": {"zone_health": [{"msg": "oned does not respond", "failed": True}]}}
    calls = run_play(tmp_path, PLAY, {"fe1": {"one_address": "10.0.0.1"}}, results, drill_confirm=True)
    assert [module for _, module, _ in calls] == ["machine_info", "zone_health"] * 3
