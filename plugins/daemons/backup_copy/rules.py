# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files belong to a generation, and which generations are kept. No I/O.

A generation is the repositories' state at one pull. Its name is the copying host's time in UTC.
"""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Iterable

from ...module_utils._backup.schedule import DAY_S

INCOMPLETE = "-incomplete"
GENERATION = re.compile(rf"\d{{4}}-\d\d-\d\dT\d{{6}}Z(?:{INCOMPLETE})?")
CONFIG = "/config"
# restic names every file but `config` after the SHA-256 of its contents.
_LISTED = re.compile(
    r"([0-9]{1,15});((?:control-plane|vms/(?:job_)?[0-9]{1,10})/"
    r"(?:config|(?:keys|snapshots|index|data/[0-9a-f]{2})/[0-9a-f]{64}))"
)
SCRUB_DAYS = 32


def parse_listing(text: str) -> dict[str, int]:
    """Return the size of restic's files by path, from lines SIZE;PATH. Locks and all other names are left out."""
    return {match[2]: int(match[1]) for match in map(_LISTED.fullmatch, text.split("\n")) if match}


def has_backups(paths: Collection[str]) -> bool:
    """Return whether these files can hold a backup of the control plane."""
    parts = ("config", "keys/", "snapshots/", "index/", "data/")
    return all(any(path.startswith(f"control-plane/{part}") for path in paths) for part in parts)


def name_generation(now: float, complete: bool) -> str:
    """Return the name of a new generation."""
    return time.strftime("%Y-%m-%dT%H%M%SZ", time.gmtime(now)) + ("" if complete else INCOMPLETE)


def is_scrub_due(path: str, last_pull: float, now: float) -> bool:
    """Return whether a stored file's day to be read again has begun since the last pull."""
    offset = int(path[-2:], 16)
    return (last_pull // DAY_S + offset) // SCRUB_DAYS != (now // DAY_S + offset) // SCRUB_DAYS


def find_expired(names: Collection[str], days: int, months: int) -> set[str]:
    """Keep all generations of the last days, and the first of the last months.

    Only days and months with a generation count, so neither an outage nor a jump of the clock empties the copy.
    Incomplete generations displace no complete one.
    """

    def select(candidates: Iterable[str]) -> set[str]:
        newest_first = sorted(candidates, reverse=True)
        dates = [*dict.fromkeys(name[: len("YYYY-MM-DD")] for name in newest_first)][:days]
        monthly = [*{name[: len("YYYY-MM")]: name for name in newest_first}.values()][:months]
        return {*monthly, *(name for name in newest_first if name.startswith(tuple(dates)))}

    return set(names) - select(names) - select(name for name in names if not name.endswith(INCOMPLETE))
