# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download a URL into a pipe. Each name is resolved once, and only the addresses that were checked are contacted.

Neither curl nor urllib lets its caller judge the address of each redirect.
"""

from __future__ import annotations

import base64
import http.client
import os
import socket
import ssl
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any
from urllib.parse import SplitResult, quote, unquote_to_bytes, urljoin, urlsplit

from ...module_utils._network.destinations import PORTS, Destinations, format_endpoint, normalize_host
from ...module_utils._network.proxy import Proxy
from .errors import ImageError

BLOCK = 2**20
CONNECT_S, STALL_S = 15.0, 120.0
MAX_REDIRECTS = 20
REDIRECTS = (301, 302, 303, 307, 308)
# Like OpenNebula's downloader, repeat a request after a transient error.
TRANSIENT, ATTEMPTS, RETRY_S = (408, 429, 500, 502, 503, 504), 3, 2.0
LIST_MIRROR = "An administrator can add {} to one_image_mirrors"


@dataclass(frozen=True)
class Routes:
    """Where a request may go, and how."""

    destinations: Destinations
    proxy: Proxy
    proxy_filters: bool

    def select(self, host: str, port: int, is_proxied: bool) -> list[str]:
        """Return what to connect to, or to ask the proxy for. A proxy might resolve a name to another address."""
        if self.destinations.is_mirror(host, port):
            return [host]
        advice = LIST_MIRROR.format(format_endpoint(host, port))
        try:
            found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
        except socket.gaierror:
            if not is_proxied:
                raise ImageError(f"The name {host} cannot be resolved.") from None
            if self.proxy_filters:
                return [host]
            raise ImageError(f"The cloud cannot resolve {host}. {advice}, or set one_http_proxy_filters.") from None
        addresses = list(dict.fromkeys(str(one[4][0]) for one in found))
        if not all(self.destinations.admits(address, port, _is_local(address)) for address in addresses):
            raise ImageError(f"Users cannot download from the internal host {host}. {advice}.")
        return [host] if is_proxied and self.proxy_filters else addresses


def _is_local(address: str) -> bool:
    """Return whether this host has an address. Connecting a datagram socket only looks up the route."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as probe:
        probe.connect((address, 9))
        return bool(probe.getsockname()[0] == address)
    return False


def _log_in(header: str, url: SplitResult) -> dict[str, str]:
    login = b":".join(unquote_to_bytes(part or "") for part in (url.username, url.password))
    return {header: f"Basic {base64.b64encode(login).decode()}"} if url.username else {}


def _request(url: SplitResult, host: str, port: int, target: str, proxy: SplitResult) -> http.client.HTTPResponse:
    """Send a request for a URL to the address `target`."""
    path = quote(f"{url.path or '/'}{'?' if url.query else ''}{url.query}", safe="%/:?=&@!$'()*+,;[]~")
    name = format_endpoint(host, port).removesuffix(f":{PORTS[url.scheme]}")
    headers = {"Host": name, "User-Agent": "nebula-ha", "Accept": "*/*", **_log_in("Authorization", url)}
    peer = (proxy.hostname, proxy.port or PORTS["http"]) if proxy.hostname else (target, port)
    link, endpoint = socket.create_connection(peer, CONNECT_S), format_endpoint(target, port)
    link.settimeout(STALL_S)
    login = _log_in("Proxy-Authorization", proxy)
    if url.scheme == "https":
        if proxy.hostname:
            tunnel = _send(link.dup(), "CONNECT", endpoint, {"Host": endpoint, **login})
            if tunnel.status != http.HTTPStatus.OK:
                return tunnel
        # OpenNebula's downloader accepts any certificate too, so users' servers may have none that is valid.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        link = context.wrap_socket(link, server_hostname=host)
    elif proxy.hostname:
        path, headers = f"http://{endpoint}{path}", {**headers, **login}
    return _send(link, "GET", path, headers)


def _send(link: socket.socket, method: str, path: str, headers: Mapping[str, str]) -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection("")
    connection.sock = link
    connection.request(method, path, headers=headers)
    return connection.getresponse()


def _get(address: str, routes: Routes) -> http.client.HTTPResponse:
    """Return the response to one URL, which is a redirect or the file."""
    try:
        url = urlsplit(address)
        host, usual_port = normalize_host(url.hostname or ""), PORTS[url.scheme]
        port = url.port or usual_port
        proxy = urlsplit(routes.proxy.for_url(f"{url.scheme}://{format_endpoint(host, port)}"))
        targets = routes.select(host, port, bool(proxy.hostname))
    except (ValueError, KeyError):
        raise ImageError("The URL, or a redirect from it, is no valid HTTP or HTTPS URL.") from None
    failure = ""
    for attempt in range(ATTEMPTS):
        time.sleep(RETRY_S if attempt else 0)
        is_final = False
        for target in targets:
            try:
                response = _request(url, host, port, target, proxy)
            except (OSError, http.client.HTTPException) as error:
                # The text of an HTTPException quotes the server.
                failure = (error.strerror or str(error)) if isinstance(error, OSError) else "the response is not HTTP"
                continue
            if response.status in (http.HTTPStatus.OK, *REDIRECTS):
                return response
            failure, is_final = f"HTTP status {response.status}", response.status not in TRANSIENT
        if is_final:
            break
    if proxy.hostname and host not in targets:
        advice = LIST_MIRROR.format(format_endpoint(host, port))
        failure += f". The proxy was given the host's address. If it needs the name: {advice}"
    raise ImageError(f"The download from {host} failed: {failure}.")


def _open(url: str, routes: Routes) -> http.client.HTTPResponse:
    # pylint: disable-next=disallowed-name
    for _ in range(MAX_REDIRECTS):
        response = _get(url, routes)
        if response.status not in REDIRECTS:
            return response
        with response, suppress(ValueError):
            url = urljoin(url, response.getheader("Location", "").encode("latin-1").decode("utf-8", "replace"))
    raise ImageError("The URL redirects too often.")


def run(request: Mapping[str, Any], pipe: int) -> Iterator[dict[str, Any]]:
    """Yield the file's length if the server states it, copy the file, and yield again."""
    destinations = Destinations(*(tuple(request[name]) for name in ("hosts", "internal", "mirrors")))
    routes = Routes(destinations, Proxy(request["proxy_url"], tuple(request["no_proxy"])), request["proxy_filters"])
    response = _open(request["url"], routes)
    yield {"length": response.length}
    began, copied = time.monotonic(), 0
    try:
        # The pipe stays open until the process ends, so that an error is known before the reader sees the end.
        with os.fdopen(pipe, "wb", closefd=False) as output:
            while block := response.read1(BLOCK):
                copied += output.write(block)
                output.flush()
                if request["rate"]:
                    time.sleep(max(began + copied / request["rate"] - time.monotonic(), 0))
        if response.length:
            raise http.client.IncompleteRead(b"")
    except BrokenPipeError:
        # The reader has stopped, and reports why.
        pass
    except (OSError, http.client.HTTPException):
        raise ImageError(f"The download broke off after {copied} bytes. Try again.") from None
    yield {}
