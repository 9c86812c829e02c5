# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The zone state that the health checks work on: members, their responses, the leader and its followers. No I/O.

The leader is the server in state LEADER that a quorum, including itself, follows in the same term. An isolated leader
keeps its state, so its own claim is not enough. For one election timeout after a partition, its followers still report
that they follow it. The result is only reliable after that time.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from .._api.model import (
    ExpectedServer,
    Failure,
    FailureKind,
    HostFacts,
    RaftStatus,
    ServerResponse,
    ServerState,
    Zone,
    ZoneServer,
    endpoint_key,
)
from .._raft.rejected_records import Record, affected
from .problems import Problem, problem

Key = tuple[str, str, int, str]


@dataclass(frozen=True)
class Member:
    """A server entry of the zone together with the response from its endpoint."""

    server: ZoneServer
    answer: ServerResponse
    before: RaftStatus | None
    machine: HostFacts | None

    @property
    def name(self) -> str:
        return self.server.name

    @property
    def key(self) -> Key:
        return endpoint_key(self.server.endpoint)

    @property
    def raft(self) -> RaftStatus | None:
        return self.answer.raft

    @property
    def state(self) -> ServerState | None:
        return None if self.answer.raft is None else self.answer.raft.state

    @property
    def term(self) -> int:
        return -1 if self.answer.raft is None else self.answer.raft.term

    @property
    def index(self) -> int | None:
        """The index of the server's last log record, from oned or else from the health agent."""
        if self.answer.raft is not None:
            return self.answer.raft.log_index
        return None if self.machine is None or self.machine.log is None else self.machine.log.newest

    @property
    def writable(self) -> bool:
        """Whether the server's database accepts writes. True if unknown."""
        return self.machine is None or self.machine.writable

    @property
    def stall(self) -> str:
        """The symptom, if the server has stopped applying new records."""
        return "" if self.machine is None else self.machine.stall

    @property
    def refuses(self) -> int | None:
        """The index of a rejected record that stalls the server. None for versions that continue past such records."""
        log = None if self.machine is None else self.machine.log
        return log.waiting if log is not None and self.writable and affected(self.answer.version) else None

    @property
    def recorded(self) -> bool:
        """Whether the server is known to hold Raft log records or to write independently."""
        if self.machine is not None and self.machine.log is not None and self.machine.log.newest > 0:
            return True
        raft = self.answer.raft
        if raft is None:
            return False
        if raft.state is ServerState.SOLO:
            # The term and commit index persist after a server leaves Raft mode.
            return raft.term > 0 or raft.commit > 0
        return raft.state is ServerState.LEADER or raft.log_index > 0

    @property
    def copies_the_zone(self) -> bool:
        """Whether the server runs in solo mode although its zone document lists other servers."""
        document = self.answer.zone
        return self.state is ServerState.SOLO and document is not None and len(document.servers) > 1

    @property
    def unclear(self) -> bool:
        """Whether the server may hold unreported log records.

        A refused connection is taken to mean that oned has not been started yet.
        """
        failure = self.answer.failure
        refused = failure is not None and failure.kind is FailureKind.REFUSED
        return self.index is None and not refused


class View:
    """The observed state of a zone. `source` is the response that supplied the authoritative document, `zone`."""

    def __init__(
        self,
        source: ServerResponse,
        zone: Zone,
        answers: Sequence[ServerResponse],
        expected: Sequence[ExpectedServer],
        max_lag: int,
        earlier: Sequence[ServerResponse],
        machines: Mapping[Key, HostFacts],
        record: Record | None,
    ) -> None:
        self.source = source
        self.zone = zone
        self.by_endpoint = {endpoint_key(response.endpoint): response for response in answers}
        self.expected = expected
        self.max_lag = max_lag
        self.machines = machines
        self.record = record
        before = {endpoint_key(response.endpoint): response.raft for response in earlier}
        # Zone servers cannot be renamed, so take their current names from the inventory.
        names = {endpoint_key(item.endpoint): item.name for item in expected}
        self.members = [
            Member(
                replace(server, name=names.get(key, server.name)),
                self.answer(server.endpoint),
                before.get(key),
                machines.get(key),
            )
            for server, key in ((server, endpoint_key(server.endpoint)) for server in zone.servers)
        ]
        # A server that is listed twice responds for both entries but counts once.
        distinct: dict[Key, Member] = {}
        for member in self.members:
            distinct.setdefault(member.key, member)
        self.distinct = list(distinct.values())
        self.quorum = len(zone.servers) // 2 + 1
        self.answering = sum(1 for member in self.distinct if member.raft is not None)
        self.claimants = sorted(
            (member for member in self.distinct if member.state is ServerState.LEADER),
            key=lambda member: member.term,
            reverse=True,
        )
        self.leader = next((item for item in self.claimants if self._followers(item.term) >= self.quorum), None)
        self.top = self.leader or next(iter(self.claimants), None)
        self.following = 0 if self.top is None else self._followers(self.top.term)
        self.only = next(iter(self.distinct), None)
        self.only_name = self.name_of(source) if self.only is None else self.only.name
        self.solo = self._solo()
        # The index of a large record at which a server has stalled, or 0.
        self.large_record = min(filter(None, (facts.large_record for facts in machines.values())), default=0)

    def answer(self, endpoint: str) -> ServerResponse:
        """Return the response of an endpoint, or a failure if it was not polled."""
        known = self.by_endpoint.get(endpoint_key(endpoint))
        if known is not None:
            return known
        return ServerResponse(endpoint, failure=Failure(FailureKind.UNREACHABLE, "not queried"))

    def name_of(self, answer: ServerResponse) -> str:
        """Return the inventory name of the server that sent a response, or else the host part of its endpoint."""
        key = endpoint_key(answer.endpoint)
        return next((item.name for item in self.expected if endpoint_key(item.endpoint) == key), key[1])

    def problem(self, code: str, server: str | None, sentence: str, step: int = 0, **values: object) -> Problem:
        """Build a problem with this zone's ID filled in."""
        return problem(code, server, sentence, step, zone=self.zone.id, **values)

    def _followers(self, term: int) -> int:
        """Count the leader and followers of a term. A second leader in the same term is not counted."""
        states = [member.state for member in self.distinct if member.term == term]
        return states.count(ServerState.FOLLOWER) + (ServerState.LEADER in states)

    def _solo(self) -> ServerResponse | None:
        """Return the response of a single-server zone's server if it runs in solo mode, otherwise None."""
        if len(self.distinct) > 1:
            return None
        response = self.source if self.only is None else self.only.answer
        return response if response.raft is not None and response.raft.state is ServerState.SOLO else None
