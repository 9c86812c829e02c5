# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Show systemd's watchdog and the health report that the HA manager's main loop makes progress."""

from __future__ import annotations

import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...module_utils._api.client import Client
from ..lib import resident


class Progress:
    """The signs of life of the thread that creates it. Other threads may go on while that one hangs."""

    def __init__(self, marker: Path) -> None:
        self._marker, self._thread = marker, threading.get_ident()

    def report(self) -> None:
        """Give a sign of life."""
        if threading.get_ident() == self._thread:
            resident.beat()
            # A full /run must not stop VM failover.
            with suppress(OSError):
                self._marker.touch()


class ReportingClient(Client):
    """Each call that ends counts as progress, so that a long poll of a slow oned is not interrupted."""

    def __init__(self, endpoint: str, session: str, timeout: float, progress: Progress) -> None:
        super().__init__(endpoint, session, timeout)
        self._progress = progress

    def call(self, method: str, *arguments: Any) -> Any:
        """Call a method, and report progress whatever its result."""
        try:
            return super().call(method, *arguments)
        finally:
            self._progress.report()
