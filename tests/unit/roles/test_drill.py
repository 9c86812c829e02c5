# SPDX-License-Identifier: Apache-2.0
"""The drill's health check before its first fault."""

from .pretended import played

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


def test_an_unhealthy_cloud_is_checked_three_times_and_gets_no_fault(tmp_path):
    answers = {"all": {"zone_health": [{"msg": "oned does not answer", "failed": True}]}}
    calls = played(tmp_path, PLAY, {"fe1": {"one_address": "10.0.0.1"}}, answers, drill_confirm=True)
    assert [module for _, module, _ in calls] == ["machine_info", "zone_health"] * 3
