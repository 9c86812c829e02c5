"""Balancing Sunstone: a session sticks to its web host, uploads wait for that host, and consoles use the web port."""

from __future__ import annotations

import contextlib
import hashlib
import http.client
import http.server
import json
import threading
import time
from collections import Counter
from collections.abc import Iterator

import pytest

from tests.support.ports import free_port
from tests.unit.roles.balancer.conftest import ADDRESS, Balancer, running_balancer
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.websocket import echo, open_websocket


class Handler(http.server.BaseHTTPRequestHandler):
    """A fake Sunstone with only the behavior that a balancer sees, and a console that echoes its input."""

    protocol_version = "HTTP/1.1"
    server: WebHost

    def do_GET(self) -> None:
        if self.headers.get("Upgrade") == "websocket":
            echo(self, self.server.name)
        else:
            self._respond()

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        time.sleep(self.server.pause)
        if self.path == "/breaks":
            self.server.broken += 1
            self.close_connection = True
        else:
            self._respond()

    def _respond(self) -> None:
        text = f"{self.server.name} login_form".encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


class WebHost(http.server.ThreadingHTTPServer):
    """A fake service on one port of a web host."""

    daemon_threads = True

    def __init__(self, name: str, port: int) -> None:
        self.name, self.pause, self.broken = name, 0.0, 0
        super().__init__((f"127.0.7.{name[-1]}", port), Handler)
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore errors, because HAProxy closes its check connections with a reset."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Web:
    """Three web hosts behind a balancer."""

    def __init__(self, balancer: Balancer, hosts: list[WebHost]) -> None:
        self.balancer = balancer
        self.hosts = {host.name: host for host in hosts}

    def connect(self) -> http.client.HTTPSConnection:
        context = self.balancer.proxy.context()
        return http.client.HTTPSConnection(ADDRESS, self.balancer.ports["web"], timeout=10, context=context)

    def request(self, session: str, path: str = "/", body: bytes | None = None) -> tuple[int, str]:
        """Send a request in a session, and return the status and the responding host."""
        with contextlib.closing(self.connect()) as connection:
            headers = {"Cookie": f"lang=en; rack.session={session}"}
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode().partition(" ")[0]

    def wait_until_up(self, *names: str) -> None:
        wait_until(f"{names} serve the web", lambda: self.balancer.proxy.up("web") == list(names))


@pytest.fixture(scope="module")
def web(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Web]:
    port, console = free_port("127.0.7.1"), free_port("127.0.7.1")
    hosts, consoles = ([WebHost(name, number) for name in ("fe1", "fe2", "fe3")] for number in (port, console))
    ports = {"balancer_web_server_port": port, "balancer_console_server_port": console}
    with running_balancer(
        tmp_path_factory.mktemp("web"), **ports, balancer_timeout_s=1, balancer_long_timeout_s=30
    ) as balancer:
        found = Web(balancer, hosts)
        found.wait_until_up("fe1", "fe2", "fe3")
        yield found
    for host in (*found.hosts.values(), *consoles):
        host.close()


def test_sessions_are_sticky_and_spread_over_all_hosts(web: Web) -> None:
    sessions = [hashlib.sha256(bytes([number])).hexdigest() for number in range(60)]
    sticky_hosts = {session: web.request(session)[1] for session in sessions}
    shares = Counter(sticky_hosts.values())
    assert len(shares) == 3 and min(shares.values()) >= 10, shares
    for session in sessions[:9]:
        assert web.request(session, "/upload_chunk?resumableChunkNumber=7", b"piece") == (200, sticky_hosts[session])
        assert web.request(session, "/upload", b"name") == (200, sticky_hosts[session])
        assert use_console(web, session)[0] == sticky_hosts[session]


def test_possibly_executed_post_is_not_retried(web: Web) -> None:
    """The balancer must answer with an error, or the browser would resend the POST on a new connection."""
    with contextlib.closing(web.connect()) as connection:
        for path, status in (("/login", 200), ("/breaks", 502)):
            connection.request("POST", path, b"x", {"Cookie": "rack.session=a"})
            response = connection.getresponse()
            response.read()
            assert (path, response.status) == (path, status)
    assert sum(host.broken for host in web.hosts.values()) == 1


def use_console(web: Web, session: str, idle_s: float = 0.0) -> tuple[str, str]:
    """Open a console as the page does. Return the greeting host, and the echo after `idle_s` idle seconds."""
    with contextlib.closing(web.connect()) as connection:
        stream = open_websocket(connection, "/?port=443&encrypt=yes&token=abc", f"rack.session={session}")
        greeting = stream.recv(3).decode()
        time.sleep(idle_s)
        stream.sendall(b"x")
        return greeting, stream.recv(1).decode()


def test_idle_console_and_final_upload_request_are_exempt_from_the_request_timeout(web: Web) -> None:
    sticky_host = web.request("a")[1]
    host = web.hosts[sticky_host]
    host.pause = 1.5
    with contextlib.ExitStack() as stack:
        pool = stack.enter_context(contextlib.closing(web.connect()))
        pool.request("POST", "/upload", b"name", {"Cookie": "rack.session=a"})
        assert use_console(web, "a", idle_s=1.5) == (sticky_host, "x")
        assert pool.getresponse().status == 200
    assert web.request("a", "/elsewhere", b"x")[0] == 504
    host.pause = 0.0


def test_upload_chunks_wait_for_their_host_while_pages_fail_over(web: Web) -> None:
    sticky_host = web.request("a")[1]
    web.hosts[sticky_host].close()
    web.wait_until_up(*(name for name in web.hosts if name != sticky_host))
    assert web.request("a")[1] != sticky_host
    chunk = web.balancer.clients.submit(web.request, "a", "/upload_chunk", b"piece")
    time.sleep(0.5)
    assert not chunk.done()
    web.hosts[sticky_host] = WebHost(sticky_host, web.hosts[sticky_host].server_port)
    assert chunk.result() == (200, sticky_host)
    web.wait_until_up("fe1", "fe2", "fe3")


def test_upload_chunks_fail_over_if_their_host_stays_down(web: Web) -> None:
    sticky_host = web.request("a")[1]
    # Use maintenance mode: a server that is only marked down would pass its next check.
    web.balancer.proxy.execute(f"set server uploads/{sticky_host} state maint")
    status, other = web.request("a", "/upload_chunk", b"piece")
    assert (status, other != sticky_host) == (200, True)


def test_upload_gets_a_json_error_if_no_web_host_is_available(web: Web) -> None:
    for name in web.hosts:
        web.balancer.proxy.execute(f"set server uploads/{name} state maint")
    with contextlib.closing(web.connect()) as connection:
        connection.request("POST", "/upload", b"name")
        response = connection.getresponse()
        assert response.status == 503
        assert "upload the file again" in json.load(response)["error"]["message"]
