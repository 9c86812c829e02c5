# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a host's md arrays, bonds and disks, whose failure no service notices until a second one follows.

The probes read sysfs like the node exporter's collectors do, because a cloud without monitoring has no exporter.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, WARNING, YOU, listed, row

SYSFS = Path("/sys")
IFF_UP = 0x1
# The bit of NVMe's critical warning for a temperature beyond its limits.
NVME_TEMPERATURE = 0x2
WORN_PERCENT = 90
# smartctl's names for the ATA attributes 197 and 198. It uses other names where a vendor counts something else.
UNREADABLE_SECTORS = ("Current_Pending_Sector", "Offline_Uncorrectable")
SUBJECTS = {"raid": "the md arrays", "bonds": "the bonds", "smart": "the disks' SMART data"}
REPLACE = "'Replace a failing disk' in docs/runbook.md"

KINDS = {
    "raid_degraded": row(
        WARNING,
        YOU,
        "RAID degraded",
        f"On {{name}}, find the failed disk with `mdadm --detail /dev/{{array}}`, and follow {REPLACE}.",
    ),
    "raid_rebuilding": row(
        ADVICE, YOU, "RAID rebuilding", "Remove no disk of {name} until `cat /proc/mdstat` shows no recovery."
    ),
    "bond_degraded": row(
        WARNING,
        YOU,
        "bond member down",
        "Check the cable, the switch port and the NIC. On {name}: cat /proc/net/bonding/{bond}",
    ),
    "bond_single": row(
        ADVICE, YOU, "bond has one member", "Add a second NIC. If one has vanished, read on {name}: journalctl -k"
    ),
    "disk_failing": row(WARNING, YOU, "disk failing", f"Follow {REPLACE}. On {{name}}: smartctl -x {{device}}"),
    "disk_overheated": row(WARNING, YOU, "disk overheated", "Check the cooling. On {name}: smartctl -x {device}"),
    "disk_worn": row(ADVICE, YOU, "disk worn", "Plan to replace the disk. On {name}: smartctl -x {device}"),
    "hardware_unknown": row(
        ADVICE, YOU, "hardware not checked", "If this persists, look for device errors on {name}: journalctl -k"
    ),
}


# Probes


def _read(path: Path) -> str:
    return path.read_text(encoding="utf-8").strip()


def probe_raid(_options: probes.Options) -> probes.ProbeValues | None:
    """Count each md array's missing disks. Only redundant levels have `degraded`; a check or resync leaves it at 0."""
    found = {
        path.parents[1].name: {"missing": int(_read(path)), "action": _read(path.with_name("sync_action"))}
        for path in (() if probes.is_container() else sorted(SYSFS.glob("block/md*/md/degraded")))
    }
    return {"arrays": found} if found else None


def probe_bonds(_options: probes.Options) -> probes.ProbeValues | None:
    """Read whether each member of the enabled bonds has a link."""
    found = {
        path.parents[1].name: {member: _has_link(SYSFS / "class/net" / member) for member in _read(path).split()}
        for path in sorted(SYSFS.glob("class/net/*/bonding/slaves"))
        if int(_read(path.parents[1] / "flags"), 16) & IFF_UP
    }
    return {"bonds": found} if found and not probes.has_just_booted() else None


def _has_link(member: Path) -> bool:
    """Ask the NIC too, because a bond without link monitoring regards every member as up."""
    return _read(member / "bonding_slave/mii_status") != "down" and not _read(member / "operstate").endswith("down")


def probe_smart(options: probes.Options) -> probes.ProbeValues | None:
    """Read the SMART data of all disks at once, so that one that hangs does not hide the others."""
    if probes.is_container() or not shutil.which("smartctl"):
        return None
    devices = json.loads(probes.output("smartctl", "--json", "--scan")).get("devices", [])
    with ThreadPoolExecutor(len(devices) or 1) as pool:
        return {"disks": list(pool.map(partial(_read_disk, timeout=options["timeout"]), devices))}


def _read_disk(device: Mapping[str, str], timeout: float) -> dict[str, Any]:
    # A scan calls SATA disks scsi, so the type is passed only where it selects a disk of a controller: megaraid,3.
    address = [device["name"], *(("-d", device["type"]) if "," in device["type"] else ())]
    command = ["smartctl", "--json", "--nocheck=standby", "--info", "--health", "--attributes", *address]
    try:
        # The exit status is also non-zero for a disk that is failing, asleep or without SMART.
        done = subprocess.run(command, capture_output=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        return {"device": " ".join(address), "timed_out": True}
    return {"device": " ".join(address), **summarize_disk(json.loads(done.stdout))}


def summarize_disk(report: Mapping[str, Any]) -> dict[str, Any]:
    """Reduce the JSON output of smartctl 7 for an ATA, SCSI or NVMe disk. Missing data counts as good."""
    nvme = report.get("nvme_smart_health_information_log", {})
    attributes = report.get("ata_smart_attributes", {}).get("table", ())
    return {
        "serial": report.get("serial_number", ""),
        "passed": report.get("smart_status", {}).get("passed", True),
        "overheated": nvme.get("critical_warning") == NVME_TEMPERATURE,
        "unreadable": any(one["name"] in UNREADABLE_SECTORS and one["raw"]["value"] for one in attributes),
        "used_percent": nvme.get("percentage_used", report.get("scsi_percentage_used_endurance_indicator", 0)),
    }


# Checks


def arrays(view: View) -> Iterator[Problem]:
    """Report each md array that lacks a disk."""
    for host in view.machines:
        for name, array in host.value("raid", "arrays", {}).items():
            if array["missing"]:
                rebuilds = array["action"] == "recover"
                code, state = ("raid_rebuilding", " and is rebuilding") if rebuilds else ("raid_degraded", "")
                message = f"The array {name} on {host.name} lacks {array['missing']} of its disks{state}."
                yield view.problem(code, host, None, message, array=name)


def bonds(view: View) -> Iterator[Problem]:
    """Report each bond with a dead member, or with only one: the kernel drops a NIC that has vanished."""
    for host in view.machines:
        for name, members in host.value("bonds", "bonds", {}).items():
            subject = f"The bond {name} on {host.name}"
            if down := [member for member, has_link in members.items() if not has_link]:
                yield view.problem("bond_degraded", host, None, f"{subject} has no link on {listed(down)}.", bond=name)
            elif len(members) == 1:
                yield view.problem("bond_single", host, None, f"{subject} has only the member {listed([*members])}.")


def disks(view: View) -> Iterator[Problem]:
    """Report the worst finding of each disk."""
    for host in view.machines:
        for disk in host.value("smart", "disks", ()):
            if finding := _assess_disk(disk):
                code, predicate = finding
                serial = f" (serial number {disk['serial']})" if disk.get("serial") else ""
                message = f"The disk {disk['device']}{serial} on {host.name} {predicate}."
                yield view.problem(code, host, None, message, device=disk["device"])


def _assess_disk(disk: Mapping[str, Any]) -> tuple[str, str] | None:
    if disk.get("timed_out"):
        return "hardware_unknown", "was not checked, because smartctl timed out"
    if disk["overheated"]:
        return "disk_overheated", "is outside its temperature limits"
    if not disk["passed"]:
        return "disk_failing", "fails its SMART health check"
    if disk["unreadable"]:
        return "disk_worn", "has unreadable sectors"
    if disk["used_percent"] >= WORN_PERCENT:
        return "disk_worn", f"has used {disk['used_percent']}% of its write endurance"
    return None


def failures(view: View) -> Iterator[Problem]:
    """Report the probes that gave no result."""
    for host in view.machines:
        for probe, subject in SUBJECTS.items():
            if why := host.failed(probe):
                yield view.problem("hardware_unknown", host, None, f"Cannot read {subject} on {host.name}: {why}.")


CHECKS = Checks(
    KINDS,
    problems=(arrays, bonds, disks, failures),
    probes=(
        probes.Probe("raid", probe_raid),
        probes.Probe("bonds", probe_bonds),
        probes.Probe("smart", probe_smart, times=2),
    ),
)
