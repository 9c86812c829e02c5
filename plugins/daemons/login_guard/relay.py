# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Relay the lines between oned and its authentication driver. All but directory logins pass at once and unchanged.

oned starts this program as its AUTH_MAD, and starts it again if it ends.
"""

from __future__ import annotations

import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from typing import IO, cast

from ...module_utils._api.client import CallError, Client, CredentialsError, endpoint_url, read_session
from ...module_utils._api.model import DEFAULT_PORT
from ...module_utils._ldap.settings import SETTINGS, fetch_group_ids, load_directories
from ...module_utils._opennebula.paths import ONE_AUTH
from .admission import Admission
from .policy import Login, RefusedError, is_outage, parse_login, resolve
from .principal import check_principal

DRIVER = "/usr/lib/one/mads/one_auth_mad"
TIMEOUT_S = 10


def resolve_in_cloud(login: Login, result: str) -> str:
    """Resolve a result with the current settings and groups. Nothing is cached, so all front-ends agree."""
    directories = load_directories(SETTINGS)
    if login.domain:
        check_principal(login.domain, result, directories)
    client = Client(endpoint_url("127.0.0.1", DEFAULT_PORT), read_session(ONE_AUTH), TIMEOUT_S)
    return resolve(login, result, [directory.base for directory in directories], fetch_group_ids(client))


class Relay:
    """Hold back directory logins, and complete their results."""

    def __init__(
        self,
        to_driver: Callable[[bytes], None],
        to_oned: Callable[[bytes], None],
        resolver: Callable[[Login, str], str] = resolve_in_cloud,
    ) -> None:
        self._to_driver, self._to_oned, self._resolver = to_driver, to_oned, resolver
        self._lock = threading.Lock()
        self._admission = Admission()
        self._logins: dict[str, Login] = {}

    def handle_request(self, line: bytes) -> None:
        """Process a line from oned."""
        login = parse_login(line)
        if login is None:
            self._to_driver(line)
        elif not login.has_password:
            self._respond("FAILURE", login.request_id, "the password is empty")
        else:
            with self._lock:
                self._logins[login.request_id] = login
                self._admission.add(login.request_id, time.monotonic())
            self._advance()

    def handle_response(self, line: bytes) -> None:
        """Process a line from the driver, without blocking."""
        action, status, request_id, text = [*line.decode("utf-8", "replace").split(None, 3), "", "", "", ""][:4]
        login = self._logins.get(request_id) if action == "AUTHENTICATE" else None
        if login is None:
            self._to_oned(line)
        else:
            threading.Thread(target=self._complete, args=(login, status, text), daemon=True).start()

    def _complete(self, login: Login, status: str, text: str) -> None:
        down = status != "SUCCESS" and is_outage(text)
        if status == "SUCCESS":
            try:
                text = self._resolver(login, text)
            except (RefusedError, CallError, CredentialsError, OSError, ValueError) as error:
                status, text = "FAILURE", str(error)
        with self._lock:
            self._admission.finish(login.request_id, down)
        self._respond(status, login.request_id, text)
        self._advance()

    def _advance(self) -> None:
        with self._lock:
            admission = self._admission
            started, refused = admission.advance(time.monotonic())
            self._logins = {key: self._logins[key] for key in (*admission.running, *admission.waiting)}
            requests = [self._logins[key].line for key in started]
            reason = "the directory is unavailable" if admission.down else "too many directory logins are pending"
        for request_id in refused:
            self._respond("FAILURE", request_id, reason)
        for request in requests:
            self._to_driver(request)

    def _respond(self, status: str, request_id: str, text: str) -> None:
        self._to_oned(f"AUTHENTICATE {status} {request_id} {' '.join(text.split())}\n".encode())


def _create_writer(stream: IO[bytes]) -> Callable[[bytes], None]:
    lock = threading.Lock()

    def write(line: bytes) -> None:
        with lock:
            stream.write(line)
            stream.flush()

    return write


def main(arguments: Sequence[str], executable: str = DRIVER) -> int:
    """Run the driver, and return its exit status."""
    driver = subprocess.Popen([executable, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    requests = cast(IO[bytes], driver.stdin)
    relay = Relay(_create_writer(requests), _create_writer(sys.stdout.buffer))

    def relay_requests() -> None:
        # Not sys.stdin, whose lock this thread would hold while the interpreter shuts down.
        with requests, os.fdopen(0, "rb", closefd=False) as lines:
            for line in lines:
                relay.handle_request(line)

    threading.Thread(target=relay_requests, daemon=True).start()
    for line in cast(IO[bytes], driver.stdout):
        relay.handle_response(line)
    return driver.wait()
