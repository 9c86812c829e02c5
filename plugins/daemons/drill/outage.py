# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure how long writes through the virtual IP, or pings to a gateway, fail during a fault."""

from __future__ import annotations

import http.client
import socket
import ssl
import time
import xmlrpc.client
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from typing import Any
from xml.parsers.expat import ExpatError

from ...module_utils._api.client import MERGE, SERVER_USER
from ...module_utils._system.ping import find_unresponsive
from ..lib.cloud.system import CloudError

INTERVAL_S, CALL_TIMEOUT_S = 0.2, 2.0
# The cloud has recovered after this many consecutive writes.
STEADY = 15
# A fault code of xmlrpc-c.
NO_SUCH_METHOD = -506


class UnknownMethodError(CloudError):
    """This release of OpenNebula does not have a method."""


@dataclass(frozen=True)
class Api:
    """The API as users reach it: at `address`, with a certificate for `name`."""

    address: str
    port: int
    name: str
    ca: str

    def connect(self, timeout: float) -> http.client.HTTPConnection:
        """Open a connection with TLS."""
        context = ssl.create_default_context(cadata=self.ca.encode("ascii", "ignore").decode() or None)
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        connection = http.client.HTTPConnection(self.name, self.port, timeout)
        plain = socket.create_connection((self.address, self.port), timeout)
        connection.sock = context.wrap_socket(plain, server_hostname=self.name)
        return connection

    def call(self, session: str, method: str, *arguments: Any, timeout: float = CALL_TIMEOUT_S) -> Any:
        """Return a method's result, or raise CloudError."""
        body = xmlrpc.client.dumps((session, *arguments), method)
        try:
            with closing(self.connect(timeout)) as connection:
                connection.request("POST", "/RPC2", body.encode(), {"Content-Type": "text/xml"})
                (result,), _method = xmlrpc.client.loads(connection.getresponse().read())
        except (OSError, http.client.HTTPException, xmlrpc.client.Error, ExpatError) as error:
            if isinstance(error, xmlrpc.client.Fault) and error.faultCode == NO_SUCH_METHOD:
                raise UnknownMethodError(f"OpenNebula has no method {method}") from None
            raise CloudError(f"{method} to {self.address} failed: {error}") from None
        if not isinstance(result, list):
            raise CloudError(f"The response to {method} does not have oned's format")
        if result[0] is not True:
            raise CloudError(result[1])
        return result[1]

    def write(self, session: str) -> bool:
        """Make a write that changes nothing, and return whether it was acknowledged."""
        try:
            self.call(session, "one.user.update", SERVER_USER, "", MERGE)
        except CloudError:
            return False
        return True


def ping(address: str) -> bool:
    """Return whether an address responds."""
    return not find_unresponsive({address: 84})


def measure(
    write: Callable[[], bool],
    announce: Callable[[], None],
    is_injected: Callable[[], bool],
    timeout: float,
    subject: str = "The API",
) -> float:
    """Return the longest time between two acknowledged writes, until writes are steady while the fault lasts."""
    if not any(write() for _attempt in range(STEADY)):
        raise CloudError(f"{subject} is unavailable even without a fault")
    announce()
    last, longest, steady = time.monotonic(), 0.0, 0
    deadline = last + timeout
    while steady < STEADY:
        if time.monotonic() >= deadline:
            raise CloudError(f"{subject} did not recover within {timeout:g} s")
        injected = is_injected()
        if write():
            longest, last = max(longest, time.monotonic() - last), time.monotonic()
            steady += injected
        else:
            steady = 0
        time.sleep(INTERVAL_S)
    return longest
