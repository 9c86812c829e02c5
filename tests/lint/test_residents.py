# SPDX-License-Identifier: Apache-2.0
"""Every resident program runs in the frame, and its unit has a heartbeat and a watchdog."""

import re
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.resident import PULSE_S

ROOT = Path(__file__).resolve().parents[2]
# The module of plugins/daemons that has each unit's main loop.
RESIDENTS = {
    "nebula-acme": "acme/service",
    "nebula-api-gate": "api_gate/service",
    "nebula-backup": "backup/service",
    "nebula-cephfs": "cephfs/supervisor",
    "nebula-exporter": "monitoring/exporter",
    "nebula-gateway": "gateway/service",
    "nebula-health-agent": "health_agent/service",
    "nebula-probes": "monitoring/prober",
    "nebula-segments": "gateway/segments",
    "nebula-vm-agent": "vm_failover/agent/service",
    "nebula-vm-failover": "vm_failover/cli",
    "nebula-vm-filter-sync": "vm_filter/sync",
    "nebula-vm-guard": "vm_failover/guard",
    "nebula-vm-logs": "vm_logs/forwarder",
}
# Any command but a distribution's program.
OURS = re.compile(r"(?m)^ExecStart=(?!/usr/s?bin/(?!python)|$)")
UNITS = {path.name.partition(".")[0]: path.read_text() for path in ROOT.glob("roles/*/*/*.service*")}


def test_every_unit_that_keeps_one_of_our_programs_running_is_a_known_resident():
    found = {name for name, unit in UNITS.items() if "\nRestart=always\n" in unit and OURS.search(unit)}
    assert found == set(RESIDENTS)


@pytest.mark.parametrize("name", RESIDENTS)
def test_program_starts_the_frame_and_its_unit_has_the_matching_supervision(name):
    unit, source = UNITS[name], (ROOT / f"plugins/daemons/{RESIDENTS[name]}.py").read_text()
    (start,) = re.findall(r"resident\.start\((.*)\)", source)
    watchdog = re.search(r"(?m)^WatchdogSec=(.+)", unit)
    assert "\nRuntimeDirectory=nebula-alive/%N\n" in unit
    assert (watchdog is None) == ("Watchdog.NONE" in start) == (name == "nebula-cephfs")
    if "Watchdog." not in start:
        assert int(watchdog[1]) >= 3 * PULSE_S


def test_only_the_frame_feeds_watchdogs():
    feeding = [path.name for path in ROOT.glob("plugins/daemons/**/*.py") if "WATCHDOG=1" in path.read_text()]
    assert feeding == ["resident.py"]
