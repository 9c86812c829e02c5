# SPDX-License-Identifier: Apache-2.0
"""Helpers for testing the agent's components in isolation: a configuration, an HTTP server and a Raft log."""

from __future__ import annotations

import json
import socket
import threading
from collections.abc import Sequence
from typing import Any

import pymysql
from ansible_collections.nebula.ha.plugins.daemons.health_agent import database as agent_database
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import Allowed
from ansible_collections.nebula.ha.plugins.daemons.health_agent.http_server import (
    HttpServer,
)

from lab.standin.tests.zone import Database
from tests.support.ports import free_port
from tests.unit.plugins.daemons.health_agent.harness import WAIT_TIMEOUT_S


class RunningServer:
    def __init__(self, tick_s: float = 0.05) -> None:
        self.port = free_port()
        self.body = b'{"a": 1}\n'
        self.ticks = 0
        self.leads = False
        allowed = Allowed(["127.0.0.1", "127.0.1.0/24"])
        self.server = HttpServer(("127.0.0.1", self.port), allowed, self.page, self.tick, tick_s)
        threading.Thread(target=self.server.serve, daemon=True).start()

    def page(self, path: str) -> tuple[int, str, bytes]:
        if path == "/leader":
            return 200 if self.leads else 503, "application/json", b"{}\n"
        return (200, "application/json", self.body) if path == "/a" else (404, "application/json", b"{}\n")

    def tick(self) -> None:
        self.ticks += 1

    def open(self, source: str = "127.0.0.1") -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), WAIT_TIMEOUT_S, source_address=(source, 0))

    def send(self, request: bytes, source: str = "127.0.0.1") -> bytes:
        """Send a request, and read until the server closes the connection."""
        with self.open(source) as connection:
            connection.sendall(request)
            return read_until_closed(connection)


def read_until_closed(connection: socket.socket) -> bytes:
    data = b""
    while more := connection.recv(65536):
        data += more
    return data


def settings(**changes: Any) -> str:
    values: dict[str, Any] = {
        "name": "one1",
        "endpoint": "http://10.0.0.1:2633/RPC2",
        "listen": {"address": "10.0.0.1", "port": 2640},
        "leads_file": "/run/x",
        "outlived_file": "/run/y",
        "held_file": "/run/z",
        "start_link": "/run/s",
        "fence_file": "/run/f",
        "peers": [],
        "allowed": ["10.0.0.1"],
        "database": {"socket": "/s", "user": "u", "schema": "s", "zone_schema": "z"},
        "disk_paths": ["/"],
    }
    return json.dumps(values | changes)


class Log:
    """A Raft log table in a real MariaDB, with a record of the queries sent to it."""

    def __init__(self, database: Database, name: str) -> None:
        self.name = name
        self.queries: list[str] = []
        self._connection = pymysql.connect(unix_socket=str(database.socket), user="root", autocommit=True)
        self.sql(f"CREATE DATABASE {name}")
        self.sql(f"USE {name}")
        self.sql(
            "CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INTEGER, sqlcmd MEDIUMTEXT, "
            "timestamp INTEGER, fed_index BIGINT UNSIGNED, applied BOOLEAN)"
        )

    def sql(self, text: str) -> Sequence[Sequence[Any]]:
        with self._connection.cursor() as cursor:
            cursor.execute(text)
            return list(cursor.fetchall())

    def query(self, text: str) -> Sequence[Sequence[Any]]:
        self.queries.append(text)
        # Raise the statement timeout, because the host may be busy. The timeout has tests of its own.
        return self.sql(text.replace("{log}", "logdb").replace(f"= {agent_database.CHUNK_SECONDS:g} FOR", "= 60 FOR"))

    def records(self, first: int, last: int, waiting: str = "0") -> None:
        self.sql(f"INSERT INTO logdb SELECT seq, 5, 'x', 0, 0, seq NOT IN ({waiting}) FROM seq_{first}_to_{last}")

    def close(self) -> None:
        self.sql(f"DROP DATABASE {self.name}")
        self._connection.close()
