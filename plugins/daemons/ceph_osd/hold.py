# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep an OSD or a metadata server from starting on a new release too early: `hold KIND ID`, before each start.

This fails instead of waiting, which would delay the boot. systemd tries again, so the daemon starts by itself.
"""

from __future__ import annotations

from ...module_utils._ceph.backoff import RECORDS
from ...module_utils._ceph.client import CephError
from ...module_utils._ceph.installation import describe_hold
from ..lib.journal import WARNING, log


def main(arguments: list[str]) -> int:
    """Return 0 if the daemon may start."""
    kind, name = arguments
    try:
        reason = describe_hold(kind, name)
    except CephError as error:
        log(f"{kind}.{name} waits until the monitors tell their release: {error}", WARNING)
    else:
        if not reason:
            return 0
        log(f"{kind}.{name} is held back, because {reason}. Finish the upgrade with nebula.ha.upgrade.", WARNING)
    if kind == "osd":
        # These attempts are no crashes, and must not delay the start.
        (RECORDS / name).unlink(missing_ok=True)
    return 1
