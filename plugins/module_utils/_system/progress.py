# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A deadline that moves while there is progress, for work whose duration depends on the amount of data."""

from __future__ import annotations


class ProgressDeadline:
    """Grant another `timeout` whenever a backlog, such as objects to recover, has shrunk during the last one.

    Each period must end lower than the one before, so work that keeps starting over still times out. The first period
    is compared with its peak, because a backlog takes a while to be reported in full.
    """

    def __init__(self, now: float, timeout: float) -> None:
        self._timeout, self._end = timeout, now + timeout
        self._reference = self._latest = 0
        self._extended = False

    def update(self, backlog: int, now: float) -> float:
        """Record the backlog, where 0 means unknown, and return the seconds that are left."""
        self._latest = backlog or self._latest
        if not self._extended:
            self._reference = max(self._reference, backlog)
        if now >= self._end and self._latest < self._reference:
            self._reference, self._end, self._extended = self._latest, now + self._timeout, True
        return self._end - now
