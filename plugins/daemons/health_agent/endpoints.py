# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The agent's HTTP endpoints. Responses are built from the shared probe results and never trigger a probe."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping
from typing import Any

from ...module_utils._api.model import AgentStatus, ExpectedServer, HostFacts, ServerResponse, ServerState, status_dict
from ...module_utils._health.problems import CODES
from ...module_utils._health.zone_evaluation import ZoneHealth, evaluate_zone
from ...module_utils._raft.leadership import (
    NEVER,
    Leadership,
    Role,
    catching_up,
    leadership,
    read_refusal,
    write_refusal,
)
from .state import AgentState

JSON = "application/json"
PROMETHEUS = "text/plain; version=0.0.4"
# The zone evaluation is cached for EVALUATION_AGE seconds. Stalls are detected by comparing with a sample that is
# between one and two SAMPLE_AGE old.
EVALUATION_AGE = 0.5
SAMPLE_AGE = 3.0

Response = tuple[int, str, bytes]


def _json(status: int, value: Mapping[str, Any]) -> Response:
    return status, JSON, json.dumps(value).encode("ascii") + b"\n"


def _age(now: float, moment: float) -> float | None:
    return None if moment == NEVER else round(max(now - moment, 0.0), 3)


class Endpoints:
    """Route request paths to their handlers."""

    def __init__(self, agent: AgentState) -> None:
        self._agent = agent
        self._expected = [
            ExpectedServer(item.name, item.endpoint) for item in sorted([agent.own, *agent.views], key=lambda o: o.name)
        ]
        self._cached: tuple[float, ZoneHealth] | None = None
        # The last two samples as (time, responses), newest first.
        self._samples: list[tuple[float, list[ServerResponse]]] = []
        self._routes: dict[str, Callable[[float], Response]] = {
            "/leader": self._leader,
            "/server": self._server,
            "/status": self._status,
            "/effects": lambda _now: _json(200, vars(agent.effects)),
            "/health": self._health,
            "/metrics": self._metrics,
        }

    def __call__(self, path: str) -> Response:
        """Return the status, content type and body for a path."""
        make = self._routes.get(path)
        if make is None:
            return _json(404, {"reason": f"unknown path; valid paths are {', '.join(self._routes)}"})
        return make(time.monotonic())

    def leading(self, now: float) -> Leadership:
        """Return the local server's role in the zone."""
        agent = self._agent
        return leadership(agent.own, agent.views, agent.members(), now, agent.limits)

    def _refusal(self, leading: Leadership, now: float) -> str:
        agent = self._agent
        database, disk = agent.database, agent.disk
        space = None if disk.free is None or disk.total is None else (disk.free, disk.total)
        refusal = write_refusal(leading, database.fault, database.written, space, disk.seen, now, agent.limits)
        return refusal or catching_up(agent.own, now) or self._describe_gap(now) or self._describe_doubt()

    def _describe_gap(self, now: float) -> str:
        agent = self._agent
        if (gap := agent.gap) and agent.list_complete(now):
            return f"the database on {agent.own.name} lacks log record {gap}"
        return ""

    def _describe_doubt(self) -> str:
        doubt = self._agent.doubt
        return f"log record {doubt} had no effect here, and no peer has confirmed that yet" if doubt else ""

    def _check_response(self, refusal: str, now: float) -> Response:
        agent = self._agent
        own, raft = agent.own, agent.own.raft
        details = {
            "name": own.name,
            "state": None if raft is None else raft.state.name.lower(),
            "term": None if raft is None else raft.term,
            "age": _age(now, own.seen),
        }
        if agent.draining or agent.oned_draining:
            return _json(
                404,
                {
                    "reason": "this server is draining: calls in progress complete, and no new ones are accepted",
                    **details,
                },
            )
        return _json(503, {"reason": refusal, **details}) if refusal else _json(200, details)

    def _leader(self, now: float) -> Response:
        return self._check_response(self._refusal(self.leading(now), now), now)

    def _server(self, now: float) -> Response:
        agent = self._agent
        refusal = read_refusal(agent.own, agent.reads.seen, agent.views, agent.members(), now, agent.limits)
        if not refusal and agent.stall and self.leading(now).role is Role.FOLLOWS:
            refusal = f"the data on {agent.own.name} is outdated: {agent.stall}"
        return self._check_response(refusal or self._describe_gap(now), now)

    def own_response(self) -> ServerResponse:
        """Return the local oned's latest response. If the latest poll failed, no earlier state is reported."""
        own, reads = self._agent.own, self._agent.reads
        if own.failure is not None or own.raft is None:
            return ServerResponse(own.endpoint, failure=own.failure)
        return ServerResponse(own.endpoint, own.raft, reads.zone, reads.version)

    def host_facts(self) -> HostFacts:
        """Return the local host's facts."""
        agent = self._agent
        database, disk = agent.database, agent.disk
        return HostFacts(
            database.state,
            database.detail,
            disk.free,
            disk.total,
            agent.log_with_gaps,
            agent.credentials,
            agent.held,
            # A Raft status goes with the start ID of the process that reported it.
            agent.reporting_start if agent.own.raft and not agent.own.failure else agent.start,
            agent.overtaken,
            stall=agent.stall,
            large_record=agent.large_record,
            led_term=agent.led_term,
        )

    def sample(self, now: float) -> None:
        """Save the servers' current responses for comparison with later ones."""
        if not self._samples or now - self._samples[0][0] >= SAMPLE_AGE:
            self._samples = [(now, self._responses()), *self._samples[:1]]

    def _responses(self) -> list[ServerResponse]:
        return [self.own_response(), *(peer.answer for peer in self._agent.peers)]

    def _status(self, now: float) -> Response:
        if now > self._agent.kill_deadline:
            # The peers fence a leader that reports no status.
            return _json(503, {"reason": "oned cannot serve, and systemd has not killed it"})
        age = max(now - self._agent.own_polled, 0.0)
        return _json(200, status_dict(AgentStatus(self._agent.own.name, age, self.own_response(), self.host_facts())))

    def evaluate(self, now: float) -> tuple[float, ZoneHealth]:
        """Return the time and result of the zone evaluation, which uses the reports of all agents."""
        if self._cached is None or now - self._cached[0] > EVALUATION_AGE:
            host_facts = {peer.view.endpoint: peer.machine for peer in self._agent.peers if peer.machine is not None}
            host_facts[self._agent.own.endpoint] = self.host_facts()
            earlier = self._samples[-1][1] if len(self._samples) > 1 else []
            self._cached = now, evaluate_zone(self._responses(), self._expected, earlier=earlier, machines=host_facts)
        return self._cached

    def _health(self, now: float) -> Response:
        evaluated, health = self.evaluate(now)
        return _json(200, {**health.as_dict(), "age": _age(now, evaluated)})

    def _metrics(self, now: float) -> Response:
        return 200, PROMETHEUS, "".join(f"{line}\n" for line in self._lines(now)).encode("utf-8")

    def _lines(self, now: float) -> list[str]:
        agent = self._agent
        raft = agent.own.raft if agent.own.failure is None else None
        leading = self.leading(now)
        health = self.evaluate(now)[1]
        leader = next((item for item in health.servers if item.name == health.leader), None)
        lines: list[str] = []

        def gauge(name: str, text: str, *values: tuple[str, float | int | bool | None]) -> None:
            lines.append(f"# HELP nebula_{name} {text}")
            lines.append(f"# TYPE nebula_{name} gauge")
            for labels, value in values:
                if value is not None:
                    lines.append(f"nebula_{name}{labels} {float(value):.10g}")

        gauge("leader", "1 if this server is the leader and a quorum has recently confirmed it.", ("", leading.leads))
        gauge("writes", "1 if writes may be routed to this server.", ("", not self._refusal(leading, now)))
        gauge(
            "reads",
            "1 if reads may be routed to this server.",
            ("", self._server(now)[0] == 200),
        )
        gauge("oned_up", "1 if oned reported its state in the last poll.", ("", raft is not None))
        states = [
            (f'{{state="{state.name.lower()}"}}', raft is not None and raft.state is state) for state in ServerState
        ]
        gauge("state", "1 for the current Raft state of this server.", *states)
        gauge("term", "Current Raft term of this server.", ("", None if raft is None else raft.term))
        gauge(
            "log_index",
            "Index of the last record in this server's Raft log.",
            ("", None if raft is None else raft.log_index),
        )
        gauge(
            "commit_index",
            "Index of the last record that this server knows to be committed.",
            ("", None if raft is None else raft.commit),
        )
        lag = None if raft is None or leader is None or leader.index is None else max(leader.index - raft.log_index, 0)
        gauge("lag_records", "Number of records by which this server lags behind the leader.", ("", lag))
        seen = sum(1 for view in agent.views if view.within(now, agent.limits.majority))
        gauge("peers_seen", "Number of peers that recently reported their state.", ("", seen))
        gauge("peers", "Number of peers in the inventory.", ("", len(agent.peers)))
        ages = [
            ("oned", agent.own.seen),
            ("zone", agent.reads.seen),
            ("database", agent.database.written),
            ("disk", agent.disk.seen),
        ]
        gauge(
            "probe_age_seconds",
            "Seconds since each probe last succeeded.",
            *((f'{{probe="{name}"}}', _age(now, moment)) for name, moment in ages),
            *((f'{{probe="peer",peer="{_label(peer.view.name)}"}}', _age(now, peer.heard)) for peer in agent.peers),
        )
        gauge("database_ok", "1 if the last test write to the database succeeded.", ("", not agent.database.fault))
        gauge(
            "disk_free_bytes",
            "Free space on the monitored disk that has the least.",
            ("", agent.disk.free),
        )
        gauge("disk_size_bytes", "Size of the monitored disk that has the least free space.", ("", agent.disk.total))
        log = agent.log_with_gaps
        if log is not None:
            gauge("log_oldest_index", "Index of the first record in the Raft log table.", ("", log.oldest))
            gauge("log_applied_index", "Index of the last applied record in the Raft log table.", ("", log.applied))
            gauge(
                "log_swept_index", "Index up to which the Raft log was scanned for skipped records.", ("", agent.swept)
            )
            gauge("skipped_records", "Number of log records that this server never applied.", ("", log.skipped_count))
        gauge("zone_healthy", "1 if the zone is healthy.", ("", health.healthy))
        gauge("quorum", "Number of servers needed for a quorum.", ("", health.quorum))
        counts = dict.fromkeys(CODES, 0)
        for problem in health.problems:
            counts[problem.code] += 1
        gauge(
            "problems",
            "Number of zone problems by code.",
            *((f'{{code="{code}"}}', count) for code, count in counts.items()),
        )
        gauge("oned_requests", "Number of requests to oned since the agent started.", ("", agent.requests))
        return lines


def _label(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
