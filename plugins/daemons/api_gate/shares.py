# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose share a request uses, and which request is forwarded next. No I/O.

oned serves calls in their order of arrival, and Raft commits one write at a time. So a busy client's calls wait here,
where those of other clients can pass them.
"""

from __future__ import annotations

import unicodedata
from collections import Counter, OrderedDict
from dataclasses import dataclass
from enum import Enum, auto
from typing import NamedTuple

from .accounts import SERVICE_ACCOUNT

KIB, MIB = 1024, 1024 * 1024
# A request that has run this long waits for a driver or for its reader, and no longer keeps oned busy.
SLOW_S = 1.0
SHARE_REQUESTS, SHARE_BYTES = 256, 16 * MIB
# A queue that holds this much accepts only a small request of a share that has none in it.
QUEUE_REQUESTS, QUEUE_BYTES, SMALL_BYTES = 2048, 64 * MIB, 16 * KIB
MAX_SESSIONS = 20_000


class Kind(Enum):
    """What is known about the credentials of a share."""

    OPERATOR = auto()
    USER = auto()
    # These two belong to an address. A script with an outdated password thus delays nobody's first call.
    UNTRIED = auto()
    UNPROVEN = auto()


class Share(NamedTuple):
    """The requests that wait for each other. `via` separates a user's scripts from her web session and services."""

    kind: Kind
    via: str = ""
    user: str = ""
    address: str = ""


class Sessions:
    """The sessions that oned has accepted. Like the throttle, it keeps only Python's hashes."""

    def __init__(self) -> None:
        # Two tables, so that wrong passwords cannot displace the right ones.
        self._proven: OrderedDict[int, None] = OrderedDict()
        self._tried: OrderedDict[int, None] = OrderedDict()

    def find_share(self, session: str, user: str, via: str, address: str, is_service: bool, operator: str) -> Share:
        """Return the user's share if the session is known to be hers, and otherwise one of the client's address."""
        is_vouched = is_service and session.startswith(f"{SERVICE_ACCOUNT}:") and session.count(":") > 1
        if is_vouched and user == SERVICE_ACCOUNT:
            # A service calls in its own name before it has authenticated its client.
            return Share(Kind.USER, via, user, address)
        if session and (is_vouched or hash(session) == hash(operator) or hash(session) in self._proven):
            return Share(Kind.OPERATOR if user == operator.partition(":")[0] else Kind.USER, via, _normalize(user))
        return Share(Kind.UNPROVEN if hash(session) in self._tried else Kind.UNTRIED, via, address=address)

    def add_attempt(self, session: str) -> None:
        """Note that a session has had a turn."""
        _remember(self._tried, hash(session))

    def add_verdict(self, session: str, is_accepted: bool) -> None:
        """Note whether oned has authenticated a session."""
        if is_accepted:
            _remember(self._proven, hash(session))
        else:
            self._proven.pop(hash(session), None)


def _remember(table: OrderedDict[int, None], key: int) -> None:
    table[key] = None
    table.move_to_end(key)
    if len(table) > MAX_SESSIONS:
        table.popitem(last=False)


def _normalize(user: str) -> str:
    """Drop what MariaDB ignores in a name. throttle.fold would also merge different users of two domains."""
    letters = unicodedata.normalize("NFD", user[:256].rstrip(" ")).lower()
    return "".join(letter for letter in letters if not unicodedata.combining(letter))


@dataclass(eq=False)
class Ticket:
    """A request in a queue."""

    share: Share
    size: int = 0
    started: float = 0.0


class Queue:
    """The waiting and running requests for one resource.

    Each share may run one request. It may run further ones while fewer than `parallel` keep the resource busy, up to
    `per_share`, and only in the first half of `total`. The operator is exempt from `total`.
    """

    def __init__(self, parallel: int, per_share: int, total: int) -> None:
        self._parallel, self._per_share, self._total = parallel, per_share, total
        # The shares in the order of their next turn. The inner dictionaries are ordered sets.
        self._waiting: dict[Share, dict[Ticket, None]] = {}
        self._running: set[Ticket] = set()
        self._requests: Counter[Share] = Counter()
        self._bytes: Counter[Share] = Counter()

    def add(self, ticket: Ticket) -> bool:
        """Append a request, and return whether there was room."""
        share = ticket.share
        if self._requests[share] >= SHARE_REQUESTS or self._bytes[share] + ticket.size > SHARE_BYTES:
            return False
        is_modest = share.kind is Kind.OPERATOR or (not self._requests[share] and ticket.size <= SMALL_BYTES)
        if not is_modest and (self._requests.total() >= QUEUE_REQUESTS or self._bytes.total() >= QUEUE_BYTES):
            return False
        self._insert(ticket, is_running=False)
        return True

    def remove(self, ticket: Ticket) -> None:
        """Remove a waiting or running request."""
        share = ticket.share
        if ticket in self._running:
            self._running.remove(ticket)
        else:
            del self._waiting[share][ticket]
            if not self._waiting[share]:
                del self._waiting[share]
        self._requests[share] -= 1
        self._bytes[share] -= ticket.size
        if not self._requests[share]:
            del self._requests[share], self._bytes[share]

    def move(self, ticket: Ticket, share: Share) -> None:
        """Charge a request to another share."""
        if share != ticket.share:
            is_running = ticket in self._running
            self.remove(ticket)
            ticket.share = share
            self._insert(ticket, is_running)

    def start_next(self, now: float) -> Ticket | None:
        """Start the request whose turn it is, if any may start."""
        running = Counter(ticket.share for ticket in self._running)
        busy = Counter(ticket.share for ticket in self._running if now - ticket.started < SLOW_S)
        has_capacity = busy.total() < self._parallel

        def may_start(share: Share) -> bool:
            limit = self._total / 2 if running[share] else self._total
            has_room = len(self._running) < limit or share.kind is Kind.OPERATOR
            return has_room and running[share] < self._per_share and (has_capacity or not busy[share])

        share = min(filter(may_start, self._waiting), key=running.__getitem__, default=None)
        if share is None:
            return None
        tickets = self._waiting.pop(share)
        ticket = next(iter(tickets))
        del tickets[ticket]
        if tickets:
            self._waiting[share] = tickets
        ticket.started = now
        self._running.add(ticket)
        return ticket

    def _insert(self, ticket: Ticket, is_running: bool) -> None:
        if is_running:
            self._running.add(ticket)
        else:
            self._waiting.setdefault(ticket.share, {})[ticket] = None
        self._requests[ticket.share] += 1
        self._bytes[ticket.share] += ticket.size
