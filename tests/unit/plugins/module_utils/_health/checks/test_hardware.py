# SPDX-License-Identifier: Apache-2.0
"""Health checks of md arrays, bonds and disks, from a simulated sysfs and smartctl to the report."""

from __future__ import annotations

import json

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import hardware

from ..clouds import list_problems
from ..probing import run_probe

pytestmark = pytest.mark.usefixtures("physical_host")


@pytest.fixture
def sysfs(tmp_path, monkeypatch):
    monkeypatch.setattr(hardware, "SYSFS", tmp_path)

    def write(directory, files):
        for name, text in files.items():
            path = tmp_path / directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"{text}\n")

    return write


def codes(probe, values):
    return [problem["code"] for problem in list_problems(probe, values)]


@pytest.mark.parametrize(
    ("missing", "action", "expected"),
    [
        *((0, action, []) for action in ("idle", "check", "resync", "reshape")),
        (1, "idle", ["raid_degraded"]),
        (1, "check", ["raid_degraded"]),
        (1, "recover", ["raid_rebuilding"]),
    ],
)
def test_array_is_reported_only_while_it_lacks_a_disk(sysfs, missing, action, expected):
    sysfs("block/md0/md", {"level": "raid0"})
    sysfs("block/md1/md", {"degraded": missing, "sync_action": action})
    assert codes("raid", run_probe(hardware.probe_raid)) == expected


@pytest.mark.parametrize(
    ("flags", "members", "status", "state", "expected"),
    [
        ("0x1403", "eno1 eno2", "up", "up", []),
        ("0x1403", "eno1 eno2", "going back", "unknown", []),
        ("0x1403", "eno1 eno2", "down", "up", ["bond_degraded"]),
        ("0x1403", "eno1 eno2", "up", "down", ["bond_degraded"]),
        ("0x1403", "eno1", "down", "down", ["bond_single"]),
        ("0x1402", "eno1 eno2", "down", "down", []),
    ],
)
def test_enabled_bond_needs_two_links_except_after_a_boot(sysfs, monkeypatch, flags, members, status, state, expected):
    sysfs("class/net", {"bonding_masters": "bond0", "bond0/flags": flags, "bond0/bonding/slaves": members})
    sysfs("class/net/eno1", {"bonding_slave/mii_status": "up", "operstate": "up"})
    sysfs("class/net/eno2", {"bonding_slave/mii_status": status, "operstate": state})
    assert codes("bonds", hardware.probe_bonds({})) == expected
    monkeypatch.setattr(probes, "BOOT_GRACE_S", float("inf"))
    assert hardware.probe_bonds({}) is None


def ata(name, raw):
    return {
        "smart_status": {"passed": True},
        "ata_smart_attributes": {"table": [{"name": name, "raw": {"value": raw}}]},
    }


def nvme(warning, used):
    log = {"critical_warning": warning, "percentage_used": used}
    return {"smart_status": {"passed": not warning}, "nvme_smart_health_information_log": log}


@pytest.mark.parametrize(
    ("report", "expected"),
    [
        ({"smartctl": {"exit_status": 2}}, []),
        (ata("Raw_Read_Error_Rate", 81234567), []),
        (ata("Current_Pending_Sector", 0), []),
        (ata("Current_Pending_Sector", 8), ["disk_worn"]),
        ({"smart_status": {"passed": False}}, ["disk_failing"]),
        ({"scsi_percentage_used_endurance_indicator": 95}, ["disk_worn"]),
        (nvme(0, 89), []),
        (nvme(0, 90), ["disk_worn"]),
        (nvme(2, 5), ["disk_overheated"]),
        (nvme(6, 100), ["disk_failing"]),
    ],
)
def test_smart_report_gives_its_worst_finding(report, expected):
    assert codes("smart", {"disks": [{"device": "/dev/sda", **hardware.summarize_disk(report)}]}) == expected


def test_disk_that_hangs_does_not_hide_a_failing_one_behind_a_controller(install):
    scan = json.dumps({"devices": [{"name": "/dev/sda", "type": "scsi"}, {"name": "/dev/bus/0", "type": "megaraid,3"}]})
    failing = json.dumps({"serial_number": "Z1", "smart_status": {"passed": False}})
    cases = f"*--scan) echo '{scan}';; */dev/sda) exec sleep 60;; *megaraid,3) echo '{failing}'; exit 8;;"
    install("smartctl", f'case "$*" in {cases} esac')
    failed, hung = list_problems("smart", run_probe(hardware.probe_smart, timeout=3))
    assert (failed["severity"], hung["severity"]) == ("warning", "advice")
    assert "serial number Z1" in failed["sentence"] and "timed out" in hung["sentence"]
    assert failed["next_step"].endswith("smartctl -x /dev/bus/0 -d megaraid,3")


@pytest.mark.parametrize(("script", "expected"), [("echo {}", []), ("exit 1", ["hardware_unknown"])])
def test_scan_may_find_no_disk_but_must_succeed(install, script, expected):
    install("smartctl", script)
    assert codes("smart", run_probe(hardware.probe_smart)) == expected


def test_container_ignores_the_disks_of_its_host(sysfs, install, monkeypatch):
    sysfs("block/md0/md", {"degraded": 1, "sync_action": "idle"})
    install("smartctl", "exit 1")
    monkeypatch.setattr(probes, "is_container", lambda: True)
    assert (hardware.probe_raid({}), hardware.probe_smart({})) == (None, None)
