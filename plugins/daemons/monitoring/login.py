# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The login of the status page: HTTP Basic, with the account of an OpenNebula administrator."""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import os
import threading
import time
from xml.etree import ElementTree

from ...module_utils._api.client import CallError, Client
from ...module_utils._api.model import FailureKind
from ..lib.health.config import Config

ADMINISTRATORS = "0"
CURRENT_USER = -1
ITERATIONS = 100_000
TIMEOUT_S = 2.0
# For this long, a valid login is not verified again.
VALID_S = 60.0


def digest_session(session: str, salt: str) -> str:
    """Hash a user:password string."""
    return hashlib.pbkdf2_hmac("sha256", session.encode(), salt.encode(), ITERATIONS).hex()


def parse_authorization(header: str) -> str:
    """Return the user:password of an Authorization header; empty if it has none."""
    scheme, _space, encoded = header.partition(" ")
    try:
        session = base64.b64decode(encoded, validate=True).decode()
    except ValueError:
        return ""
    return session if scheme.lower() == "basic" and ":" in session and session.isprintable() else ""


class Logins:
    """Verify logins. oneadmin's needs no oned, because the page matters most while the zone is down."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._key = os.urandom(32)
        self._valid: dict[bytes, float] = {}
        # One verification at a time, so that guessing passwords can occupy neither the host nor oned.
        self._lock = threading.Lock()

    def accepts(self, header: str) -> bool:
        """Return whether an Authorization header is that of a member of the group oneadmin."""
        session = parse_authorization(header)
        if not session:
            return False
        key = hmac.digest(self._key, session.encode(), "sha256")
        if self._valid.get(key, 0.0) > time.monotonic():
            return True
        with self._lock:
            if not self._is_oneadmin(session) and not self._is_administrator(session):
                return False
            now = time.monotonic()
            self._valid = {**{one: end for one, end in self._valid.items() if end > now}, key: now + VALID_S}
        return True

    def _is_oneadmin(self, session: str) -> bool:
        try:
            stored = json.loads(self._config.login.read_text(encoding="utf-8"))
        except FileNotFoundError:
            return False
        return hmac.compare_digest(digest_session(session, stored["salt"]), stored["digest"])

    def _is_administrator(self, session: str) -> bool:
        for server in sorted(self._config.servers, key=lambda server: server["name"] != self._config.name):
            try:
                user = Client(server["endpoint"], session, TIMEOUT_S).call("one.user.info", CURRENT_USER, False)
            except CallError as error:
                if error.failure.kind is FailureKind.CREDENTIALS:
                    return False
            else:
                return ADMINISTRATORS in (group.text for group in ElementTree.fromstring(user).findall("GROUPS/ID"))
        return False
