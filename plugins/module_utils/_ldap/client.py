# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search a directory with Debian's python3-ldap3, which uses OpenSSL as OpenNebula's driver does."""

from __future__ import annotations

import contextlib
import importlib
import math
import re
import ssl
from collections.abc import Iterator, Sequence
from typing import Any

from .settings import Directory, split_server

ANY_ENTRY = "(objectClass=*)"
_NOT_FOUND = ("referral", "noSuchObject", "invalidDNSyntax")
_BIND_ERRORS = {
    "invalidCredentials": "it rejects bind_dn and bind_password",
    "invalidDNSyntax": "it needs the account's whole DN as bind_dn",
}


class LdapError(Exception):
    """The server is unreachable, or has refused a request."""


class LimitError(LdapError):
    """The server has abandoned a search that is too expensive."""


def load_library() -> Any:
    """Import ldap3, which only front-ends with `one_ldap` have. Raise LdapError without it."""
    try:
        return importlib.import_module("ldap3")
    except ImportError:
        raise LdapError("python3-ldap3 is not installed") from None


def equals(attribute: str, value: str) -> str:
    """Return the filter for an attribute's exact value."""
    return f"({attribute}={load_library().utils.conv.escape_bytes(value.encode())})"


class Connection:
    """A connection that is bound as the directory's `bind_dn`."""

    def __init__(self, bound: Any) -> None:
        self._bound = bound

    def find(self, name: str, condition: str = ANY_ENTRY) -> str | None:
        """Return an entry's DN as the server spells it, or None if it is not visible or does not match."""
        return self._search(name, condition, "BASE").get("dn")

    def find_below(self, base: str, condition: str) -> str | None:
        """Return the DN of the first matching entry in a subtree."""
        return self._search(base, condition, "SUBTREE").get("dn")

    def read(self, name: str, attribute: str) -> list[bytes]:
        """Return the values of an entry's attribute."""
        return self._search(name, ANY_ENTRY, "BASE", [attribute]).get("raw_attributes", {}).get(attribute) or []

    def _search(self, base: str, condition: str, scope: str, attributes: Sequence[str] = ()) -> dict[str, Any]:
        self._bound.search(base, condition, scope, "NEVER", attributes, size_limit=1)
        result = self._bound.result["description"]
        entries: list[dict[str, Any]] = [item for item in self._bound.response if item["type"] == "searchResEntry"]
        if entries or result in ("success", *_NOT_FOUND):
            return entries[0] if entries else {}
        message = f"it refuses to search {base}{'' if self._bound.user else ' without bind_dn'} ({result})"
        raise LimitError(message) if result.endswith("LimitExceeded") else LdapError(message)


def create_context(ca_certificate: str) -> ssl.SSLContext:
    """Trust only the given CA, or else the system's."""
    # Python 3.13's create_default_context is stricter than the driver's Ruby, and would report working servers.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if ca_certificate:
        context.load_verify_locations(cadata=ca_certificate)
    else:
        context.load_default_certs()
    return context


def _create_tls(context: ssl.SSLContext, host: str) -> Any:
    class Tls(load_library().Tls):  # type: ignore[misc]
        """Let OpenSSL check the host name. From Python 3.12 on, the check of ldap3 2.9.1 knows no IP addresses."""

        def wrap_socket(self, connection: Any, **_options: object) -> None:
            try:
                connection.socket = context.wrap_socket(connection.socket, server_hostname=host)
            except ssl.SSLCertVerificationError as error:
                raise LdapError(f"its certificate is rejected ({error.verify_message.rstrip('.')})") from None
            except ssl.SSLError as error:
                raise LdapError(f"the TLS handshake failed ({error.reason})") from None

    return Tls()


@contextlib.contextmanager
def connect(directory: Directory, server: str, timeout: float) -> Iterator[Connection]:
    """Connect with verified TLS and bind. Any failure of the connection or of a search raises LdapError."""
    ldap3 = load_library()
    host, port, start_tls = split_server(server)
    tls = _create_tls(create_context(directory.ca_certificate), host)
    connection = ldap3.Connection(
        ldap3.Server(host, port, use_ssl=not start_tls, tls=tls, get_info=ldap3.NONE, connect_timeout=timeout),
        directory.bind_dn or None,
        # ldap3 would normalize a string, which the driver does not.
        directory.bind_password.encode() or None,
        # Following a referral would send the password to another server.
        auto_referrals=False,
        check_names=False,
        receive_timeout=math.ceil(timeout),
    )
    try:
        connection.open()
        if start_tls and not connection.start_tls():
            raise LdapError("it refuses StartTLS")
        if not connection.bind():
            result = connection.result["description"]
            raise LdapError(_BIND_ERRORS.get(result, f"it refuses the bind ({result})"))
        yield Connection(connection)
    except ldap3.core.exceptions.LDAPException as error:
        # ldap3 keeps only the text of the cause, after a prefix such as "socket ssl wrapping error: ".
        cause = re.sub(r"^[a-z ]+: (\[Errno \d+\] )?", "", connection.last_error or str(error))
        cause = cause.replace("invalid server address", "its name does not resolve")
        raise LdapError(cause[:1].lower() + cause[1:]) from None
    finally:
        if connection.socket:
            connection.socket.close()
