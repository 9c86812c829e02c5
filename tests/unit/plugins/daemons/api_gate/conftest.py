# SPDX-License-Identifier: Apache-2.0
"""A gate in front of a recording oned and OneFlow, which trust every server session."""

from __future__ import annotations

import base64
import http.client
import http.server
import threading
import xmlrpc.client
from contextlib import closing

import pytest

from tests.support.api_gate import Gate
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port

USERS = {
    "oneadmin": ("core", [0, 100]),
    "serveradmin": ("server_cipher", [0]),
    "billing": ("server_cipher", [0]),
    "forgotten": ("server_x509", [100]),
    "alice": ("core", [100, 101]),
    "zoé": ("core", [100]),
}
# The objects that the gate finds when it checks a write.
STORED_IDS = (1, 3, 7)


def describe_user(name, driver, groups, stored="-"):
    token = "<LOGIN_TOKEN><TOKEN>scoped</TOKEN><EGID>100</EGID></LOGIN_TOKEN>"
    ids = "".join(f"<ID>{group}</ID>" for group in groups)
    identity = f"<ID>{len(name)}</ID><GROUPS>{ids}</GROUPS><NAME>{name}</NAME><PASSWORD>{stored}</PASSWORD>"
    return f"<USER>{identity}<AUTH_DRIVER>{driver}</AUTH_DRIVER>{token}</USER>"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, text = self.answer_call(body) if self.path == "/RPC2" else self.answer_flow(body)
        if not self.server.disconnects:
            self.send_response(status)
            self.send_header("Content-Length", str(len(text.encode())))
            self.end_headers()
            self.wfile.write(text.encode())

    do_DELETE = do_GET = do_PUT = do_POST  # noqa: N815  # the base class's names

    def answer_flow(self, body):
        session = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()
        self.server.received.append((f"{self.command} {self.path}", session, body))
        self.server.on_flow()
        return (401, "Invalid credentials") if "wrong" in session else (200, "{}")

    def answer_call(self, body):
        (session, *arguments), method = xmlrpc.client.loads(body)
        users = self.server.users
        name = session.split(":")[session.startswith(("serveradmin:", "billing:"))]
        if "wrong" in session:
            result = [False, "not authenticated", 256]
        elif (method, *arguments[:1]) in self.server.documents:
            result = self.server.documents[method, *arguments[:1]](name)
        elif method == "one.userpool.info":
            result = [True, f"<USER_POOL>{''.join(describe_user(key, *users[key]) for key in users)}</USER_POOL>", 0]
        elif method == "one.user.info":
            result = [True, describe_user(name, *users.get(name, ("ldap", [100]))), 0]
        elif method == "one.vmpool.info":
            result = [True, "<VM_POOL><VM><ID>7</ID></VM><VM><ID>8</ID></VM></VM_POOL>", 0]
        elif method == "one.user.update" and "TOKEN_PASSWORD" in arguments[1]:
            self.server.token_passwords.append((session, *arguments))
            result = [True, arguments[0], 0]
        elif method == "one.group.info":
            result = [True, "<GROUP/>", 0]
        elif method == "one.system.sqlquery" and "FROM history" in arguments[0]:
            rows = "".join(f"<ROW><N>{row[0]}</N></ROW>" for row in self.server.query_history(arguments[0]))
            result = [True, f"<SQL_COMMAND><RESULT>{rows}</RESULT></SQL_COMMAND>", 0]
        elif method == "one.system.sqlquery" and "COUNT" in arguments[0]:
            result = [True, "<SQL_COMMAND><RESULT><ROW><N>0</N></ROW></RESULT></SQL_COMMAND>", 0]
        elif method == "one.system.sqlquery" and "INSTR" in arguments[0]:
            rows = "".join(f"<ROW><N>{vm}</N></ROW>" for vm in self.server.with_snapshots if "SNAP" in arguments[0])
            result = [True, f"<SQL_COMMAND><RESULT>{rows}</RESULT></SQL_COMMAND>", 0]
        elif method in ("one.vm.info", "one.backupjob.info", "one.template.info") and arguments[0] in STORED_IDS:
            result = [True, "<OBJECT><ID>7</ID></OBJECT>", 0]
        elif method == "one.vn.info" and arguments[0] in STORED_IDS:
            result = [True, "<VNET><ID>7</ID><TEMPLATE><VLAN_ID>7</VLAN_ID></TEMPLATE></VNET>", 0]
        else:
            self.server.received.append((method, session, *arguments))
            assert self.server.released.wait(TIMEOUT_S)
            result = self.server.result
        return 200, xmlrpc.client.dumps((result,), methodresponse=True)

    def log_message(self, *arguments):
        pass


class Backend(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def reset(self):
        self.received, self.users, self.result, self.disconnects = [], dict(USERS), [True, 12, 0], False
        self.on_flow, self.with_snapshots, self.query_history = lambda: None, [], lambda _sql: []
        # By method and first argument, functions from the user's name to the result.
        self.documents = {}
        self.token_passwords = []
        self.released = threading.Event()
        self.released.set()


class GateClient(Gate):
    def send(self, body, path="/RPC2", method="POST", service=False, source="127.0.0.1", client="", headers=()):
        port = self.services if service else self.public
        with closing(http.client.HTTPConnection(self.address, port, TIMEOUT_S, (source, 0))) as connection:
            connection.request(method, path, body, dict(headers) | ({"X-Forwarded-For": client} if client else {}))
            response = connection.getresponse()
            return response.status, response.read()

    def call(self, method, *arguments, **options):
        status, body = self.send(xmlrpc.client.dumps(arguments, method).encode(), **options)
        return xmlrpc.client.loads(body)[0][0] if status == 200 else status

    def flow(self, method, path, session, body=b"", **options):
        headers = {"Authorization": f"basic  {base64.b64encode(session.encode()).decode()}"}
        return self.send(body, path, method, headers=headers, **options)


@pytest.fixture(scope="module")
def server():
    with Backend(("127.0.0.1", free_port()), Handler) as backend:
        backend.reset()
        threading.Thread(target=backend.serve_forever, args=(0.02,), daemon=True).start()
        yield backend
        backend.shutdown()


@pytest.fixture
def oned(server):
    server.reset()
    return server


@pytest.fixture(scope="module")
def gate(server, tmp_path_factory):
    url = f"http://127.0.0.1:{server.server_port}"
    declared = {"billing": ["192.0.2.201/30"]}
    with closing(GateClient(tmp_path_factory.mktemp("gate"), url, url, server_accounts=declared)) as running:
        yield running
