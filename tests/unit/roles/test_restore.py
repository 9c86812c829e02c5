# SPDX-License-Identifier: Apache-2.0
"""The restore of a whole cloud compares the restored objects with the allow-list, unless the operator has chosen."""

import pytest

from .simulated_hosts import run_play

PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.restore, tasks_from: data.yml, rolespec_validate: false}
      vars: {__restore_plan: {stdout: '{"backup": "abcd"}'}}
    - ansible.builtin.ping: {data: "{{ __restore_unlisted | join(', ') }}"}
"""
HOSTS = {"one1": {"one_address": "192.0.2.1"}, "one2": {"one_address": "192.0.2.2"}}


@pytest.mark.parametrize(
    ("variables", "listed"),
    [
        ({"restore_cloud": True}, "vm/DISK/FS, timed out"),
        ({"restore_cloud": True, "one_allow_list": "enforce"}, ""),
        ({"restore_control_plane": True}, ""),
    ],
)
def test_unlisted_values_are_shown_only_if_new_hosts_enforce_by_default(tmp_path, variables, listed):
    results = {
        "command": [{"rc": 0, "stdout": ""}],
        "restore_job": [{"changed": True, "stdout": "", "stdout_lines": []}],
        "allow_list_info": [{"unlisted": {"vm/DISK/FS": ["vm 7"]}, "error": "timed out"}],
    }
    calls = run_play(tmp_path, PLAY, HOSTS, {"all": results}, **variables)
    assert [given["data"] for _host, module, given in calls if module == "ping"] == [listed] * 2
