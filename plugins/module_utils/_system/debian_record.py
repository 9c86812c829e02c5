# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's record of an unfinished upgrade of Debian."""

from __future__ import annotations

import json
from pathlib import Path

DIRECTORY = "var/lib/nebula-ha-debian"
RECORD = f"{DIRECTORY}/record.json"

PLANNED = "planned"
# The host may be out of service, but its packages and sources are unchanged.
LEAVING = "leaving"
# From the first change until the host runs the new release.
INSTALLING = "installing"
# The host may have VMs again, which could not migrate to the others' older QEMU.
RETURNING = "returning"
INSTALLED = "installed"
# Ceph is upgraded and the inventory applied. Only the hosts of the cloud's own Ceph have yet to reboot.
CONFIGURED = "configured"
REBOOTING = "rebooting"
REBOOTED = "rebooted"
# The host was installed with the new release.
CURRENT = "current"
PHASES = (PLANNED, LEAVING, INSTALLING, RETURNING, INSTALLED, CONFIGURED, REBOOTING, REBOOTED, CURRENT)


def read_debian_record(root: str = "/") -> dict[str, str] | None:
    """Return the phase, and the old and the new release as `source` and `target`, if the host has a record."""
    try:
        return dict(json.loads(Path(root, RECORD).read_bytes()))
    except FileNotFoundError:
        return None
