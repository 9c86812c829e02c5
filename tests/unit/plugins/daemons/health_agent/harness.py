# SPDX-License-Identifier: Apache-2.0
"""A zone of health agents on the loopback interface, each in its own process beside a fake oned."""

from __future__ import annotations

import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import xmlrpc.client
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pymysql

from lab.standin.tests.zone import Database
from tests.support.ports import free_port
from tests.support.programs import installed
from tests.unit.plugins.daemons.health_agent.response_times import MIN_SAMPLES

ROOT = Path(__file__).resolve().parents[5]
AGENT = installed("health_agent", "cli").parent
SESSION = "oneadmin:secret"
STATES = {"solo": 0, "candidate": 1, "follower": 2, "leader": 3}
# The agent must respond within this time, even if oned, MariaDB or a peer hangs.
MAX_RESPONSE_S = 0.05
# Timeout for conditions that must hold eventually, generous for busy hosts. Tighter limits are measured separately.
WAIT_TIMEOUT_S = 60.0


class FakeOned:
    """A fake oned that reports a configurable Raft state and counts concurrent requests."""

    def __init__(self, name: str, server_id: int, port: int) -> None:
        self.name, self.server_id, self.port = name, server_id, port
        self.endpoint = f"http://127.0.0.1:{port}/RPC2"
        self.state, self.term, self.index = "follower", 5, 100
        # The term of the newest log record. None means the current term.
        self.log_term: int | None = None
        # The number of records that have not reached a quorum yet.
        self.uncommitted = 0
        self.zone: list[FakeOned] = []
        self.hung = threading.Event()
        # Whether a purge or a slow commit holds the log's mutex, for which only the Raft status waits.
        self.log_busy = False
        # Seconds that each call takes.
        self.delay = 0.0
        self.password = SESSION
        self.heartbeats = 0
        self.calls: list[tuple[float, str]] = []
        # Connections whose caller is still waiting for a response.
        self.waiting: list[socket.socket] = []
        self.max_in_flight = 0
        self._lock = threading.Lock()
        self._server: ThreadingHTTPServer | None = None
        self.start()

    def start(self) -> None:
        oned = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                oned.serve(self)

            def log_message(self, *_arguments: object) -> None:
                pass

        ThreadingHTTPServer.allow_reuse_address = True
        self._server = ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
        self._server.daemon_threads = True
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        if self._server is not None:
            self._server.shutdown()
            self._server.server_close()
            self._server = None

    def serve(self, request: BaseHTTPRequestHandler) -> None:
        body = request.rfile.read(int(request.headers["Content-Length"]))
        arguments, method = xmlrpc.client.loads(body)
        with self._lock:
            self.calls.append((time.monotonic(), str(method)))
            # Also check whether this request's connection is closed: an abandoned call may be served after the next
            # one.
            self.waiting = [one for one in [*self.waiting, request.connection] if not _closed(one)]
            self.max_in_flight = max(self.max_in_flight, len(self.waiting))

        due = time.monotonic() + self.delay

        def is_blocked() -> bool:
            return time.monotonic() < due or self.hung.is_set() or (self.log_busy and method == "one.zone.raftstatus")

        try:
            while is_blocked() and not _closed(request.connection):
                time.sleep(0.01)
            if is_blocked():
                return
        finally:
            with self._lock:
                self.waiting = [one for one in self.waiting if one is not request.connection]
        if str(method).startswith("one."):
            text = xmlrpc.client.dumps((self.respond(str(method), arguments),), methodresponse=True).encode()
        else:
            fault = xmlrpc.client.Fault(-506, f"Method '{method}' not defined")
            text = xmlrpc.client.dumps(fault, methodresponse=True).encode()
        request.send_response(200)
        request.send_header("Content-Type", "text/xml")
        request.send_header("Content-Length", str(len(text)))
        request.end_headers()
        request.wfile.write(text)

    def respond(self, method: str, arguments: tuple[Any, ...]) -> list[Any]:
        if arguments[0] != self.password:
            return [False, "User couldn't be authenticated", 256]
        if method == "one.zone.replicate":
            self.heartbeats += 1
            if arguments[3] > self.term:
                self.state, self.term = "follower", arguments[3]
        if method == "one.zone.raftstatus":
            fields = {
                "SERVER_ID": self.server_id if self.state != "solo" else -1,
                "STATE": STATES[self.state],
                "TERM": self.term,
                "VOTEDFOR": -1,
                "COMMIT": self.index - self.uncommitted,
                "LOG_INDEX": self.index,
                "LOG_TERM": self.term if self.log_term is None else self.log_term,
                "FEDLOG_INDEX": -1,
            }
            return [True, "<RAFT>" + "".join(f"<{k}>{v}</{k}>" for k, v in fields.items()) + "</RAFT>", 0]
        if method == "one.zone.info":
            servers = "".join(
                f"<SERVER><ID>{item.server_id}</ID><NAME>{item.name}</NAME><ENDPOINT>{item.endpoint}</ENDPOINT></SERVER>"
                for item in self.zone
            )
            zone = "<ZONE><ID>0</ID><NAME>OpenNebula</NAME><STATE>0</STATE><TEMPLATE><ENDPOINT>-</ENDPOINT></TEMPLATE>"
            return [True, f"{zone}<SERVER_POOL>{servers}</SERVER_POOL></ZONE>", 0]
        return [True, 0 if method == "one.zone.resetserver" else "6.10.5", 0]


def _closed(connection: socket.socket) -> bool:
    try:
        return connection.recv(1, socket.MSG_PEEK | socket.MSG_DONTWAIT) == b""
    except BlockingIOError:
        return False
    except OSError:
        return True


class Relay:
    """A TCP relay that simulates a network link: while disconnected, it drops all data without an error."""

    def __init__(self, target: int) -> None:
        self.port = free_port()
        self._target = target
        self._disconnected = threading.Event()
        self._listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self._accept, daemon=True).start()

    def disconnect(self) -> None:
        self._disconnected.set()

    def reconnect(self) -> None:
        self._disconnected.clear()

    def _accept(self) -> None:
        while True:
            near, _address = self._listener.accept()
            try:
                far = socket.create_connection(("127.0.0.1", self._target), 5)
            except OSError:
                near.close()
                continue
            for source, sink in ((near, far), (far, near)):
                threading.Thread(target=self._forward, args=(source, sink), daemon=True).start()

    def _forward(self, source: socket.socket, sink: socket.socket) -> None:
        try:
            while data := source.recv(65536):
                if not self._disconnected.is_set():
                    sink.sendall(data)
            # A disconnected link does not deliver the end of the stream either.
            if not self._disconnected.is_set():
                sink.shutdown(socket.SHUT_WR)
        except OSError:
            source.close()
            sink.close()


@dataclass
class Reply:
    status: int
    seconds: float
    value: dict[str, Any]


@dataclass
class Agent:
    """A health agent process with its fake oned and its relays to the other agents."""

    name: str
    root: Path
    oned: FakeOned
    database: Database
    port: int
    config: dict[str, Any]
    relays: list[Relay] = field(default_factory=list)
    process: subprocess.Popen[bytes] | None = None
    leads: Path = Path()

    def set_start_id(self, start: str) -> None:
        """Simulate a restart of oned by changing its start ID."""
        self.start_link.unlink(missing_ok=True)
        self.start_link.symlink_to(start)

    @property
    def start_link(self) -> Path:
        return self.leads.with_suffix(".start")

    @property
    def fence(self) -> Path:
        return self.leads.with_suffix(".fence")

    @property
    def outlived(self) -> Path:
        return self.leads.with_suffix(".outlived")

    def start(self, notify: Path | None = None) -> None:
        path = self.root / f"{self.name}.json"
        path.write_text(json.dumps(self.config))
        environment = {name: value for name, value in os.environ.items() if name != "NOTIFY_SOCKET"}
        if notify is not None:
            environment["NOTIFY_SOCKET"] = str(notify)
        self.process = subprocess.Popen([sys.executable, "-I", "-B", str(AGENT), str(path)], env=environment)

    def stop(self, number: int = signal.SIGKILL) -> None:
        if self.process is not None:
            self.process.send_signal(signal.SIGCONT)
            self.process.send_signal(number)
            self.process.wait(WAIT_TIMEOUT_S)

    def freeze(self) -> None:
        assert self.process is not None
        self.process.send_signal(signal.SIGSTOP)

    def thaw(self) -> None:
        assert self.process is not None
        self.process.send_signal(signal.SIGCONT)

    def get(self, path: str, source: str = "127.0.0.1", state: str = "UP") -> Reply:
        """Send a request on a new connection, like an HAProxy that considers this server to be in `state`."""
        started = time.monotonic()
        connection = http.client.HTTPConnection(
            "127.0.0.1", self.port, timeout=WAIT_TIMEOUT_S, source_address=(source, 0)
        )
        try:
            connection.request("GET", path, headers={"X-Haproxy-Server-State": state})
            response = connection.getresponse()
            text = response.read()
            seconds = time.monotonic() - started
            return Reply(response.status, seconds, json.loads(text) if path != "/metrics" else {"text": text.decode()})
        finally:
            connection.close()

    def status_of(self, path: str) -> int:
        try:
            return self.get(path).status
        except OSError:
            return 0


def wait_for(what: str, check: Callable[[], Any], seconds: float = WAIT_TIMEOUT_S) -> float:
    """Wait until `check` passes, and return the elapsed seconds."""
    started = time.monotonic()
    while time.monotonic() - started < seconds:
        if check():
            return time.monotonic() - started
        time.sleep(0.02)
    raise AssertionError(f"waiting for {what} timed out after {seconds} s")


def assert_holds(check: Callable[[], Any], seconds: float) -> None:
    """Assert that `check` keeps passing for the given time."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert check()
        time.sleep(0.02)


class ResponseTimer:
    """Poll an agent's endpoints continuously from a separate process."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent

    def __enter__(self) -> ResponseTimer:
        assert self._agent.process is not None
        command = [
            sys.executable,
            "-m",
            "tests.unit.plugins.daemons.health_agent.response_times",
            str(self._agent.port),
            str(self._agent.process.pid),
        ]
        self._process = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self._process.stdout is not None
        assert self._process.stdout.readline() == "ready\n"
        return self

    def __exit__(self, *_error: object) -> None:
        self._output, _stdout = self._process.communicate(timeout=WAIT_TIMEOUT_S)

    def assert_fast(self) -> None:
        """Assert that every response arrived within MAX_RESPONSE_S."""
        samples = json.loads(self._output)
        assert len(samples) >= MIN_SAMPLES
        late = [one for one in samples if one[2] > MAX_RESPONSE_S]
        assert late == [], f"{len(late)} of {len(samples)} responses were late"


class VoteWriter(threading.Thread):
    """Write a fake oned's vote to its database whenever its state or term changes, as the real oned does."""

    def __init__(self, agent: Agent) -> None:
        super().__init__(daemon=True)
        self._agent = agent
        self._sql = (
            f"REPLACE INTO `{agent.config['database']['zone_schema']}`.system_attributes VALUES ('RAFT_STATE', %s)"
        )
        self.stopped = threading.Event()

    def run(self) -> None:
        connection, written = None, ""
        while not self.stopped.wait(0.005):
            vote = f"<TEMPLATE><TERM>{self._agent.oned.term}</TERM><{self._agent.oned.state}/></TEMPLATE>"
            if vote != written:
                try:
                    connection = connection or self._agent.database.connect()
                    connection.cursor().execute(self._sql, (vote,))
                    written = vote
                except pymysql.MySQLError:
                    # A test has stopped the database.
                    connection = None


INTERVALS: dict[str, float] = {"log": 1.0, "disk": 0.5, "zone": 1.0}
LIMITS: dict[str, float] = {"services": 3.0, "disk_bytes": 0}


@contextmanager
def zone(
    root: Path,
    databases: list[Database],
    size: int = 3,
    limits: dict[str, float] | None = None,
    disk: Path | None = None,
    production: bool = False,
    schema: str = "",
) -> Iterator[list[Agent]]:
    """Run the agents of a zone whose first server leads. The databases are assigned round-robin.

    With a MariaDB for each server, `schema` gives their databases the same name.
    """
    shared = schema
    names = [f"one{number + 1}" for number in range(size)]
    oneds = [FakeOned(name, number, free_port()) for number, name in enumerate(names)]
    ports = [free_port() for _name in names]
    agents = []
    (root / "one_auth").write_text(SESSION + "\n")
    for number, oned in enumerate(oneds):
        oned.zone = oneds
        database = databases[number % len(databases)]
        schema = shared or f"{root.name.replace('-', '_')}_{oned.name}"
        database.query(f"CREATE DATABASE `{schema}`")
        database.query(f"CREATE DATABASE `{schema}_zone`")
        database.query(
            f"CREATE TABLE `{schema}_zone`.logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INTEGER, "
            "sqlcmd MEDIUMTEXT, timestamp INTEGER, fed_index BIGINT UNSIGNED, applied BOOLEAN)"
        )
        database.query(
            f"CREATE TABLE `{schema}_zone`.system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT)"
        )
        relays = [Relay(port) for port in ports]
        agent = Agent(oned.name, root, oned, database, ports[number], {}, relays, leads=root / f"{oned.name}.leads")
        agent.config = {
            "name": oned.name,
            "endpoint": oned.endpoint,
            "listen": {"address": "127.0.0.1", "port": agent.port},
            "session_file": str(root / "one_auth"),
            "leads_file": str(agent.leads),
            "outlived_file": str(agent.outlived),
            "held_file": str(root / f"{oned.name}.held"),
            "start_link": str(agent.start_link),
            "fence_file": str(agent.fence),
            "oned_conf": str(root / f"{oned.name}.conf"),
            "rebuild_directory": str(root / f"{oned.name}.rebuild"),
            "peers": [
                {"name": other.name, "endpoint": other.endpoint, "address": "127.0.0.1", "port": relays[index].port}
                for index, other in enumerate(oneds)
                if other is not oned
            ],
            "allowed": ["127.0.0.1"],
            "database": {
                "socket": str(database.socket),
                "user": "root",
                "schema": schema,
                "zone_schema": f"{schema}_zone",
            },
            "disk_paths": [str(disk or root)],
            "intervals": {} if production else INTERVALS,
            "limits": {"disk_bytes": 0} if production else {**LIMITS, **(limits or {})},
        }
        agents.append(agent)
    oneds[0].state = "leader"
    votes = [VoteWriter(agent) for agent in agents]
    for vote in votes:
        vote.start()
    try:
        for agent in agents:
            agent.set_start_id(f"first of {agent.name}")
            agent.start()
        wait_for("a leader", lambda: agents[0].status_of("/leader") == 200)
        wait_for("the leader file", agents[0].leads.exists)
        wait_for("all servers to serve reads", lambda: all(agent.status_of("/server") == 200 for agent in agents))
        yield agents
    finally:
        for vote in votes:
            vote.stopped.set()
        for agent in agents:
            agent.stop()
            agent.oned.hung.clear()
            agent.oned.stop()


def isolate(agents: list[Agent], one: Agent) -> None:
    """Partition one agent from all others, in both directions."""
    index = agents.index(one)
    for agent in agents:
        if agent is one:
            for relay in agent.relays:
                relay.disconnect()
        else:
            agent.relays[index].disconnect()
