# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The times of day at which backups start, and where their status is published. No I/O."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from ..errors import InvalidValueError

STATUS_FILE = "/run/nebula-backup/status.json"
HOURS, MINUTES = 24, 60
DAY_S = 86400
_TIME = re.compile(r"(?P<hour>\d{1,2})(?:[:.](?P<minute>[0-5]\d)(?::00)?)?(?P<half>[ap]m)?", re.ASCII | re.IGNORECASE)


def parse_time(value: str | int) -> str:
    """Return a time of day as HH:MM. YAML reads an unquoted 22:30 as the number of minutes, 1350."""
    hour, minute = HOURS, 0
    if isinstance(value, int):
        # A small number is an hour, because YAML keeps 0:30 as a string.
        hour, minute = divmod(value, MINUTES) if value >= MINUTES else (value, 0)
    elif match := _TIME.fullmatch(value):
        hour, minute = int(match["hour"]), int(match["minute"] or 0)
        if match["half"]:
            hour = hour % 12 + (12 if match["half"].lower() == "pm" else 0) if 1 <= hour <= HOURS // 2 else HOURS
    if not 0 <= hour < HOURS:
        raise InvalidValueError(f"{value} is not a time of day", 'write times such as "02:00" or ["02:00", "14:00"]')
    return f"{hour:02}:{minute:02}"


def last_start(times: Sequence[str], now: float) -> float:
    """Return the latest scheduled start that is not after `now`. The times are in the host's time zone."""
    today = datetime.fromtimestamp(now).date()
    starts = (
        datetime.fromisoformat(f"{day} {time}").timestamp() for day in (today - timedelta(1), today) for time in times
    )
    return max(start for start in starts if start <= now)


def longest_interval(times: Sequence[str]) -> int:
    """Return the longest time between two scheduled starts, in seconds."""
    starts = sorted({int(time[:2]) * 3600 + int(time[3:]) * 60 for time in times})
    return max(later - earlier for earlier, later in zip(starts, [*starts[1:], starts[0] + DAY_S]))
