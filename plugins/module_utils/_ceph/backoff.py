# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how long an OSD that keeps exiting stays out of service. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from .._raft.stop_policy import are_other_osds_up, back_off

# One file for each OSD that systemd has restarted, named after its ID.
RECORDS = Path("/run/nebula-ceph-restarts")
FIRST_DELAY_S = 60.0
MAX_DELAY_S = 1800.0
# An OSD that has run for this long counts as good again.
GOOD_S = 3600.0
# An OSD's exit makes placement groups peer, which Ceph may report as unavailable data for some seconds.
PEERING_S = 20.0


def count_restart(earlier: int, ran_s: float) -> int:
    """Return the number of an OSD's consecutive restarts, including the one that is due."""
    return 1 if ran_s >= GOOD_S else earlier + 1


def find_delay(restarts: int) -> float:
    """Return the seconds for which a restart waits. The first does not."""
    return 0.0 if restarts <= 1 else back_off(FIRST_DELAY_S, restarts - 2, MAX_DELAY_S)


def is_dispensable(dump: Mapping[str, Any], status: Mapping[str, Any], local: Collection[str], waited_s: float) -> bool:
    """Return whether all data is available, and no OSD that holds data is down on another host."""
    if not are_other_osds_up((str(osd["osd"]) for osd in dump["osds"] if osd["in"] and not osd["up"]), local):
        return False
    return waited_s < PEERING_S or not {"PG_AVAILABILITY", "OBJECT_UNFOUND"} & set(status["health"]["checks"])
