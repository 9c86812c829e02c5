# SPDX-License-Identifier: Apache-2.0
"""The role maintain stops the gateways' host only if another can take over."""

import json

import pytest

from tests.unit.roles.simulated_hosts import run_play

PLAY = """
- hosts: fe1
  gather_facts: false
  tasks:
    - ansible.builtin.include_role: {name: nebula.ha.maintain, tasks_from: gateways.yml}
      vars: {__one_absent: [], maintain_frontends: [{name: fe1}, {name: fe2}, {name: fe3}]}
"""
STOPPED = ""


def status(state, failed=(), networks=({"id": 1}, {"id": 2})):
    return json.dumps({"state": state, "networks": networks, "failed": dict.fromkeys(failed, "no such device")})


@pytest.mark.parametrize(
    ("statuses", "refused"),
    [
        ([status("MASTER"), STOPPED, status("FAULT")], True),
        ([status("MASTER"), STOPPED, status("BACKUP", failed=[1])], True),
        ([status("MASTER", failed=[1]), STOPPED, status("BACKUP", failed=[1])], False),
        ([status("MASTER"), STOPPED, status("BACKUP")], False),
        ([status("MASTER", networks=[]), STOPPED, STOPPED], False),
        ([STOPPED, STOPPED, STOPPED], False),
    ],
)
def test_maintenance_is_refused_only_if_it_would_cut_off_a_network(tmp_path, statuses, refused):
    hosts = {f"fe{number}": {"one_address": f"10.0.0.{number}"} for number in (1, 2, 3)}
    results = {name: {"command": [{"rc": 0, "stdout": text}]} for name, text in zip(hosts, statuses, strict=True)}
    run_play(tmp_path, PLAY, hosts, {"all": {}, **results}, status=2 if refused else 0)
    assert ("no other front-end can take them over" in (tmp_path / "output").read_text()) == refused
