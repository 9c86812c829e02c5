# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an unfinished rotation of Ceph's keys, whose VMs work until their tickets expire together."""

from __future__ import annotations

import time
from collections.abc import Iterator

from ..._ceph import rotation
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, WARNING, YOU, row
from .ceph_cluster import GROUP

PROBE = "ceph_rotation"
# The playbook touches a marker throughout its unbounded waits. Its other steps end within this time.
STALLED_S = 1800
FINISH = "nebula.ha.passwords -e passwords_all=true"

KINDS = {
    "ceph_rotation_running": row(
        ADVICE, YOU, "Ceph's keys being replaced", f"Stop no Ceph host. If the playbook has ended, run {FINISH}"
    ),
    "ceph_rotation_unfinished": row(
        WARNING,
        YOU,
        "Ceph's key rotation unfinished",
        f"Stop no Ceph host, and run {FINISH}",
        f"Power off hard and resume each VM that hangs. Unless it still runs, run {FINISH}",
    ),
}


def probe_rotation(_options: probes.Options) -> probes.ProbeValues | None:
    """Read the rotation's deadline, and when the playbook was last active here."""
    began = rotation.read_began()
    return {"deadline": rotation.compute_deadline(began), "active": rotation.MARKER.stat().st_mtime} if began else None


def unfinished(view: View) -> Iterator[Problem]:
    """Report the rotation once for the cloud. It is only advice while its playbook runs within the deadline."""
    marked = [host for host in view.machines if host.value(PROBE, "deadline")]
    if not marked:
        return
    deadline = min(host.value(PROBE, "deadline") for host in marked)
    active = max(host.value(PROBE, "active") for host in marked)
    due = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(deadline))
    if view.now >= deadline:
        message = f"The rotation of Ceph's keys was due by {due}: VMs with the old key hang, or soon will."
        yield view.problem("ceph_rotation_unfinished", None, GROUP, message, 1)
    elif view.now - active >= STALLED_S:
        message = f"The rotation of Ceph's keys has stopped. It must end by {due}, or VMs with the old key will hang."
        yield view.problem("ceph_rotation_unfinished", None, GROUP, message)
    else:
        message = f"A rotation of Ceph's keys has begun. It must end by {due}, or VMs with the old key will hang."
        yield view.problem("ceph_rotation_running", None, GROUP, message)


CHECKS = Checks(KINDS, problems=(unfinished,), probes=(probes.Probe(PROBE, probe_rotation, of="ceph"),))
