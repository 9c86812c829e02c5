# SPDX-License-Identifier: Apache-2.0
"""The gate beside requests that never arrive completely."""

from __future__ import annotations

import asyncio
import contextlib
import select
import socket

import pytest

from plugins.daemons.api_gate import arrivals
from tests.support.pace import TIMEOUT_S
from tests.unit.plugins.daemons.api_gate.test_proxy import read_peak_mib
from tests.unit.plugins.daemons.api_gate.test_turns import gate

__all__ = ["gate"]

HEAD = b"POST /RPC2 HTTP/1.1\r\nHost: cloud\r\nContent-Length: 4000000\r\n\r\n"


class Transport:
    sent = b""

    def write(self, data):
        self.sent += data

    def abort(self):
        pass

    def is_closing(self):
        return False


@pytest.fixture
def stall(gate):
    def send(text):
        connection = stack.enter_context(socket.create_connection((gate.address, gate.public), TIMEOUT_S))
        with contextlib.suppress(ConnectionError):
            connection.sendall(text)
        return connection

    with contextlib.ExitStack() as stack:
        yield send


def test_oldest_connection_of_the_address_with_the_most_makes_room(monkeypatch):
    monkeypatch.setattr(arrivals, "MAX_CONNECTIONS", 4)
    watched, transports = arrivals.Arrivals(), [Transport() for _ in range(6)]

    async def run():
        for transport, address in zip(transports, "abbbba", strict=True):
            watched.expect(transport, address, 60)

    asyncio.run(run())
    assert [bool(transport.sent) for transport in transports] == [False, True, True, False, False, False]


def test_only_an_incomplete_request_times_out():
    watched, slow, complete = arrivals.Arrivals(), Transport(), Transport()

    async def run():
        for transport in (slow, complete):
            watched.expect(transport, "a", 0)
        watched.forget(complete)
        await asyncio.sleep(0.01)

    asyncio.run(run())
    head, _, body = slow.sent.partition(b"\r\n\r\n")
    assert head.startswith(b"HTTP/1.1 408") and head.endswith(b"Content-Length: %d" % len(body))
    assert complete.sent == b""


def test_stalled_bodies_take_bounded_memory_and_keep_no_large_request_out(gate, oned, stall):
    before = read_peak_mib(gate)
    oldest, *_ = [stall(HEAD + b"x" * 3_900_000) for _ in range(45)]
    assert gate.call("one.template.allocate", "oneadmin:right", "A=" + "x" * 100_000)[0]
    assert select.select([oldest], [], [], 0)[0]
    assert read_peak_mib(gate) - before < 120


def test_stalled_headers_do_not_prolong_a_restart(gate, oned, stall):
    connection = stall(HEAD[:20])
    gate.read_status()
    gate.process.terminate()
    assert b"arrived too slowly" in connection.recv(1000)
    assert gate.process.wait(TIMEOUT_S) == 0
