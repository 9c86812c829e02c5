# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Exchange certificates and their keys between the load balancers, encrypted and signed with a shared secret.

The server sends its certificate to whoever connects, and reads nothing. A replayed response is harmless, because an
older certificate never replaces a newer one.
"""

from __future__ import annotations

import hmac
import socket
import socketserver
import threading
from functools import lru_cache

from .pem import parse
from .rules import Certificate
from .system import AcmeError, run

TIMEOUT_S = 3
MAX_BYTES = 65536
SIGNATURE_BYTES = 32


def _crypt(direction: str, data: bytes, secret: str) -> bytes:
    command = ["openssl", "enc", direction, "-aes-256-cbc", "-pbkdf2", "-pass", "env:SECRET"]
    return run(command, data, {"SECRET": secret})


def _sign(data: bytes, secret: str) -> bytes:
    return hmac.digest(f"signature {secret}".encode(), data, "sha256")


@lru_cache(maxsize=2)
def seal(certificate: Certificate, secret: str) -> bytes:
    """Encrypt a certificate with its key, and sign the result."""
    encrypted = _crypt("-e", certificate.text.encode(), secret)
    return _sign(encrypted, secret) + encrypted


@lru_cache(maxsize=2)
def unseal(message: bytes, secret: str) -> Certificate:
    """Verify and decrypt the result of seal()."""
    signature, encrypted = message[:SIGNATURE_BYTES], message[SIGNATURE_BYTES:]
    if not hmac.compare_digest(signature, _sign(encrypted, secret)):
        raise AcmeError("its signature is wrong")
    return parse(_crypt("-d", encrypted, secret).decode())


def fetch(address: str, port: int, secret: str, source: str) -> Certificate | None:
    """Return another load balancer's certificate, or None if it has none. Its firewall admits `source`."""
    try:
        with socket.create_connection((address, port), TIMEOUT_S, (source, 0)) as peer, peer.makefile("rb") as stream:
            message = stream.read(MAX_BYTES)
        return unseal(message, secret) if message else None
    except (OSError, AcmeError) as error:
        raise AcmeError(f"the certificate cannot be copied from {address}:{port}: {error}") from None


class Server(socketserver.TCPServer):
    """Offer `message` to the other load balancers."""

    allow_reuse_address = True
    message = b""

    def __init__(self, address: str, port: int) -> None:
        super().__init__((address, port), socketserver.BaseRequestHandler)

    def start(self) -> None:
        """Serve in the background."""
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: object, _client_address: object) -> None:
        """Send the message."""
        if isinstance(request, socket.socket):
            request.settimeout(TIMEOUT_S)
            request.sendall(self.message)
