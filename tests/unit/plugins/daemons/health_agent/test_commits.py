# SPDX-License-Identifier: Apache-2.0
"""Stalled commits and the leader's test write, on a simulated clock."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent import commits
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState, PeerStatus
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    Failure,
    FailureKind,
    LogFacts,
    RaftStatus,
    ServerResponse,
    ServerState,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import Observation

from tests.unit.plugins.daemons.health_agent.components import settings

PEER = {"name": "one2", "endpoint": "http://10.0.0.2:2633/RPC2", "address": "10.0.0.2", "port": 2640}
LEADER, FOLLOWER = ServerState.LEADER, ServerState.FOLLOWER


class Server:
    """An agent's commit probe, and an oned that commits its test writes unless `failure` is set."""

    def __init__(self, monkeypatch):
        self.now, self.writes, self.failure = 0, [], None
        self.state, self.peer_state = LEADER, FOLLOWER
        self.applied = self.newest = self.peer_commit = 100
        monkeypatch.setattr(commits, "time", SimpleNamespace(monotonic=lambda: self.now))
        monkeypatch.setattr(commits, "Client", lambda *_arguments: self)
        self.agent = AgentState(parse(settings(peers=[PEER]), ""), 0)
        self.probe = commits.CommitProbe(self.agent, "")

    def touch_server_user(self):
        self.writes.append(self.now)
        if self.failure:
            raise CallError("", "one.user.update", self.failure)
        self.applied = self.newest = self.newest + 1

    def run(self, seconds):
        for _second in range(seconds):
            own = RaftStatus(0, self.state, 5, 0, self.applied, self.newest, 5, -1)
            peer = RaftStatus(1, self.peer_state, 5, 0, self.peer_commit, self.peer_commit, 5, -1)
            self.agent.own = Observation("one1", self.agent.config.endpoint, own, self.now)
            self.agent.peers = [PeerStatus(Observation("one2", PEER["endpoint"], peer, self.now), ServerResponse(""))]
            self.agent.log = LogFacts(1, self.newest, self.applied)
            self.probe()
            self.now += 1
        return self.agent.stall


@pytest.fixture
def server(monkeypatch):
    return Server(monkeypatch)


def test_idle_leader_makes_one_test_write_a_minute(server):
    assert not any(server.run(1) for _second in range(200))
    assert server.writes == [60, 121, 182]


def test_busy_leader_with_a_backlog_is_not_stalled_and_makes_no_test_write(server):
    server.newest = 1000
    for server.applied in range(100, 120):
        assert server.run(20) == ""
    assert server.writes == []


def test_record_that_does_not_commit_is_a_stall_until_it_does(server):
    server.run(50)
    server.newest += 6
    assert server.run(25) == ""
    assert server.run(480) == "record 101 is overdue"
    assert server.writes == []
    server.applied = server.newest
    assert server.run(1) == ""


@pytest.mark.parametrize(("kind", "attempts"), [(FailureKind.ERROR, 8), (FailureKind.TIMEOUT, 1)])
def test_leader_that_cannot_log_a_write_is_stalled(server, kind, attempts):
    server.failure = Failure(kind, "SQL DB error")
    assert server.run(100) == "a test write failed (SQL DB error)"
    assert len(server.writes) == attempts
    server.failure = None
    assert server.run(25) == ""


def test_leader_without_a_quorum_makes_no_test_write(server):
    server.peer_state = ServerState.CANDIDATE
    server.run(200)
    assert server.writes == []


def test_follower_is_stalled_if_it_lacks_one_committed_record(server):
    server.state, server.peer_state = FOLLOWER, LEADER
    assert server.run(200) == ""
    server.peer_commit += 1
    assert server.run(31) == "record 101 is overdue"
    assert server.writes == []


@pytest.mark.parametrize("seconds_without_leader", [0, 5])
def test_follower_of_a_new_idle_leader_is_not_stalled_before_the_next_write(server, seconds_without_leader):
    server.state = FOLLOWER
    server.run(seconds_without_leader)
    server.peer_state, server.peer_commit = LEADER, 102
    assert server.run(60) == ""
    server.peer_commit += 1
    assert server.run(31) == "record 101 is overdue"
