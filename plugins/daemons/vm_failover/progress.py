# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Show systemd's watchdog and the health report that the HA manager's main loop makes progress."""

from __future__ import annotations

from typing import Any

from ...module_utils._api.client import Client
from ..lib import resident
from .config import CALL_TIMEOUT_S, Config
from .env import env


class ReportingClient(Client):
    """Each call that ends counts as progress, so that a long poll of a slow oned is not interrupted."""

    def __init__(self, config: Config, session: str) -> None:
        super().__init__(config.endpoint, session, CALL_TIMEOUT_S)
        self._marker, self._thread = config.alive, env().thread()

    def report_progress(self) -> None:
        """Give a sign of life of the thread that has created the client. Others may go on while that one hangs."""
        if env().thread() == self._thread:
            resident.beat()
            env().mark(self._marker)

    def call(self, method: str, *arguments: Any) -> Any:
        """Call a method, and report progress whatever its result."""
        try:
            return env().client(self.endpoint, self.session, self.timeout).call(method, *arguments)
        finally:
            self.report_progress()
