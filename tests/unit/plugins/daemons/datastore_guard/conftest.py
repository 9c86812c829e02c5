# SPDX-License-Identifier: Apache-2.0
"""A guard with the real sandbox programs, which a forking server starts in systemd's place and does not confine."""

import base64
import http.server
import json
import os
import subprocess
import sys
import threading
from pathlib import Path
from xml.sax.saxutils import escape

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.diff_stream import decode

from tests.support.drift.play import ROOT
from tests.support.small_disk import small_disk

ACTIVATOR = """
import os, select, socket, socketserver, sys
from plugins.daemons.image_sandbox import convert, download, service
download.RETRY_S = 0
if sys.argv[2] == "trusted":
    service.find_gap = lambda name: ""

class Server(socketserver.ForkingMixIn, socketserver.UnixStreamServer):
    socket_type = socket.SOCK_SEQPACKET
    def finish_request(self, client, _address):
        os.dup2(client.fileno(), 0)
        os._exit(service.main([os.path.basename(self.server_address).removeprefix("admin-")]))

names = ("download", "convert", "admin-download", "admin-convert")
servers = [Server(f"{sys.argv[1]}/{name}", None) for name in names]
print(flush=True)
while True:
    for server in select.select(servers, [], [])[0]:
        server.handle_request()
"""
GUARD = """
import sys
from plugins.daemons.datastore_guard import imports, relay, staging
from plugins.module_utils._system import sandbox
top, sandbox.DIRECTORY, imports.GATE_PORT = sys.argv[1], sys.argv[2], int(sys.argv[3])
staging.DEFAULT_DIRECTORY, staging.REMOTES, relay.DATASTORES = f"{top}/disk", top, f"{top}/none"
sandbox.SETTINGS = f"{top}/settings.json"
relay.main([], f"{top}/driver")
"""
PROGRAMS = {
    "driver": r"""
        while read -r action id payload; do
            echo "$payload" | base64 -d >"$TOP/request"
            path=$(sed 's|.*<PATH>\(.*\)</PATH>.*|\1|' "$TOP/request")
            [ -f "$path" ] && cp "$path" "$TOP/stored"
            echo "$action SUCCESS $id driver"
        done""",
    "ssh": 'while [ "$1" != -- ]; do shift; done; exec sh -c "$3"',
    "rbd": 'case $1 in create) truncate -s "$(echo "$2" | tr -cd 0-9)" "$TOP/stored";; import-diff) cat >"$TOP/diff";; '
    "*) exit 2; esac",
}


class Handler(http.server.BaseHTTPRequestHandler):
    """A web server, a proxy and an API gate."""

    def do_GET(self):
        self.server.requests.append((self.path, self.headers))
        page = self.server.pages.get(f"/{self.path.rpartition('/')[2].partition('?')[0]}", (404, {}, b""))
        status, headers, body = page if isinstance(page, tuple) else (200, {"Content-Length": len(page)}, page)
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_CONNECT = do_GET  # noqa: N815  # the base class's names

    def log_message(self, *arguments):
        pass


class Web(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.pages, self.requests = {}, []
        self.endpoint = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.endpoint}"

    def handle_error(self, *arguments):
        """A client that measures an image hangs up early."""


@pytest.fixture(scope="session")
def servers():
    started = [Web() for _ in range(3)]
    for server in started:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    yield dict(zip(("gate", "mirror", "internal"), started, strict=True))
    for server in started:
        server.shutdown()
        server.server_close()


def start_sandboxes(directory, mode):
    command = [sys.executable, "-c", ACTIVATOR, directory, mode]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        yield directory
        process.kill()


@pytest.fixture(scope="session")
def sandboxes(tmp_path_factory):
    yield from start_sandboxes(tmp_path_factory.mktemp("s"), "trusted")


@pytest.fixture
def unconfined(tmp_path_factory):
    yield from start_sandboxes(tmp_path_factory.mktemp("s"), "checked")


def to_xml(values):
    return "".join(
        f"<{name}>{to_xml(value) if isinstance(value, dict) else escape(str(value))}</{name}>"
        for name, value in values.items()
    )


class Importer:
    def __init__(self, process, top, servers):
        self.process, self.top, self.disk = process, top, top / "disk"
        self.gate, self.mirror, self.internal = servers.values()

    def configure(self, **settings):
        usual = {"gates": ["127.0.0.1"], "hosts": [], "internal": [], "mirrors": [self.mirror.endpoint]}
        usual |= {"proxy_url": "", "no_proxy": [], "proxy_filters": False}
        (self.top / "settings.json").write_text(json.dumps(usual | settings))

    def offer(self, content, way="url"):
        if way == "url":
            self.mirror.pages["/image"] = content
            return f"{self.mirror.url}/image"
        (self.top / "offered/image").write_bytes(content)
        return self.top / "offered/image"

    def ask(self, action, path, image=(), store=(), driver="fs", kind=0, base=None, **more):
        """Return whether a request succeeds, and the response's text."""
        settings = {"RESTRICTED_DIRS": "/", "SAFE_DIRS": self.top / "offered", "POOL_NAME": "pool", **dict(store)}
        text = to_xml(
            {
                "IMAGE": {"UID": 5, "GID": 1, "PATH": path, "SIZE": 1, **dict(image)},
                "DATASTORE": {"DS_MAD": driver, "TYPE": kind, "BASE_PATH": base or self.disk, "TEMPLATE": settings},
                **more,
            }
        )
        self.process.stdin.write(f"{action} 7 {base64.b64encode(f'<R>{text}</R>'.encode()).decode()}\n")
        _action, status, _id, text = self.process.stdout.readline().strip().split(None, 3)
        return status == "SUCCESS", text

    def create(self, path, **options):
        """Measure and copy an image as oned does. Return its size in MiB, its format and its file."""
        succeeded, size = self.ask("STAT", path, **options)
        assert succeeded, size
        succeeded, text = self.ask("CP", path, **{**options, "image": {"SIZE": size, **options.get("image", {})}})
        assert succeeded, text
        source, _, image_format = text.partition(" ")
        if source == "pool/one-7":
            with (self.top / "diff").open("rb") as stream, (self.top / "stored").open("r+b") as image:
                for start, data in decode(stream):
                    os.pwrite(image.fileno(), data, start)
        return int(size), image_format, Path(source) if source.startswith("/") else self.top / "stored"

    def refuse(self, path, actions=("STAT", "CP"), **options):
        """Return the last message with which the actions fail. They must leave nothing."""
        for action in actions:
            succeeded, text = self.ask(action, path, **options)
            assert not succeeded, action
        assert self.list_files() == []
        assert not (self.top / "request").exists()
        return text

    def list_files(self):
        return [path for path in self.disk.rglob("*") if path.is_file()]


@pytest.fixture(scope="module")
def running_importer(tmp_path_factory, sandboxes, servers):
    top = tmp_path_factory.mktemp("guard")
    (top / "offered").mkdir()
    for name, script in PROGRAMS.items():
        (top / name).write_text(f"#!/bin/sh\n{script}\n")
        (top / name).chmod(0o755)
    (top / "sockets").symlink_to(sandboxes)
    env = {**os.environ, "PATH": f"{top}:{os.environ['PATH']}", "TOP": str(top)}
    command = [sys.executable, "-c", GUARD, top, top / "sockets", str(servers["gate"].server_port)]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
    with small_disk(top / "disk", 60), subprocess.Popen(command, cwd=ROOT, env=env, **pipes) as process:
        yield Importer(process, top, servers)
        process.kill()


@pytest.fixture
def importer(running_importer, sandboxes):
    """A guard whose API gate holds a tenant's call, and which has one listed mirror."""
    guard = running_importer
    for server in (guard.gate, guard.mirror, guard.internal):
        server.pages, server.requests = {}, []
    guard.gate.pages["/importing"] = b"true"
    guard.configure()
    for path in (*guard.list_files(), guard.top / "request", guard.top / "stored", guard.top / "sockets"):
        path.unlink(missing_ok=True)
    (guard.top / "sockets").symlink_to(sandboxes)
    return guard
