# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The login of the status page: HTTP Basic, with the account of an OpenNebula administrator or viewer."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import hmac
import ipaddress
import json
import os
import threading
import time
from xml.etree import ElementTree

from ...module_utils._api.client import CallError, Client, Errno, endpoint_url
from ...module_utils._resources.viewer_group import is_viewer
from ..lib.health.config import Config

ADMINISTRATORS = "0"
CURRENT_USER = -1
ITERATIONS = 100_000
# The API gate's public port. It may delay a login for 10 s.
GATE_PORT = 2651
CONNECT_S, TIMEOUT_S = 2.0, 12.0
# How many different wrong passwords of one address are compared with oneadmin's hash within GUESS_S.
LOCAL_GUESSES, GUESS_S = 5, 300.0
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


def find_client(config: Config, peer: str, forwarded_for: str) -> str:
    """Return the client's address. Only a load balancer may name another than its own."""
    balancers = [host["address"] for host in config.hosts.values() if "balancers" in host["groups"]]
    if peer in (*balancers, config.probes["settings"].get("floating_address")):
        with contextlib.suppress(ValueError):
            return str(ipaddress.ip_address(forwarded_for.partition("%")[0]))
    return peer


class Logins:
    """Verify logins. oneadmin's needs no oned, because the page matters most while the zone is down.

    Whatever is not accepted here goes to an API gate, which slows and records wrong passwords, and wants a login
    token from an account with a second factor.
    """

    def __init__(self, config: Config) -> None:
        self._config = config
        self._key = os.urandom(32)
        # By address and user, the fingerprint of the last valid login, and its expiry.
        self._valid: dict[tuple[str, str], tuple[bytes, float]] = {}
        # The expiry of each wrong password for oneadmin, by address, fingerprint and the stored hash's salt.
        self._wrong: dict[tuple[str, bytes, str], float] = {}
        # One hash at a time, so that guessing cannot occupy the host.
        self._hashing = threading.Lock()

    def accepts(self, header: str, address: str) -> bool:
        """Return whether a client's Authorization header is that of a member of the group oneadmin, or a viewer."""
        session = parse_authorization(header)
        if not session:
            return False
        client = address, session.partition(":")[0]
        fingerprint = hmac.digest(self._key, session.encode(), "sha256")
        known, expiry = self._valid.get(client, (b"", 0.0))
        if known == fingerprint and expiry > time.monotonic():
            return True
        # Otherwise this cache would test any number of guesses.
        self._valid.pop(client, None)
        if not self._is_oneadmin(session, fingerprint, address) and not self._may_look(session, address):
            return False
        now = time.monotonic()
        current = {one: login for one, login in self._valid.copy().items() if login[1] > now}
        self._valid = {**current, client: (fingerprint, now + VALID_S)}
        return True

    def _is_oneadmin(self, session: str, fingerprint: bytes, address: str) -> bool:
        try:
            stored = json.loads(self._config.login.read_text(encoding="utf-8"))
        except FileNotFoundError:
            return False
        if session.partition(":")[0] != stored.get("user", "oneadmin"):
            return False
        guess = address, fingerprint, stored["salt"]
        with self._hashing:
            now = time.monotonic()
            self._wrong = {one: expiry for one, expiry in self._wrong.items() if expiry > now}
            if guess in self._wrong or sum(one[0] == address for one in self._wrong) >= LOCAL_GUESSES:
                return False
            if hmac.compare_digest(digest_session(session, stored["salt"]), stored["digest"]):
                return True
            self._wrong[guess] = now + GUESS_S
        return False

    def _may_look(self, session: str, address: str) -> bool:
        for name in sorted(self._config.frontends, key=lambda name: name != self._config.name):
            gate = endpoint_url(self._config.hosts[name]["address"], GATE_PORT)
            try:
                user = Client(gate, session, TIMEOUT_S, CONNECT_S, address).call("one.user.info", CURRENT_USER, False)
            except CallError as error:
                if error.failure.errno in (Errno.AUTHENTICATION, Errno.AUTHORIZATION):
                    return False
            else:
                document = ElementTree.fromstring(user)
                return is_viewer(document) or ADMINISTRATORS in (group.text for group in document.findall("GROUPS/ID"))
        return False
