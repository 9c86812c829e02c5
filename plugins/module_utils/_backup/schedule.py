# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The times of day at which backups start, and where their status is published. No I/O."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from .._inventory.errors import InvalidValueError

STATUS_FILE = "/run/nebula-backup/status.json"
# How the output of `nebula-backup run` begins its last line after a success.
COMPLETED = "The backup was completed"
HOURS, MINUTES = 24, 60
DAY_S = 86400
EXAMPLES = 'write times in quotes, such as "02:00" or ["02:00", "14:00"]'
_TIME = re.compile(r"(?P<hour>\d{1,2})(?:[:.](?P<minute>[0-5]\d)(?::00)?)?(?P<half>[ap]m)?", re.ASCII | re.IGNORECASE)
_FOUR_DIGITS = re.compile(r"(?P<hour>\d\d)(?P<minute>[0-5]\d)(?P<half>)", re.ASCII)
# Several hours with the same minute, as in the calendar events of systemd and Proxmox VE.
_HOUR_LIST = re.compile(r"(?P<hours>\d{1,2}(?:,\d{1,2})+):(?P<minute>\d\d(?::00)?)", re.ASCII)
_UNTIL = re.compile(r"\s*(?:[-\u2010-\u2015\u2212]+|\.\.|\bto\b|\buntil\b)\s*")


def parse_time(value: str | int) -> str:
    """Return a time of day as HH:MM."""
    hour, minute = HOURS, 0
    if isinstance(value, int):
        hour, minute = _split_number(value)
    elif match := _TIME.fullmatch(value) or _FOUR_DIGITS.fullmatch(value):
        hour, minute = int(match["hour"]), int(match["minute"] or 0)
        if match["half"]:
            hour = hour % 12 + (12 if match["half"].lower() == "pm" else 0) if 1 <= hour <= HOURS // 2 else HOURS
    if not 0 <= hour < HOURS:
        raise InvalidValueError(f"{value} is not a time of day", EXAMPLES)
    return f"{hour:02}:{minute:02}"


def _split_number(value: int) -> tuple[int, int]:
    """Read a number if only one time yields it. YAML 1.1 reads 22:30 in base 60 as 1350, and 0300 in octal as 192."""
    readings = {(value, 0)}
    if value >= MINUTES:
        readings |= {divmod(value, MINUTES), divmod(value, 100)}
    octal = f"0{value:03o}"
    # A small number is an hour, unless it could be a round time after midnight, such as 0015.
    if value >= 0 and len(octal) == len("HHMM") and (value >= HOURS or octal.endswith(("0", "5"))):
        readings.add((int(octal[:2]), int(octal[2:])))
    times = sorted((hour, minute) for hour, minute in readings if 0 <= hour < HOURS and minute < MINUTES)
    if len(times) > 1:
        raise InvalidValueError(
            f"the number {value} is ambiguous, because YAML changes unquoted times",
            "write the time in quotes: " + " or ".join(f'"{hour:02}:{minute:02}"' for hour, minute in times),
        )
    return times[0] if times else (HOURS, 0)


def parse_times(words: Sequence[str], text: str) -> list[str]:
    """Return the times in a string, given as its words. 2,22:30 means 02:30 and 22:30."""
    if match := _HOUR_LIST.fullmatch(text):
        return [parse_time(f"{hour}:{match['minute']}") for hour in match["hours"].split(",")]
    times = [parse_time(word) for word in words]
    for word, following, time in zip(words, words[1:], times[1:], strict=False):
        # A bare number may share the minute or the pm of the next time, or be a minute of the previous one.
        shares = _is_bare(word) and not _is_bare(following) and (time[3:] != "00" or following.lower().endswith("pm"))
        if shares or (":" in word and _is_bare(following)):
            raise InvalidValueError(f"{word} and {following} are ambiguous next to each other", EXAMPLES)
    return times


def _is_bare(word: str) -> bool:
    return word.isdigit() and len(word) <= len("HH")


def parse_window(text: str) -> str:
    """Return a daily period as HH:MM-HH:MM, or an empty string for the whole day."""
    fix = 'write the start and the end, such as "22:00-06:00"'
    words = [re.sub(r"\s+(?=[ap]m$)", "", word) for word in _UNTIL.split(text.lower())]
    if len(words) != len(("start", "end")) or not all(words):
        raise InvalidValueError("it is not one period of the day", fix)
    if words[0].endswith("m") != words[1].endswith("m"):
        raise InvalidValueError("only one of its times has am or pm", fix)
    at_midnight = words[1] in ("24", "24:00", "24.00", "2400")
    try:
        start, end = parse_time(words[0]), "00:00" if at_midnight else parse_time(words[1])
    except InvalidValueError as error:
        raise InvalidValueError(error.problem, fix) from None
    if start == end and not at_midnight:
        raise InvalidValueError("it ends when it starts", f"remove it to allow any time, or {fix}")
    return "" if start == end else f"{start}-{end}"


def is_open(window: str, now: float) -> bool:
    """Return whether a time is within a window of the host's time zone. An empty window is always open."""
    if not window:
        return True
    (start, end), time = window.split("-"), f"{datetime.fromtimestamp(now):%H:%M}"
    return start <= time < end if start < end else not end <= time < start


def open_seconds(window: str) -> int:
    """Return for how many seconds a day a window is open."""
    if not window:
        return DAY_S
    start, end = map(_count_seconds, window.split("-"))
    return (end - start) % DAY_S


def longest_open_interval(times: Sequence[str], window: str) -> int:
    """Return the most seconds for which a window is open between two scheduled starts."""
    if not window:
        return longest_interval(times)
    opens, length = _count_seconds(window.partition("-")[0]), open_seconds(window)
    starts = sorted((_count_seconds(time) - opens) % DAY_S for time in times)
    passed = [min(start, length) for start in starts]
    return max(later - earlier for earlier, later in zip(passed, [*passed[1:], passed[0] + length], strict=False))


def _count_seconds(time: str) -> int:
    return int(time[:2]) * 3600 + int(time[3:]) * 60


def last_start(times: Sequence[str], now: float) -> float:
    """Return the latest scheduled start that is not after `now`. The times are in the host's time zone."""
    today = datetime.fromtimestamp(now).date()
    starts = (
        datetime.fromisoformat(f"{day} {time}").timestamp() for day in (today - timedelta(1), today) for time in times
    )
    return max(start for start in starts if start <= now)


def longest_interval(times: Sequence[str]) -> int:
    """Return the longest time between two scheduled starts, in seconds."""
    starts = sorted(set(map(_count_seconds, times)))
    return max(later - earlier for earlier, later in zip(starts, [*starts[1:], starts[0] + DAY_S], strict=False))
