# SPDX-License-Identifier: Apache-2.0
"""What the role cli installs on a simulated front-end."""

import json

from ansible_collections.nebula.ha.plugins.daemons.command import protocol

from .simulated_hosts import ROOT, run_play

PLAY = json.dumps([{"import_playbook": str(ROOT / "playbooks/site_steps/monitoring.yml"), "tags": ["monitoring"]}])


def test_command_is_installed_without_monitoring_and_starts_no_service(tmp_path):
    hosts = {"fe1": {"one_address": "10.0.0.1"}}
    (_host, _module, service), *_stops = run_play(
        tmp_path, PLAY, hosts, {"all": {}}, "--tags=monitoring", one_version="7.4"
    )
    files = service["files"]
    assert list(service["units"]) == ["nebula-status.socket"]
    assert f"ListenStream=10.0.0.1:{protocol.PORT}\n" in files["/etc/systemd/system/nebula-status.socket"]
    assert files["/usr/local/bin/nebula-ha"].startswith("#!")
    assert json.loads(files[protocol.CONFIG])["probes"]["frontend"]["address"] == "10.0.0.1"
