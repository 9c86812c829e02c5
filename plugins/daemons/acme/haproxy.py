# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace a certificate through HAProxy's runtime API. A reload would forget which servers are drained."""

from __future__ import annotations

import errno
import socket
from pathlib import Path

from .rules import Certificate
from .system import AcmeError

TIMEOUT_S = 5


class Haproxy:
    """The running HAProxy, whose listeners load the file `path` or, for ACME, its directory."""

    def __init__(self, admin_socket: str, path: Path) -> None:
        self.admin_socket, self.path = admin_socket, path

    def is_running(self) -> bool:
        """Return whether a process listens on the admin socket."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(TIMEOUT_S)
            return connection.connect_ex(self.admin_socket) not in (errno.ENOENT, errno.ECONNREFUSED)

    def has_loaded(self, certificate: Certificate) -> bool:
        """Return whether HAProxy has the certificate in memory for the file."""
        return certificate.fingerprint in self._execute(f"show ssl cert {self.path}")

    def is_serving(self, certificate: Certificate) -> bool:
        """Return whether the listeners present the certificate from the directory."""
        return self._is_listed() and self.has_loaded(certificate)

    def check_configured(self) -> None:
        """Raise AcmeError unless HAProxy runs with the configuration for ACME."""
        if str(self.path.parent) not in self._execute("show ssl crt-list"):
            raise AcmeError(f"HAProxy does not load {self.path.parent}")

    def serve(self, certificate: Certificate) -> None:
        """Present the certificate from the directory, which may have been empty when HAProxy started."""
        self.check_configured()
        is_new = not self._is_listed()
        if is_new:
            self._execute(f"new ssl cert {self.path}")
        self.replace(certificate)
        if is_new:
            self._expect(f"add ssl crt-list {self.path.parent} {self.path}", "Success!")

    def replace(self, certificate: Certificate) -> None:
        """Present the certificate to new connections. If HAProxy rejects it, the previous one stays in use."""
        try:
            self._expect(f"set ssl cert {self.path} <<\n{certificate.pem}", "Transaction ")
            self._expect(f"commit ssl cert {self.path}", "Success!")
        except AcmeError:
            self._execute(f"abort ssl cert {self.path}")
            raise

    def _is_listed(self) -> bool:
        return str(self.path) in self._execute(f"show ssl crt-list {self.path.parent}")

    def _expect(self, command: str, confirmation: str) -> None:
        response = self._execute(command)
        if confirmation not in response:
            raise AcmeError(f"HAProxy rejects the new certificate: {' '.join(response.split())}")

    def _execute(self, command: str) -> str:
        try:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.settimeout(TIMEOUT_S)
                connection.connect(self.admin_socket)
                connection.sendall(f"{command}\n".encode())
                with connection.makefile(encoding="utf-8", errors="replace") as response:
                    return response.read()
        except OSError as error:
            raise AcmeError(f"HAProxy does not respond: {error.strerror or error}") from None
