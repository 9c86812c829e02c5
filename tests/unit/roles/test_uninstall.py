# SPDX-License-Identifier: Apache-2.0
"""The playbook uninstall on simulated hosts."""

from __future__ import annotations

import pytest

from tests.unit.roles.simulated_hosts import ROOT, run_play

PLAY = (ROOT / "playbooks/uninstall.yml").read_text().replace("become: true", "become: false")
IDLE = {"state": {}, "mounted": False, "pending": True, "packages": {"remove": [], "purge": ["opennebula"]}}
HOSTS = {"one1": {}, "one2": {}}


def test_all_hosts_finish_each_stage_before_the_next_and_one_erases_the_shared_storage(tmp_path):
    options = ("--extra-vars", "uninstall_confirm=yes uninstall_erase=all")
    results = {"all": {"uninstall": [IDLE]}}
    calls = run_play(tmp_path, PLAY, HOSTS, results, *options, one_datastore_source="192.0.2.9:/one")
    stages = [arguments.get("stage", module) for _host, module, arguments in calls]
    before, after = ("inspection", "supervisors", "services", "inspection"), ("mounts", "data", "package_repair", "apt")
    twice = [stage for stage in (*before, *after, "files") for _host in HOSTS]
    assert stages == [*twice[:8], "mount", "shared_storage", *twice[8:]]
    assert calls[-1][2]["erase"] == ["database", "images", "ceph", "backups"]


@pytest.mark.parametrize(
    ("state", "confirm", "message"),
    [({"running": ["one-3"]}, "yes", "VMs run on one2 (one-3)"), ({}, "no", "'yes' was not entered")],
)
def test_vm_or_missing_confirmation_stops_all_hosts_before_any_change(tmp_path, state, confirm, message):
    results = {"all": {"uninstall": [IDLE]}, "one2": {"uninstall": [{**IDLE, "state": state}]}}
    calls = run_play(tmp_path, PLAY, HOSTS, results, status=2, uninstall_confirm=confirm)
    assert [arguments["stage"] for _host, _module, arguments in calls] == ["inspection"] * 2
    assert message in (tmp_path / "output").read_text()
