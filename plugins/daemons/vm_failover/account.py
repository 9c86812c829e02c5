# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manager's own OpenNebula user, whose ID in a VM's history tells its commands from those of people."""

from __future__ import annotations

import secrets
from xml.etree import ElementTree

from ...module_utils._api.client import Client
from .decide.state import NO_ACCOUNT
from .env import env

NAME = "nebula-ha-manager"
ONEADMIN_GROUP = 0
# oned allows a user ten unexpired tokens.
TOKEN_S = 120


class Account:
    """Create the user when it is first needed. Nobody knows its password: oneadmin issues short-lived tokens."""

    def __init__(self, oned: Client) -> None:
        self._oned = oned
        self._session = ""
        self._issued = 0.0
        self._lock = env().lock()
        self.id = NO_ACCOUNT

    def refresh(self) -> None:
        """Look up the user's ID."""
        users = ElementTree.fromstring(self._oned.call("one.userpool.info")).findall("USER")
        own = (one for one in users if one.findtext("NAME") == NAME and one.findtext("GID") == str(ONEADMIN_GROUP))
        self.id = next((int(one.findtext("ID", "")) for one in own), NO_ACCOUNT)

    def forget_session(self) -> None:
        """Log in again at the next use."""
        self._session = ""

    def client(self) -> Client:
        """Return a client that acts as the user. Parallel steps share one login."""
        with self._lock:
            if not self._session or env().now() - self._issued > TOKEN_S / 2:
                self._log_in()
            return env().client(self._oned.endpoint, self._session, self._oned.timeout)

    def _log_in(self) -> None:
        self.refresh()
        if self.id == NO_ACCOUNT:
            self.id = self._oned.call("one.user.allocate", NAME, secrets.token_hex(32), "core", [ONEADMIN_GROUP])
        self._issued = env().now()
        # A token that oned generates is weak.
        token = self._oned.call("one.user.login", NAME, secrets.token_hex(32), TOKEN_S, ONEADMIN_GROUP)
        self._session = f"{NAME}:{token}"
