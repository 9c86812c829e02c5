# SPDX-License-Identifier: Apache-2.0
"""FireEdge with the role's preloads, between a client and mocks of the API, guacd and ssh.

FireEdge is the double in server/, or the real one if FIREEDGE_TREE names a built src/fireedge.
"""

from __future__ import annotations

import base64
import http.client
import json
import os
import shutil
import socket
import subprocess
import threading
import xmlrpc.client
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lab.standin.tests.fireedge import PROGRAM, Reply
from tests.support.pace import TIMEOUT_S, wait_until
from tests.support.ports import free_port
from tests.unit.roles.fireedge.web import ROOT

PRELOADS = (
    *("api_calls", "upload_space", "upload_owners", "second_factor", "worker_pool", "consoles", "log_access"),
    *("user_commands", "domain_logins"),
)
BALANCER, CLIENT, HOST = "127.0.0.2", "192.0.2.7", "192.0.2.11"
# Makes a thread fail when it has the result "crash".
CRASH = """
const threads = require('worker_threads')
const { Worker } = threads
threads.Worker = function (...options) {
  const worker = new Worker(...options)
  const emit = worker.emit.bind(worker)
  let crashed
  worker.emit = (event, value) => {
    if (value?.reply?.includes('crash')) crashed = worker.terminate()
    return crashed && event === 'message' ? false : emit(event, value)
  }
  return worker
}
"""


@dataclass
class Call:
    session: str
    address: str | None
    typed: bool


def result(text: str, ok: bool = True) -> tuple[int, str]:
    return 200, xmlrpc.client.dumps(([ok, text, 0],), methodresponse=True)


def vm_record(
    number: int, state: int = 3, host: str = "node1", first_port: int = 5900, address: str = "192.0.2.9"
) -> tuple[int, str]:
    return result(
        f"<VM><ID>{number}</ID><STATE>{state}</STATE>"
        f"<TEMPLATE><GRAPHICS><PORT>{first_port + number}</PORT></GRAPHICS>"
        f"<NIC><NETWORK_ID>1</NETWORK_ID><RDP>YES</RDP><IP>{address}</IP></NIC></TEMPLATE>"
        f"<HISTORY_RECORDS><HISTORY><HOSTNAME>{host}</HOSTNAME></HISTORY></HISTORY_RECORDS></VM>"
    )


class Api(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Cloud

    def do_GET(self) -> None:
        if self.path == "/changes" and not (self.headers["User-Agent"] or self.headers["Authorization"]):
            self.server.polls += 1
            changes = self.server.changes
            self._send(503 if changes is None else 200, json.dumps(changes))
            return
        self._record(base64.b64decode(self.headers["Authorization"].split()[1]).decode())
        self._send(200, "{}")

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path == "/wrong-code" and not (self.headers["User-Agent"] or self.headers["Authorization"]):
            self.server.wrong_codes.append((body, self.headers["X-Forwarded-For"]))
            self._send(200, "")
            return
        values, method = xmlrpc.client.loads(body)
        call = self._record(str(values[0]))
        if call.session.startswith("serveradmin:") == call.typed or "@" in call.session:
            self._send(*result("refused", ok=False))
        elif method == "one.vm.info":
            self._send(*self.server.vm_info(int(str(values[1]))))
        elif method == "one.vn.info":
            network = self.server.networks.get(int(str(values[1])))
            self._send(*(result(f"<VNET>{network}</VNET>") if network else result("no right", ok=False)))
        elif method == "one.vmpool.infoset":
            own = [
                one for one in str(values[1]).split(",") if self.server.owners.get(one) == call.session.split(":")[1]
            ]
            records = "".join(f"<VM><ID>{one}</ID><STATE>3</STATE></VM>" for one in own)
            self._send(*result(f"<VM_POOL>{records}</VM_POOL>"))
        else:
            rest = f"<ID>2</ID><PASSWORD>{'p' * 64}</PASSWORD><TEMPLATE><A>b</A></TEMPLATE>"
            self._send(*result(f"<USER><NAME>{call.session.split(':')[-2]}</NAME>{rest}</USER>"))

    def _record(self, session: str) -> Call:
        call = Call(session, self.headers["X-Forwarded-For"], self.headers["X-Nebula-Typed"] == "1")
        self.server.calls.append(call)
        return call

    def _send(self, status: int, text: str) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


class Cloud(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Api)
        self.calls: list[Call] = []
        self.changes: dict[str, float] | None = {}
        self.polls = 0
        self.wrong_codes: list[tuple[str, str | None]] = []
        self.owners: dict[str, str] = {}
        self.vm_info: Callable[[int], tuple[int, str]] = vm_record
        self.networks = {1: "<UID>0</UID><GID>0</GID>"}
        self.port = free_port()
        self.guacd = socket.create_server(("127.0.0.1", 0))
        self.guacd.settimeout(TIMEOUT_S)

    def ask(self, path: str, cookie: str = "", body: str = "", client: str = CLIENT, peer: str = BALANCER) -> Reply:
        kind = "json" if body.startswith("{") else "x-www-form-urlencoded"
        headers = {"Cookie": cookie, "X-Forwarded-For": client, "Content-Type": f"application/{kind}"}
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, TIMEOUT_S, (peer, 0))) as connection:
            connection.request("POST" if body else "GET", f"/fireedge/api/{path}", body or None, headers)
            response = connection.getresponse()
            return Reply(response.status, dict(response.getheaders()), response.read().decode())

    def log_in(self, user: str) -> str:
        reply = self.ask("auth", body=json.dumps({"user": user, "token": "password"}))
        assert reply.status == 200, reply.text
        return reply.cookie


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def run_cloud(home: Path, ssh: bool = True) -> Iterator[Cloud]:
    cloud = Cloud()
    api, guacd = f"http://127.0.0.1:{cloud.server_port}", cloud.guacd.getsockname()[1]
    program = Path(__file__).with_name("server") / "index.js"
    if tree := os.environ.get("FIREEDGE_TREE"):
        program = Path(tree, "dist/index.js")
        shutil.copytree(f"{tree}/etc", home / "etc/fireedge")
        settings = {"host": "127.0.0.1", "port": cloud.port, "one_xmlrpc": api, "oneflow_server": api}
        (home / "etc/fireedge-server.conf").write_text(json.dumps({**settings, "guacd": {"port": guacd}}))
    (home / "var/.one").mkdir(parents=True)
    (home / "var/.one/fireedge_key").write_text("k" * 32)
    (home / "var/.one/sunstone_auth").write_text("serveradmin:secret")
    (home / "etc/nebula-ha").mkdir(parents=True)
    (home / "etc/nebula-ha/console-exclusions").write_text(f"# Hosts\n{HOST}\n")
    (home / "crash.js").write_text(CRASH)
    (home / "ssh").write_text('#!/bin/sh\necho "$@"; exec cat\n')
    (home / "ssh").chmod(0o755)
    preloads = [home / "crash.js", *(ROOT / f"roles/fireedge/files/{name}.js" for name in (*PRELOADS, "live_updates"))]
    environment = {
        "PATH": f"{home}:{os.environ['PATH']}",
        "NODE_PATH": f"{program.parent}:{PROGRAM.parents[1]}/node_modules",
        "NODE_OPTIONS": " ".join(f"--require={path}" for path in preloads),
        "ONE_LOCATION": str(home),
        "ONE_XMLRPC": api,
        "FIREEDGE_CHANGES": f"{api}/changes",
        "FIREEDGE_BALANCERS": f"127.0.0.9,{BALANCER}",
        "FIREEDGE_ALLOW_LIST": "enforce",
        "FIREEDGE_SSH": json.dumps(ssh),
        "PORT": str(cloud.port),
        "GUACD_PORT": str(guacd),
    }
    threading.Thread(target=cloud.serve_forever, daemon=True).start()
    with cloud, cloud.guacd, subprocess.Popen(["node", program], env=environment) as process:
        try:
            wait_until("FireEdge listens", lambda: is_listening(cloud.port))
            yield cloud
        finally:
            process.kill()
            cloud.shutdown()
