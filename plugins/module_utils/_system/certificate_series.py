# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates that the controller has signed in advance for one key, and the schedule of their use."""

from __future__ import annotations

import fcntl
import json
import math
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path

# Reached only with a very short validity or a very long-lived CA. `site` then extends the series.
MAX_CERTIFICATES = 1000
# The hourly timer gets several attempts before a renewal counts as failed.
GRACE_S = 3 * 3600


@dataclass(frozen=True)
class Entry:
    """A certificate, and the time from which it is served."""

    use_from: float
    not_after: float
    pem: str


@dataclass(frozen=True)
class Series:
    """Overlapping certificates, oldest first, and the settings with which they were signed."""

    days: int
    renew_days: int
    entries: Sequence[Entry]

    @classmethod
    def parse(cls, text: str | bytes) -> Series:
        """Parse the result of `serialize`, or raise ValueError."""
        try:
            data = json.loads(text)
            entries = [Entry(float(one["use_from"]), float(one["not_after"]), one["pem"]) for one in data["entries"]]
            return cls(data["days"], data["renew_days"], entries)
        except (KeyError, TypeError, ValueError):
            raise ValueError("the series of certificates is damaged") from None

    def serialize(self) -> str:
        """Return the content of the series' file."""
        return json.dumps(asdict(self), indent=1) + "\n"

    def select(self, now: float) -> Entry | None:
        """Return the certificate to serve, or None if the time is outside the series."""
        return next((entry for entry in reversed(self.entries) if entry.use_from <= now < entry.not_after), None)

    def find_period(self, pem: str) -> tuple[float, float] | None:
        """Return a certificate's period of use, or None if it is not in the series. The last period has no end."""
        ends = [*(entry.use_from for entry in self.entries[1:]), math.inf]
        periods = {entry.pem: (entry.use_from, end) for entry, end in zip(self.entries, ends, strict=False)}
        return periods.get(pem)


def is_on_schedule(start: float, end: float, now: float) -> bool:
    """Return whether a certificate with this period of use may be the installed one."""
    return start - GRACE_S <= now <= end + GRACE_S


def get_series_path(certificate: Path) -> Path:
    """Return where the series of an installed certificate is stored."""
    return Path(f"{certificate}.series")


def load_series(certificate: Path) -> Series | None:
    """Return the series beside a certificate, or None if there is none. Raise ValueError if it is damaged."""
    try:
        return Series.parse(get_series_path(certificate).read_bytes())
    except FileNotFoundError:
        return None


@contextmanager
def locked(certificate: Path) -> Iterator[None]:
    """Exclude other writers, so that a renewal cannot put an old certificate beside a key that `site` has replaced."""
    directory = os.open(certificate.parent, os.O_RDONLY | os.O_DIRECTORY)
    try:
        fcntl.flock(directory, fcntl.LOCK_EX)
        yield
    finally:
        os.close(directory)
