# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The zone's attributes that record planned work. No I/O."""

from __future__ import annotations

import re
from collections.abc import Mapping

ZONE = 0
# The hosts that `maintain` has taken out of service, as NAME=TIME with a Unix time.
MAINTENANCE_ATTRIBUTE = "NEBULA_HA_MAINTENANCE"
# The value is the reason and the Unix time. A shutdown adds NAME=BOOT for each front-end.
PAUSE_ATTRIBUTE = "NEBULA_HA_PAUSED"
# An operator's pause lasts until it is lifted. That of a shutdown ends when most front-ends have booted again.
OPERATOR, SHUTDOWN = "operator", "shutdown"
# A timed pause ends at its Unix time, and yields to the other two.
TIMED = "timed"
# The syslog tag with which `maintain` logs its changes, for `nebula-ha events`.
MAINTENANCE_TAG = "nebula-maintain"


def parse_maintenance(text: str) -> dict[str, int]:
    """Return since when each host is in maintenance."""
    return {name: int(since) for name, since in re.findall(r"(\S+)=([0-9]{1,11})(?!\S)", text)}


def format_maintenance(hosts: Mapping[str, int]) -> str:
    """Return the value of MAINTENANCE_ATTRIBUTE."""
    return " ".join(f"{name}={since}" for name, since in sorted(hosts.items()))


def parse_pause(text: str) -> tuple[str, int | None]:
    """Return the reason and the time of a pause."""
    reason, moment, *_boots = *text.split(), "", ""
    return reason, int(moment) if re.fullmatch(r"[0-9]{1,11}", moment) else None
