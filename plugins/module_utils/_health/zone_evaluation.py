# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the health of a zone from its servers' responses. No I/O.

view.py determines the leader and checks.py detects problems. This module combines both into one result.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._api.model import ExpectedServer, FailureKind, HostFacts, ServerResponse, ServerState, endpoint_key
from .._raft.rejected_records import Record
from .problems import Health, Problem, Severity, problem, sort_problems, summarize
from .zone_checks import CHECKS, describe_start_delay, find_host_problems, find_stalls
from .zone_view import Key, View

# Number of records that a follower may be behind in one poll, to allow for records in flight.
DEFAULT_MAX_LAG = 100
# Problems that are not attributed to one server: the zone's size, a server ID taken by another server (which is
# reported separately), and a rolling upgrade in progress.
UNATTRIBUTED = ("single", "duplicate_server_id", "version_differs")


@dataclass(frozen=True)
class ServerHealth:
    """The status of one server. `state` is 'error' if the server reported no Raft state."""

    name: str
    id: int | None
    endpoint: str
    in_zone: bool
    state: str
    term: int | None
    index: int | None
    commit: int | None
    lag: int | None
    version: str | None
    failure: str | None

    def as_dict(self) -> dict[str, Any]:
        """Return the server status as a JSON-serializable dict."""
        return dict(vars(self))


@dataclass(frozen=True)
class ZoneHealth:
    """The health of a zone, as far as its servers' responses show it."""

    state: Health
    sentence: str
    serving: bool
    zone_id: int | None
    zone_name: str | None
    leader: str | None
    leader_id: int | None
    leader_endpoint: str | None
    term: int | None
    index: int | None
    quorum: int
    answering: int
    following: int
    servers: tuple[ServerHealth, ...]
    problems: tuple[Problem, ...]

    @property
    def healthy(self) -> bool:
        """Whether the zone has no problems other than advice."""
        return self.state is Health.HEALTHY

    def healthy_without(self, endpoints: Sequence[str]) -> bool:
        """Return whether the zone is healthy apart from the given servers, which are known to be down or broken."""
        names = self._names(endpoints)
        return (
            self.serving
            and not self.problems_without(endpoints)
            # A server that has just become a candidate is not reported as a problem yet, but is not healthy either.
            and all(server.state != "candidate" or server.name in names for server in self.servers)
        )

    def problems_without(self, endpoints: Sequence[str]) -> tuple[Problem, ...]:
        """Return the problems that need fixing, except those of the given servers."""
        names = self._names(endpoints)
        return tuple(
            item
            for item in self.problems
            if item.severity is not Severity.ADVICE and item.code not in UNATTRIBUTED and item.server not in names
        )

    def _names(self, endpoints: Sequence[str]) -> set[str]:
        keys = {endpoint_key(endpoint) for endpoint in endpoints}
        return {server.name for server in self.servers if endpoint_key(server.endpoint) in keys}

    def serves_without(self, endpoint: str) -> bool:
        """Return whether the zone keeps its quorum if the given server stops."""
        left = [
            server
            for server in self.servers
            if server.in_zone and server.state in ("leader", "follower") and server.term == self.term
            if endpoint_key(server.endpoint) != endpoint_key(endpoint)
        ]
        return self.serving and len(left) >= self.quorum

    def codes(self) -> tuple[str, ...]:
        """Return the distinct problem codes in report order."""
        return tuple(dict.fromkeys(problem.code for problem in self.problems))

    def as_dict(self) -> dict[str, Any]:
        """Return the zone status as a JSON-serializable dict."""
        return {
            "healthy": self.healthy,
            "state": self.state.value,
            "sentence": self.sentence,
            "serving": self.serving,
            "zone_id": self.zone_id,
            "zone_name": self.zone_name,
            "leader": None
            if self.leader is None
            else {"name": self.leader, "id": self.leader_id, "endpoint": self.leader_endpoint},
            "term": self.term,
            "index": self.index,
            "quorum": self.quorum,
            "answering": self.answering,
            "following": self.following,
            "servers": [server.as_dict() for server in self.servers],
            "problems": [problem.as_dict() for problem in self.problems],
            "codes": list(self.codes()),
        }


def authority(answers: Sequence[ServerResponse]) -> ServerResponse | None:
    """Select the response with the authoritative zone document.

    Prefer the newest leader, then the longest log, then the first response. A freshly installed host has a zone without
    servers, which ranks below any other.
    """
    ranked = []
    for response in answers:
        raft, document = response.raft, response.zone
        if raft is not None and document is not None:
            leads = raft.state is ServerState.LEADER
            term = raft.term if leads else raft.log_term
            ranked.append(((bool(document.servers), leads, term, raft.log_index), response))
    return max(ranked, key=lambda item: item[0])[1] if ranked else None


def evaluate_zone(
    answers: Sequence[ServerResponse],
    expected: Sequence[ExpectedServer] = (),
    max_lag: int = DEFAULT_MAX_LAG,
    earlier: Sequence[ServerResponse] = (),
    machines: Mapping[str, HostFacts] | None = None,
    record: Record | None = None,
) -> ZoneHealth:
    """Evaluate zone health from each endpoint's response.

    - `expected`: the servers in the inventory, if known.
    - `earlier`: the first responses of endpoints that were polled twice, a second or more before. Without them, a
      candidate is reported immediately and a stalled index cannot be detected.
    - `machines`: host facts by endpoint, from the health agents that responded. Empty if no agent was queried or none
      is installed yet.
    - `record`: a description of the first log record that one of the servers has not applied.
    """
    facts = {endpoint_key(endpoint): found for endpoint, found in (machines or {}).items()}
    source = authority(answers)
    if source is None or source.zone is None:
        return _no_zone(answers, expected, facts)
    return _evaluate(View(source, source.zone, answers, expected, max_lag, earlier, facts, record))


def _evaluate(view: View) -> ZoneHealth:
    found = [problem for check in CHECKS for problem in check(view)]
    problems = sort_problems([*found, *find_stalls(view, found)])
    # A problem is fatal if and only if it prevents the zone from serving writes.
    state = Health.of(item.severity for item in problems)
    leader, solo = view.leader, view.solo
    serves = solo if leader is None else leader.answer
    raft = None if serves is None else serves.raft
    name = view.only_name if solo is not None else None if leader is None else leader.name
    entry = leader if solo is None else view.only
    who, endpoint = "", None
    if solo is not None:
        who, endpoint = f"{name} runs in solo mode", solo.endpoint
    elif leader is not None and raft is not None:
        endpoint = leader.server.endpoint
        following = f"{view.following} of {len(view.zone.servers)} servers"
        who = f"{name} leads {following} in term {raft.term} at index {raft.log_index}"
    return ZoneHealth(
        state=state,
        sentence=_summary(f"Zone {view.zone.name} {state.words}", who, problems),
        serving=state is not Health.NO_SERVICE,
        zone_id=view.zone.id,
        zone_name=view.zone.name,
        leader=name,
        leader_id=None if entry is None else entry.server.id,
        leader_endpoint=endpoint,
        term=None if raft is None else raft.term,
        index=None if raft is None else raft.log_index,
        quorum=view.quorum,
        answering=view.answering if view.distinct else 1,
        following=view.following if solo is None else 1,
        servers=_rows(view),
        problems=problems,
    )


def _summary(head: str, who: str, problems: Sequence[Problem]) -> str:
    serious = [item.sentence for item in problems if item.severity is not Severity.ADVICE]
    if not serious:
        return f"{head}: {who}."
    return f"{head}: {who + '. ' if who else ''}{summarize(serious)}"


def _rows(view: View) -> tuple[ServerHealth, ...]:
    rows = [_row(item.name, item.server.id, item.server.endpoint, item.answer, view) for item in view.members]
    present = {endpoint_key(server.endpoint) for server in view.zone.servers}
    for item in view.expected:
        if endpoint_key(item.endpoint) not in present:
            rows.append(_row(item.name, None, item.endpoint, view.answer(item.endpoint), view))
    return tuple(rows or [_row(view.only_name, None, view.source.endpoint, view.source, view)])


def _row(
    name: str, number: int | None, endpoint: str, response: ServerResponse, view: View | None = None
) -> ServerHealth:
    raft = response.raft
    leader = None if view is None or view.leader is None else view.leader.raft
    lag = None
    if raft is not None and leader is not None and raft.state is not ServerState.SOLO:
        lag = leader.log_index - raft.log_index
    return ServerHealth(
        name=name,
        id=number,
        endpoint=endpoint,
        in_zone=number is not None,
        state="error" if raft is None else raft.state.name.lower(),
        term=None if raft is None else raft.term,
        index=None if raft is None else raft.log_index,
        commit=None if raft is None else raft.commit,
        lag=lag,
        version=response.version,
        failure=None if response.failure is None else response.failure.detail,
    )


def _no_zone(
    responses: Sequence[ServerResponse], expected: Sequence[ExpectedServer], host_facts: Mapping[Key, HostFacts]
) -> ZoneHealth:
    """Build the result when no server returned a zone document, from the call failures and host facts alone."""
    names = {endpoint_key(item.endpoint): item.name for item in expected}
    problems = []
    rows = []
    for response in responses:
        key = endpoint_key(response.endpoint)
        name = names.get(key, key[1])
        failure = response.failure
        rows.append(_row(name, None, response.endpoint, response))
        if key in host_facts:
            problems += find_host_problems(name, host_facts[key])
        if response.raft is not None:
            continue
        held = host_facts[key].held if key in host_facts else None
        if held is not None:
            problems.append(describe_start_delay(name, held))
        elif failure is not None and failure.kind is FailureKind.CREDENTIALS:
            message = f"{name} ({response.endpoint}) rejects this host's credentials."
            problems.append(problem("credentials_refused", name, message, 1))
        else:
            why = "no Raft state was reported" if failure is None else failure.detail
            message = f"{name} ({response.endpoint}) does not respond: {why}."
            problems.append(problem("server_unreachable", name, message, 3))
    asked = (
        f"No server returned the zone's configuration ({len(responses)} queried)."
        if responses
        else "No server was queried: neither an endpoint nor an expected server was given."
    )
    ordered = sort_problems([*problems, problem("no_zone", None, asked)])
    return ZoneHealth(
        state=Health.NO_SERVICE,
        sentence="The zone is out of service: {}".format(" ".join(item.sentence for item in ordered[:3])),
        serving=False,
        zone_id=None,
        zone_name=None,
        leader=None,
        leader_id=None,
        leader_endpoint=None,
        term=None,
        index=None,
        quorum=len(expected) // 2 + 1,
        answering=sum(1 for response in responses if response.raft is not None),
        following=0,
        servers=tuple(rows),
        problems=ordered,
    )
