"""Single requests with one deadline and no retries, which distinguish a failure from an unknown outcome."""

from __future__ import annotations

import http.client
import ipaddress
import socket
import ssl
import time
import urllib.parse
import xmlrpc.client
from collections.abc import Mapping
from typing import NamedTuple
from xml.parsers.expat import ExpatError

from tests.support.client.calls import Outcome

SERVED_BY, BALANCED_BY = "X-Served-By", "X-Balanced-By"


class Answer(NamedTuple):
    """The result of a call. The payload is set only if the call was acknowledged."""

    outcome: Outcome
    payload: object = None
    reason: str = ""
    served_by: str = ""
    balanced_by: str = ""


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class NotReachedError(OSError):
    """The connection failed, so nothing was sent."""


class NotAnsweredError(OSError):
    """The request was sent, but no complete response arrived."""


def require_local_link(host: str) -> None:
    """Reject an address that is not on a local link. Without a lab's bridge, its packets would leave this host."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect((host, 9))  # sends nothing: the kernel only selects a route
        own = probe.getsockname()[0]
    if ipaddress.ip_address(socket.gethostbyname(host)) not in ipaddress.ip_network(f"{own}/24", strict=False):
        raise NotReachedError(f"{host} is not on a local link: the lab is gone")


class Connection(http.client.HTTPConnection):
    """An HTTP or HTTPS connection with one timeout. With TLS, the server's name is verified against the CA."""

    def __init__(self, url: urllib.parse.SplitResult, timeout: float, ca: str | None) -> None:
        secure = url.scheme == "https"
        super().__init__(url.hostname or "", url.port or (443 if secure else 80), timeout=timeout)
        self._context = ssl.create_default_context(cafile=ca) if secure else None

    def connect(self) -> None:
        super().connect()
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self._context:
            self.sock = self._context.wrap_socket(self.sock, server_hostname=self.host)


def request(
    method: str, url: str, timeout: float, body: bytes = b"", headers: Mapping[str, str] | None = None, ca: str = ""
) -> Response:
    """Send one request, without retries."""
    deadline = time.monotonic() + timeout
    parts = urllib.parse.urlsplit(url)
    connection = Connection(parts, timeout, ca or None)
    try:
        try:
            require_local_link(connection.host)
            connection.connect()
        except OSError as error:
            raise NotReachedError(f"not reached: {error}") from error
        connection.sock.settimeout(max(0.01, deadline - time.monotonic()))
        path = urllib.parse.urlunsplit(("", "", parts.path or "/", parts.query, ""))
        try:
            connection.request(method, path, body or None, {"Connection": "close", **(headers or {})})
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read())
        except (OSError, http.client.HTTPException) as error:
            raise NotAnsweredError(f"incomplete response: {type(error).__name__} {error}") from error
    finally:
        connection.close()


def call(endpoint: str, method: str, arguments: tuple[object, ...], timeout: float, ca: str = "") -> Answer:
    """Call once. The outcome is "failed" if unsent or rejected, and "unknown" if sent without a complete response."""
    body = xmlrpc.client.dumps(arguments, methodname=method).encode()  # type: ignore[arg-type]
    try:
        response = request("POST", endpoint, timeout, body, {"Content-Type": "text/xml"}, ca)
    except NotReachedError as error:
        return Answer("failed", reason=str(error))
    except NotAnsweredError as error:
        return Answer("unknown", reason=str(error))
    who = (response.headers.get(SERVED_BY, ""), response.headers.get(BALANCED_BY, ""))
    try:
        (answer,), _ = xmlrpc.client.loads(response.body)
    except (ExpatError, xmlrpc.client.Error) as error:
        return Answer("unknown", None, f"incomplete response: HTTP {response.status}, {error}", *who)
    if isinstance(answer, list) and len(answer) >= 2 and answer[0] is True:
        return Answer("acknowledged", answer[1], "", *who)
    return Answer("failed", None, f"refused: {answer!r}", *who)
