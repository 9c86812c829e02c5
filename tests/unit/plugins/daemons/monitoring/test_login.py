# SPDX-License-Identifier: Apache-2.0
"""The status page's login, in front of a mock of the API gate."""

import base64
import contextlib
import threading
import time
import xmlrpc.client
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.files import write_json
from ansible_collections.nebula.ha.plugins.daemons.monitoring import exporter, login

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.unit.plugins.daemons.monitoring.timeline import configure

LOOPBACK, CLIENT, OTHER = "127.0.0.1", "192.0.2.7", "192.0.2.8"
ONEADMIN, ADMIN, TENANT = "oneadmin:right", "anna:right", "tom:right"
GROUP_NAMES = {"0": "oneadmin", "1": "users", "100": "nebula-ha-viewers", "101": "viewers"}


class Gate(BaseHTTPRequestHandler):
    def do_POST(self):
        session = xmlrpc.client.loads(self.rfile.read(int(self.headers["Content-Length"])))[0][0]
        self.server.calls.append((session, self.headers["X-Forwarded-For"]))
        if session.endswith(":slowed"):
            self.server.holding.set()
            self.server.release.wait()
        group = self.server.groups.get(session)
        groups = f"<GNAME>{GROUP_NAMES.get(group)}</GNAME><GROUPS><ID>{group}</ID></GROUPS>"
        user = f"<USER>{groups}<ENABLED>1</ENABLED></USER>"
        reply = [True, user] if group else [False, "no", self.server.errno]
        body = xmlrpc.client.dumps((reply,), methodresponse=True).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@contextlib.contextmanager
def serving(server):
    with server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(autouse=True)
def gate(monkeypatch):
    with serving(ThreadingHTTPServer((LOOPBACK, 0), Gate)) as server:
        server.calls, server.groups, server.errno = [], {ADMIN: "0", TENANT: "1"}, 0x100
        server.holding, server.release = threading.Event(), threading.Event()
        monkeypatch.setattr(login, "GATE_PORT", server.server_port)
        yield server


@pytest.fixture
def opens(tmp_path, monkeypatch):
    """Provide opens(session, address), which asks for the page as a load balancer does."""
    monkeypatch.setattr(login, "ITERATIONS", 1000)
    hosts = {name: {"address": LOOPBACK, "groups": ["frontends", "balancers"]} for name in ("fe1", "fe2")}
    config = configure(tmp_path, hosts=hosts, port=0)
    write_json(config.login, {"user": "oneadmin", "salt": "s", "digest": login.digest_session(ONEADMIN, "s")})

    def request(session, address=CLIENT):
        headers = {"Authorization": f"Basic {base64.b64encode(session.encode()).decode()}", "X-Forwarded-For": address}
        with contextlib.closing(HTTPConnection(LOOPBACK, server.server_port, timeout=TIMEOUT_S)) as connection:
            connection.request("GET", "/status/", headers=headers)
            return {200: True, 401: False}[connection.getresponse().status]

    with serving(exporter.Exporter(config)) as server:
        server.evaluator.page = "page"
        yield request


@pytest.mark.parametrize(("errno", "asked"), [(0x100, 1), (0x200, 1), (0x2000, 2)])
def test_gate_gets_the_clients_address_and_its_refusal_is_final(errno, asked, opens, gate):
    gate.errno = errno
    assert list(map(opens, (ADMIN, ADMIN, TENANT, "oneadmin:wrong", ONEADMIN))) == [True, True, False, False, True]
    assert gate.calls == [(ADMIN, CLIENT), (TENANT, CLIENT), *[("oneadmin:wrong", CLIENT)] * asked]


def test_viewer_opens_the_page(opens, gate):
    gate.groups |= {"carol:right": "100", "dave:right": "101"}
    assert (opens("carol:right"), opens("dave:right")) == (True, False)


def test_without_a_gate_guessing_stops_only_that_address_for_a_while(opens, monkeypatch):
    monkeypatch.setattr(login, "GATE_PORT", free_port())
    assert opens(ONEADMIN)
    assert not any(opens(f"oneadmin:{number}") for number in range(login.LOCAL_GUESSES))
    assert (opens(ONEADMIN, OTHER), opens(ONEADMIN)) == (True, False)
    monkeypatch.setattr(login, "time", SimpleNamespace(monotonic=lambda: time.monotonic() + login.GUESS_S))
    assert opens(ONEADMIN)


def test_after_the_local_guesses_the_gate_decides(opens, gate):
    assert not any(opens(f"oneadmin:{number}") for number in range(10))
    assert (opens(ONEADMIN), len(gate.calls)) == (False, 11)
    gate.groups[ONEADMIN] = "0"
    assert opens(ONEADMIN)


def test_outdated_password_and_other_users_do_not_use_up_oneadmins_guesses(opens):
    assert not any(opens("oneadmin:old") or opens(f"tom:{number}") for number in range(10))
    assert opens(ONEADMIN)


def test_slowed_guess_delays_no_other_login(opens, gate):
    with ThreadPoolExecutor() as pool:
        guess = pool.submit(opens, "oneadmin:slowed")
        try:
            assert gate.holding.wait(TIMEOUT_S)
            assert (opens(ADMIN), opens(ONEADMIN, OTHER), guess.done()) == (True, True, False)
        finally:
            gate.release.set()


def test_only_a_load_balancer_names_the_client(tmp_path):
    config = configure(tmp_path)
    balancer = config.hosts["lb1"]["address"]
    assert [login.find_client(config, peer, CLIENT) for peer in (balancer, OTHER)] == [CLIENT, OTHER]
    assert login.find_client(config, balancer, f"{CLIENT}\r\n x") == balancer
