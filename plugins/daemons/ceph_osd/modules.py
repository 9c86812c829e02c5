# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart Ceph's manager after one of its modules has failed: `modules NAME`, which a timer runs every minute.

Ceph starts no module again, and stays in HEALTH_ERR. devicehealth fails if the manager's host is blocklisted (18.2.7).
This asks the monitors, because Ceph 16.2 writes no crash report for a module.
"""

from __future__ import annotations

import json
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from ...module_utils._ceph.client import CephError, query, run
from ..lib.files import read_text, write_json
from ..lib.journal import WARNING, log

RECORD = Path("/run/nebula-ceph-modules/record.json")
# A module that keeps failing is left to health after this many restarts, until it has worked for STABLE_S.
MAX_RESTARTS, STABLE_S = 3, 3600


@dataclass(frozen=True)
class Record:
    """The manager's instance that had a failed module at the last check, when one last had, and the restarts."""

    instance: int = 0
    failed: float = 0.0
    restarts: int = 0


def decide(record: Record, instance: int, now: float) -> Record:
    """Return the next record, which has one more restart if that is due.

    Two checks must find the same instance, because a new manager inherits the error until its first report.
    """
    if not instance:
        return Record(0, record.failed, record.restarts) if now - record.failed < STABLE_S else Record()
    if instance == record.instance and record.restarts < MAX_RESTARTS:
        return Record(0, now, record.restarts + 1)
    return Record(instance, now, record.restarts)


def find_failed_instance(name: str) -> int:
    """Return the ID of this manager's instance if it is active and has a failed module, or else 0."""
    check = query("status")["health"]["checks"].get("MGR_MODULE_ERROR")
    if not check or check.get("muted"):
        return 0
    managers = query("mgr", "dump")
    return int(managers["active_gid"]) if managers["active_name"] == name else 0


def main(arguments: list[str]) -> int:
    """Restart a running manager, which does not affect VMs. A standby takes over."""
    (name,) = arguments
    try:
        instance = find_failed_instance(name)
    except CephError:
        # Health reports monitors that do not respond.
        return 0
    before = Record(**json.loads(read_text(RECORD) or "{}"))
    after = decide(before, instance, time.monotonic())
    write_json(RECORD, asdict(after))
    if after.restarts > before.restarts:
        log(f"A module of Ceph's manager has failed: restarting ceph-mgr@{name}.service.", WARNING)
        run(["systemctl", "--no-block", "try-restart", f"ceph-mgr@{name}.service"])
    return 0
