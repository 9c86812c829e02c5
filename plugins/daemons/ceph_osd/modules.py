# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart Ceph's manager after one of its modules has failed: `modules UNIT`, which runs for each new crash report.

Ceph starts no module again, and stays in HEALTH_ERR. devicehealth fails if the manager's host is blocklisted (18.2.7).
"""

from __future__ import annotations

import json
import time
from contextlib import suppress
from pathlib import Path

from ..lib.files import read_text, write_text
from ..lib.journal import WARNING, log
from ..lib.process import run

REPORTS = Path("/var/lib/ceph/crash")
RESTARTS = "/run/nebula-ceph-modules/restarts"
# A module that fails for its own reasons is left to health after this many restarts within the period.
MAX_RESTARTS, PERIOD_S = 3, 3600
# Ceph writes a report after it has created its directory, which is the only event that systemd sees.
SETTLE_S = 5.0


def find_failed_module(since: float) -> str:
    """Return a module whose thread has ended since then. Modules that cannot even load leave reports too."""
    for path in REPORTS.glob("*Z_*/meta"):
        with suppress(OSError, ValueError):
            if path.stat().st_mtime > since:
                meta = json.loads(path.read_text(encoding="utf-8", errors="replace"))
                if meta.get("mgr_module_caller") == "PyModuleRunner::serve":
                    return str(meta.get("mgr_module"))
    return ""


def main(arguments: list[str]) -> int:
    """Restart a running manager, which does not affect VMs. A standby takes over."""
    (unit,) = arguments
    time.sleep(SETTLE_S)
    started_us = int(run("systemctl", "show", "--value", "--property=ExecMainStartTimestampMonotonic", unit).stdout)
    now = time.monotonic()
    recent = [moment for moment in (read_text(RESTARTS) or "").split() if now - float(moment) < PERIOD_S]
    if (module := find_failed_module(time.time() - now + started_us / 1e6)) and len(recent) < MAX_RESTARTS:
        write_text(RESTARTS, " ".join([*recent, str(now)]))
        log(f"Ceph's module {module} has failed: restarting {unit}.", WARNING)
        run("systemctl", "--no-block", "try-restart", unit)
    return 0
