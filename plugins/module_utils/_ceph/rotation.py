# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The marker that each host has while VMs may hold a Ceph key that has been replaced.

Such a VM cannot log in at another monitor, nor renew its ticket. The playbook `passwords` writes the marker with its
`secrets_rotation_began`, and touches it while it runs.
"""

from __future__ import annotations

import calendar
import json
import time
from pathlib import Path

MARKER = Path("/var/lib/nebula-ha-ceph-rotation.json")
# The monitors restart after the rotation has begun, and issue tickets for 72 hours. A client asks for the next one
# after 54 (src/auth/cephx/CephxProtocol.cc in Ceph 18.2).
DEADLINE_S = 48 * 3600


def read_began() -> str:
    """Return when the unfinished rotation began, as in 20270103T120000Z; empty if there is none."""
    try:
        return str(json.loads(MARKER.read_text(encoding="utf-8"))["began"])
    # A power loss may leave a new file empty. The other hosts still tell of the rotation, and the next run repairs it.
    except (FileNotFoundError, json.JSONDecodeError):
        return ""


def compute_deadline(began: str) -> int:
    """Return the time by which all VMs must have the new key."""
    return calendar.timegm(time.strptime(began, "%Y%m%dT%H%M%SZ")) + DEADLINE_S
