# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of LDAP (RFC 4511) that the health check needs: verified TLS, a simple bind, and reading an entry's DN."""

from __future__ import annotations

import contextlib
import socket
import ssl
from collections.abc import Iterator

from .settings import split_server

_BOOLEAN, _INTEGER, _STRING, _ENUMERATED, _SEQUENCE = 0x01, 0x02, 0x04, 0x0A, 0x30
_BIND, _SEARCH, _ENTRY, _REFERENCE, _EXTENDED = 0x60, 0x63, 0x64, 0x73, 0x77
_FIRST_CHOICE, _PRESENT, _LONG_FORM = 0x80, 0x87, 0x80
_START_TLS = b"1.3.6.1.4.1.1466.20037"
_MAX_MESSAGE = 1 << 20
_INVALID_CREDENTIALS = 49
# A referral, no such object, and invalid DN syntax.
_NOT_FOUND = (10, 32, 34)
_NOT_LDAP = "the response is not LDAP"


class LdapError(Exception):
    """The server refused a request, or sent an invalid response."""


def encode(tag: int, *parts: bytes) -> bytes:
    """Encode one BER element."""
    body = b"".join(parts)
    length = bytes([len(body)]) if len(body) < _LONG_FORM else bytes([_LONG_FORM + 4]) + len(body).to_bytes(4, "big")
    return bytes([tag]) + length + body


def decode(data: bytes) -> list[tuple[int, bytes]]:
    """Split BER data into the tags and contents of its elements."""
    elements = []
    while data:
        if len(data) < 2:
            raise LdapError(_NOT_LDAP)
        start = 2 + max(data[1] - _LONG_FORM, 0)
        end = start + (data[1] if data[1] < _LONG_FORM else int.from_bytes(data[2:start], "big"))
        if end > len(data):
            raise LdapError(_NOT_LDAP)
        elements.append((data[0], data[start:end]))
        data = data[end:]
    return elements


class Connection:
    """A connection with one request at a time."""

    def __init__(self, line: socket.socket) -> None:
        self.line = line
        self._message_id = 0

    def start_tls(self) -> None:
        """Ask the server to begin TLS."""
        code = self._request(encode(_EXTENDED, encode(_FIRST_CHOICE, _START_TLS)))[0]
        if code:
            raise LdapError(f"it refuses StartTLS (result {code})")

    def bind(self, name: str, password: str) -> None:
        """Log in, anonymously if both values are empty."""
        login = encode(_STRING, name.encode()), encode(_FIRST_CHOICE, password.encode())
        code = self._request(encode(_BIND, encode(_INTEGER, b"\3"), *login))[0]
        if code == _INVALID_CREDENTIALS:
            raise LdapError("it rejects bind_dn and bind_password")
        if code:
            raise LdapError(f"it refuses the bind (result {code})")

    def find(self, name: str) -> str | None:
        """Return an entry's DN as the server spells it, or None if the entry is not visible."""
        scope_and_limits = (encode(tag, b"\0") for tag in (_ENUMERATED, _ENUMERATED, _INTEGER, _INTEGER, _BOOLEAN))
        any_entry, no_attributes = encode(_PRESENT, b"objectClass"), encode(_SEQUENCE, encode(_STRING, b"1.1"))
        request = encode(_SEARCH, encode(_STRING, name.encode()), *scope_and_limits, any_entry, no_attributes)
        code, found = self._request(request)
        if code and code not in _NOT_FOUND:
            raise LdapError(f"it refuses to search {name} (result {code})")
        return found

    def _request(self, operation: bytes) -> tuple[int, str | None]:
        """Send a request. Return its result code, and the DN of the entry that it found."""
        self._message_id += 1
        number = self._message_id.to_bytes(self._message_id.bit_length() // 8 + 1, "big")
        self.line.sendall(encode(_SEQUENCE, encode(_INTEGER, number), operation))
        found = None
        while True:
            message = self._receive()
            if len(message) < 2 or not (fields := decode(message[1][1])):
                raise LdapError(_NOT_LDAP)
            if message[1][0] == _ENTRY:
                found = fields[0][1].decode("utf-8", "replace")
            elif message[1][0] != _REFERENCE:
                return int.from_bytes(fields[0][1], "big"), found

    def _receive(self) -> list[tuple[int, bytes]]:
        tag, length = self._read(2)
        if tag == _SEQUENCE and length >= _LONG_FORM:
            length = int.from_bytes(self._read(length - _LONG_FORM), "big")
        if tag != _SEQUENCE or length > _MAX_MESSAGE:
            raise LdapError(_NOT_LDAP)
        return decode(self._read(length))

    def _read(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            chunk = self.line.recv(count - len(data))
            if not chunk:
                raise LdapError("it closed the connection")
            data += chunk
        return data


def create_context(ca_certificate: str) -> ssl.SSLContext:
    """Trust only the given CA, or else the system's."""
    # Python 3.13's create_default_context is stricter than the driver's Ruby, and would report working servers.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if ca_certificate:
        context.load_verify_locations(cadata=ca_certificate)
    else:
        context.load_default_certs()
    return context


@contextlib.contextmanager
def connect(server: str, context: ssl.SSLContext, timeout: float) -> Iterator[Connection]:
    """Open a connection with verified TLS. Raise OSError or LdapError."""
    host, port, start_tls = split_server(server)
    with socket.create_connection((host, port), timeout) as plain:
        connection = Connection(plain)
        if start_tls:
            connection.start_tls()
        try:
            connection.line = context.wrap_socket(plain, server_hostname=host)
        except ssl.SSLCertVerificationError as error:
            raise LdapError(f"its certificate is rejected ({error.verify_message.rstrip('.')})") from None
        except ssl.SSLError as error:
            raise LdapError(f"the TLS handshake failed ({error.reason})") from None
        with connection.line:
            yield connection
