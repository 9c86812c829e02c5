# SPDX-License-Identifier: Apache-2.0
"""Backups and monitoring run no module while they are disabled, unless there are services to stop."""

import pytest

from .simulated_hosts import run_play

PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.set_fact: {own_units: "{{ installed }}", cacheable: true}
      when: installed is defined
    - ansible.builtin.import_role: {name: nebula.ha.backup, rolespec_validate: false}
    - ansible.builtin.import_role: {name: nebula.ha.monitoring, rolespec_validate: false}
    - ansible.builtin.ping:
"""
HOSTS = {
    "never": {"installed": ["nebula-health-agent.service"]},
    "earlier": {"installed": ["nebula-backup.service", "nebula-probes.service"]},
    "unknown": {},
}


@pytest.fixture(scope="module")
def calls(tmp_path_factory):
    return run_play(tmp_path_factory.mktemp("play"), PLAY, HOSTS, {"all": {}})


def test_disabled_backup_and_monitoring_call_no_module_on_a_host_that_never_had_them(calls):
    assert [module for host, module, _ in calls if host == "never"] == ["ping"]


@pytest.mark.parametrize("name", ["earlier", "unknown"])
def test_disabled_backup_and_monitoring_stop_services_that_may_still_be_installed(calls, name):
    stopped = {unit for host, _, given in calls if host == name for unit in given.get("stopped", ())}
    services = ("backup", "prometheus", "alertmanager", "node-exporter", "probes", "exporter")
    assert stopped == {f"nebula-{service}.service" for service in services}
