# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report crashes of Ceph's daemons, which systemd restarts before another check notices.

The probe reads the reports where the daemons write them. ceph-crash cannot filter: it would also post the 23 Python
exceptions that Ceph 18's manager records at each start on Debian 13, and keep the cluster in HEALTH_WARN.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from pathlib import Path

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, YOU, counted, listed, row
from .ceph_cluster import GROUP

REPORTS = Path("/var/lib/ceph/crash")
# The default of Ceph's mgr/crash/warn_recent_interval.
RECENT_DAYS = 14
DAEMONS = ("mon.", "mgr.", "mds.", "osd.")

KINDS = {
    # Advice, because other checks report a daemon that stays down.
    "ceph_daemon_crashed": row(
        ADVICE,
        YOU,
        "Ceph daemon crashed",
        f"On {{name}}, read {REPORTS}/{{report}}/meta, and look for disk or memory errors in `journalctl -k`. Then "
        f"archive the reports as root: `mv {REPORTS}/*Z_* {REPORTS}/posted/`",
    ),
}


def probe_crashes(_options: probes.Options) -> probes.ProbeValues:
    """Count the recent crashes. The name of a report's directory begins with its time in UTC."""
    oldest = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - RECENT_DAYS * 86400))
    crashes = {
        path.name: daemon for path in REPORTS.glob("*Z_*") if path.name >= oldest and (daemon := _find_daemon(path))
    }
    return {"count": len(crashes), "daemons": sorted({*crashes.values()}), "latest": max(crashes, default="")}


def _find_daemon(report: Path) -> str:
    """Return the daemon that crashed; empty for a client, an exception that a manager survived, or a partial report."""
    try:
        meta = json.loads((report / "meta").read_text(encoding="utf-8", errors="replace"))
    except (FileNotFoundError, NotADirectoryError, ValueError):
        return ""
    name = str(meta.get("entity_name", ""))
    return name if name.startswith(DAEMONS) and "mgr_module" not in meta else ""


def crashes(view: View) -> Iterator[Problem]:
    """Report each host with recent crashes."""
    for host in view.of(GROUP):
        if count := host.value("ceph_crashes", "count"):
            daemons, latest = listed(host.value("ceph_crashes", "daemons")), host.value("ceph_crashes", "latest")
            message = f"Ceph's {daemons} on {host.name} crashed {counted(count, 'time')} in {RECENT_DAYS} days."
            yield view.problem("ceph_daemon_crashed", host, GROUP, message, report=latest)


CHECKS = Checks(KINDS, problems=(crashes,), probes=(probes.Probe("ceph_crashes", probe_crashes, of="ceph_cluster"),))
