# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hold each request until the queues of shares.py give it a turn."""

from __future__ import annotations

import asyncio
import contextlib
import os
import time
from collections.abc import AsyncIterator
from pathlib import Path

from ..lib.user_input.calls import AUTHENTICATION, Refusal, Result
from .admission import Caller, Client
from .shares import SLOW_S, SMALL_BYTES, Kind, Queue, Sessions, Share, Ticket

MAX_WAIT_S = 30.0
# A second write hides the gate's own latency. More would only wait in Raft's log, ahead of other users' writes.
PARALLEL_WRITES, CALLS_PER_SHARE = 2, 8
PARALLEL_FLOW, FLOW_PER_SHARE = 2, 4
# The large requests of one address get at most a quarter of the gate's time.
PARSING_PAUSE = 3
# OpenNebula's error code for an action that cannot be performed now.
ACTION = 0x800


class Overload(Refusal):
    """A request beyond its client's share."""

    def __init__(self, cause: str) -> None:
        super().__init__(f"{cause} This one was not executed. Send fewer at once, and retry in a moment.", ACTION)


class Lane:
    """A queue whose requests can be awaited."""

    def __init__(self, parallel: int, per_share: int, total: int) -> None:
        self._queue = Queue(parallel, per_share, total)
        self._wakers: dict[Ticket, asyncio.Event] = {}
        self._timer: asyncio.TimerHandle | None = None

    @contextlib.asynccontextmanager
    async def turn(self, ticket: Ticket) -> AsyncIterator[bool]:
        """Hold a turn for the block, and yield whether the request had to wait. Raise Overload if it gets none."""
        if not self._queue.add(ticket):
            raise Overload("Too many of your requests are in progress.")
        started = self._wakers[ticket] = asyncio.Event()
        try:
            self._advance()
            if waits := not started.is_set():
                try:
                    await asyncio.wait_for(started.wait(), MAX_WAIT_S)
                except TimeoutError:
                    raise Overload(f"Earlier requests have not finished within {MAX_WAIT_S:g} s.") from None
            yield waits
        finally:
            self._wakers.pop(ticket, None)
            self._queue.remove(ticket)
            self._advance()

    def move(self, ticket: Ticket, share: Share) -> None:
        """Charge a request to another share."""
        if share != ticket.share:
            self._queue.move(ticket, share)
            self._schedule(0)

    def _advance(self) -> None:
        while self._wakers and (ticket := self._queue.start_next(time.monotonic())):
            self._wakers.pop(ticket).set()
        # A running request that becomes slow makes room too.
        self._schedule(SLOW_S / 4)

    def _schedule(self, delay: float) -> None:
        if self._timer:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_later(delay, self._advance) if self._wakers else None


class Turns:
    """The gate's lanes. OneFlow has its own, because its requests wait for its calls to oned."""

    def __init__(self, auth_file: Path, connections: int) -> None:
        self._auth_file = auth_file
        self._sessions = Sessions()
        self.reads = Lane(max(2, os.cpu_count() or 0), CALLS_PER_SHARE, connections)
        self.writes = Lane(PARALLEL_WRITES, CALLS_PER_SHARE, connections)
        self.flow = Lane(PARALLEL_FLOW, FLOW_PER_SHARE, connections)
        self._parsing = Lane(1, 1, connections)
        # By session, the requests that are charged to an address until oned has answered one of them.
        self._anonymous: dict[str, dict[Ticket, tuple[Lane, Client, Caller]]] = {}

    @contextlib.asynccontextmanager
    async def take(self, lane: Lane, client: Client, caller: Caller, size: int) -> AsyncIterator[bool]:
        """Hold a turn of the caller's share, as Lane.turn does."""
        ticket, session = Ticket(self._find_share(client, caller), size), caller.session
        is_anonymous = ticket.share.kind in (Kind.UNTRIED, Kind.UNPROVEN)
        if is_anonymous:
            self._anonymous.setdefault(session, {})[ticket] = (lane, client, caller)
        try:
            async with lane.turn(ticket) as has_waited:
                try:
                    yield has_waited
                except Refusal as refusal:
                    if refusal.code == AUTHENTICATION:
                        self._sessions.add_verdict(session, is_accepted=False)
                    raise
                finally:
                    if ticket.share.kind is Kind.UNTRIED:
                        self._sessions.add_attempt(session)
                        self._reassign(session)
        finally:
            if is_anonymous:
                del self._anonymous[session][ticket]
                if not self._anonymous[session]:
                    del self._anonymous[session]

    @contextlib.asynccontextmanager
    async def take_for_parsing(self, client: Client, size: int) -> AsyncIterator[None]:
        """Hold a turn for parsing a large request, which blocks the gate before its session is known."""
        if size <= SMALL_BYTES:
            yield
            return
        async with self._parsing.turn(Ticket(Share(Kind.UNTRIED, client.via, address=client.address), size)):
            started = time.thread_time()
            try:
                yield
            finally:
                await asyncio.sleep(PARSING_PAUSE * (time.thread_time() - started))

    def learn(self, session: str, method: str, result: Result) -> None:
        """Note what oned's response says about a session. A fault has no code, and system.* needs no session."""
        if method.startswith("one.") and (result.success or result.code):
            is_accepted = result.success or result.code != AUTHENTICATION
            self._sessions.add_verdict(session, is_accepted)
            if is_accepted:
                self._reassign(session)

    def _reassign(self, session: str) -> None:
        for ticket, (lane, client, caller) in self._anonymous.get(session, {}).items():
            if ticket.share.kind in (Kind.UNTRIED, Kind.UNPROVEN):
                lane.move(ticket, self._find_share(client, caller))

    def _find_share(self, client: Client, caller: Caller) -> Share:
        try:
            operator = self._auth_file.read_text("utf-8").strip()
        except OSError:
            operator = ""
        via, address = client.via, client.address
        return self._sessions.find_share(caller.session, caller.user, via, address, client.is_service, operator)
