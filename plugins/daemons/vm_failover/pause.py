# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cloud-wide pause of HA, which is stored in the zone's template."""

from __future__ import annotations

import os
import time
from pathlib import Path
from xml.etree import ElementTree

from ...module_utils.zone.client import MERGE, Client
from ...module_utils.zone.model import template_text

# The value is the reason, followed by the Unix time.
PAUSE_ATTRIBUTE = "NEBULA_HA_PAUSED"
# An operator's pause lasts until it is lifted. That of a shutdown ends when a front-end that has booted since leads.
OPERATOR, SHUTDOWN = "operator", "shutdown"
ZONE = 0


def read_pause(oned: Client) -> str:
    """Return the value of PAUSE_ATTRIBUTE, which is empty unless HA is paused."""
    document = ElementTree.fromstring(oned.call("one.zone.info", ZONE, False))
    return (document.findtext(f"TEMPLATE/{PAUSE_ATTRIBUTE}") or "").strip()


def set_pause(oned: Client, reason: str) -> None:
    """Pause HA, or resume it if there is no reason."""
    value = f"{reason} {time.time():.0f}" if reason else ""
    oned.call("one.zone.update", ZONE, template_text({PAUSE_ATTRIBUTE: value}), MERGE)


def boot_time() -> float:
    """Return the Unix time at which this host's init process started."""
    ticks = int(Path("/proc/1/stat").read_text(errors="replace").rpartition(")")[2].split()[19])
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


def has_ended(pause: str) -> bool:
    """Return whether a pause is that of a shutdown from which this host has returned."""
    reason, _space, since = pause.partition(" ")
    return reason == SHUTDOWN and since.isdigit() and boot_time() > int(since)
