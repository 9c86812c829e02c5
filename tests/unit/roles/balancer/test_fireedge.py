"""Balancing FireEdge: a browser sticks to one web host, fails over when it dies, and no change is sent twice."""

from __future__ import annotations

import contextlib
import http.client
import http.cookies
import http.server
import json
import select
import socket
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.pace import quickest
from tests.support.ports import free_port
from tests.unit.roles.balancer.conftest import ADDRESS, Balancer, running_balancer
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.websocket import echo, open_websocket

NAMES = ("fe1", "fe2", "fe3")
COOKIE = "nebula-web"
PAGE = "/fireedge/sunstone"
UPLOAD = "/fireedge/api/image/upload"
CHANGE = "/fireedge/api/vm/allocate"
CONSOLES = ("/fireedge/guacamole", "/fireedge/external-guacamole", "/fireedge/websockets/hooks/")


class Handler(http.server.BaseHTTPRequestHandler):
    """A fake FireEdge, with only the behavior that a balancer sees."""

    protocol_version = "HTTP/1.1"
    server: WebHost

    def do_GET(self) -> None:
        if self.headers.get("Upgrade") == "websocket":
            echo(self, self.server.name)
        elif self.path == "/":
            self._respond(302, "Found", Location=PAGE)
        elif self.path == PAGE:
            self._respond(200, "<title>Sunstone by OpenNebula and more</title>")
        else:
            self.server.requests.append(self.path)
            self._finish()

    def do_POST(self) -> None:
        self.server.requests.append(self.path)
        left = int(self.headers["Content-Length"])
        while left and (chunk := self.rfile.read1(left)):
            left -= len(chunk)
            self.server.bytes += len(chunk)
        self._finish()

    def _finish(self) -> None:
        time.sleep(self.server.pause)
        if self.server.drops_connections:
            self.close_connection = True
        else:
            self._respond(200, self.headers.get("Cookie") or "")

    def _respond(self, status: int, text: str, **headers: str) -> None:
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": str(len(text))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())


class WebHost(http.server.ThreadingHTTPServer):
    """A fake web host that closes all of its connections when it dies."""

    daemon_threads = True

    def __init__(self, name: str, port: int) -> None:
        self.name, self.pause, self.drops_connections = name, 0.0, False
        self.requests: list[str] = []
        self.bytes = 0
        self._open: set[socket.socket] = set()
        super().__init__((f"127.0.7.{name[-1]}", port), Handler)
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()

    def process_request(self, request: Any, client_address: Any) -> None:
        self._open.add(request)
        super().process_request(request, client_address)

    def shutdown_request(self, request: Any) -> None:
        self._open.discard(request)
        super().shutdown_request(request)

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore errors, because HAProxy closes its check connections with a reset."""

    def die(self) -> None:
        self.shutdown()
        self.server_close()
        for connection in list(self._open):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


class Web:
    """Three web hosts behind a balancer."""

    def __init__(self, balancer: Balancer, hosts: list[WebHost]) -> None:
        self.balancer = balancer
        self.hosts = {host.name: host for host in hosts}

    def reset(self) -> None:
        """Reset all web hosts to normal behavior, and wait until they are up."""
        for name, host in self.hosts.items():
            host.pause, host.drops_connections, host.bytes = 0.0, False, 0
            host.requests.clear()
            self.balancer.proxy.execute(f"set server web/{name} state ready")
        for backend in ("web", "uploads", "consoles"):
            wait_until(f"all serve {backend}", lambda: self.balancer.proxy.up(backend) == list(NAMES))  # noqa: B023

    def count_requests(self, path: str) -> int:
        """Count the requests for a path on all web hosts."""
        return sum(host.requests.count(path) for host in self.hosts.values())


class Browser:
    """A client that keeps cookies and sends all requests on one connection."""

    def __init__(self, web: Web) -> None:
        balancer = web.balancer
        self.connection = http.client.HTTPSConnection(
            ADDRESS, balancer.ports["web"], timeout=10, context=balancer.proxy.context()
        )
        self.cookies: http.cookies.SimpleCookie = http.cookies.SimpleCookie()
        self.get("/")

    def cookie(self) -> str:
        return "; ".join(f"{item.key}={item.value}" for item in self.cookies.values())

    def get(self, path: str = PAGE) -> tuple[int, str]:
        return self.request("GET", path)[:2]

    def request(self, method: str, path: str, body: Any = None, **headers: str) -> tuple[int, str, str]:
        """Send a request, and return the status, the responding host and the body."""
        stream = self.connection.sock
        if stream is not None and select.select([stream], [], [], 0)[0]:
            # The balancer closed the connection: in these tests, the idle timeout equals the request timeout.
            self.connection.close()
        self.connection.request(method, path, body, {"Cookie": self.cookie(), **headers})
        response = self.connection.getresponse()
        for value in response.headers.get_all("Set-Cookie") or ():
            self.cookies.load(value)
        return response.status, response.headers["X-Served-By"], response.read().decode()

    @property
    def sticky_host(self) -> str:
        """The web host that the browser's cookie selects."""
        return self.cookies[COOKIE].value


@pytest.fixture(scope="module")
def shared_web(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Web]:
    port = free_port("127.0.7.1")
    # Start the web hosts first: the balancer marks a server down if it refuses the first check.
    hosts = [WebHost(name, port) for name in NAMES]
    with running_balancer(
        tmp_path_factory.mktemp("web"),
        __balancer_web="fireedge",
        balancer_web_server_port=port,
        balancer_timeout_s=1,
        balancer_long_timeout_s=30,
    ) as balancer:
        found = Web(balancer, hosts)
        yield found
    for host in found.hosts.values():
        host.die()


@pytest.fixture
def web(shared_web: Web) -> Web:
    shared_web.reset()
    return shared_web


def test_browsers_are_sticky_and_spread_over_all_hosts(web: Web) -> None:
    sticky_hosts = set()
    for _ in range(9):
        browser = Browser(web)
        sticky_host = browser.sticky_host
        sticky_hosts.add(sticky_host)
        assert browser.get() == (200, sticky_host)
        for path in (CHANGE, UPLOAD):
            # The balancer does not forward its sticky-session cookie to the web host.
            assert browser.request("POST", path, b"x") == (200, sticky_host, "")
        with contextlib.closing(browser.connection):
            assert open_websocket(browser.connection, CONSOLES[0], browser.cookie()).recv(3).decode() == sticky_host
    assert sticky_hosts == set(NAMES)


def test_redirect_from_the_root_url_passes_the_balancer_and_gets_a_secure_sticky_cookie(web: Web) -> None:
    with contextlib.closing(Browser(web).connection) as connection:
        connection.request("GET", "/")
        response = connection.getresponse()
        assert (response.status, response.headers["Location"]) == (302, PAGE)
        name, *attributes = response.headers["Set-Cookie"].split("; ")
        assert name.startswith(f"{COOKIE}=fe")
        assert {item.lower() for item in attributes} == {"path=/", "httponly", "secure", "samesite=lax"}


@pytest.mark.parametrize(("method", "path"), [("GET", PAGE), ("POST", CHANGE), ("POST", UPLOAD)])
def test_browser_fails_over_immediately_when_its_host_dies(web: Web, method: str, path: str) -> None:
    browser = Browser(web)

    def measure_failover() -> float:
        """Kill the browser's host, and return the seconds until another responds. The browser must stay there."""
        sticky_host = browser.sticky_host
        web.hosts[sticky_host].die()
        began = time.monotonic()
        status, other, _text = browser.request(method, path, b"x" if method == "POST" else None)
        took = time.monotonic() - began
        assert (status, other != sticky_host) == (200, True)
        web.hosts[sticky_host] = WebHost(sticky_host, web.hosts[sticky_host].server_port)
        web.reset()
        assert browser.get() == (200, other)
        return took

    # A retry on the same host would take a second, because HAProxy pauses before it.
    assert quickest(measure_failover, 0.5) < 0.5


def test_aborted_get_is_retried_on_another_host(web: Web) -> None:
    browser = Browser(web)
    web.hosts[browser.sticky_host].drops_connections = True
    assert browser.get("/fireedge/api/vmpool/info")[0] == 200
    assert web.count_requests("/fireedge/api/vmpool/info") == 2


@pytest.mark.parametrize("path", [CHANGE, UPLOAD])
def test_possibly_executed_post_is_not_retried(web: Web, path: str) -> None:
    """The balancer must answer with an error, or the browser would resend the POST on a new connection."""
    browser = Browser(web)
    for host in web.hosts.values():
        host.drops_connections = True
    status, _server, text = browser.request("POST", path, b"x")
    assert (status, "before you retry" in json.loads(text)["message"]) == (503, True)
    assert web.count_requests(path) == 1


def test_upload_is_streamed_and_has_a_long_timeout(web: Web) -> None:
    browser = Browser(web)
    host = web.hosts[browser.sticky_host]
    host.pause = 1.5
    chunk = bytes(1_000_000)

    def chunks() -> Iterator[bytes]:
        yield chunk
        wait_until("the web host has the first chunk", lambda: host.bytes == len(chunk))
        yield chunk

    size = {"Content-Length": str(2 * len(chunk))}
    assert browser.request("POST", UPLOAD, chunks(), **size)[:2] == (200, host.name)
    assert (host.bytes, web.count_requests(UPLOAD)) == (2 * len(chunk), 1)
    status, _server, text = browser.request("POST", CHANGE, b"x")
    assert (status, "timed out" in text) == (503, True)


def test_idle_consoles_survive_request_timeout_and_reload(web: Web) -> None:
    streams = []
    for path in CONSOLES:
        browser = Browser(web)
        streams.append(open_websocket(browser.connection, path, browser.cookie()))
        assert streams[-1].recv(3).decode() == browser.sticky_host
    web.balancer.proxy.reload()
    time.sleep(1.5)
    for stream in streams:
        stream.sendall(b"x")
        assert stream.recv(1) == b"x"
        stream.close()


def test_browser_is_routed_away_from_a_drained_web_host(web: Web) -> None:
    browser = Browser(web)
    sticky_host = browser.sticky_host
    web.balancer.proxy.execute(f"set server web/{sticky_host} state drain")
    status, other = browser.get()
    assert (status, other != sticky_host) == (200, True)
    assert browser.request("POST", CHANGE, b"x") == (200, other, "")
