# SPDX-License-Identifier: Apache-2.0
"""A leader with a full disk hands over, but only to a quorum that can do better."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent import config, handover, state
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
    HostFacts,
    RaftStatus,
    ServerState,
)

from tests.unit.plugins.daemons.health_agent.components import settings

MIB = 2**20
LEADER = RaftStatus(0, ServerState.LEADER, 5, 0, 90, 90, 5, -1)
FOLLOWER = replace(LEADER, state=ServerState.FOLLOWER)
ROOMY = HostFacts(disk_free=9000 * MIB, disk_total=20000 * MIB)
PEERS = [{"name": name, "endpoint": f"http://{name}:2633/RPC2", "address": name, "port": 2640} for name in "ab"]


@pytest.fixture
def kills(tmp_path, monkeypatch):
    """Return a function that polls at a given time, and tells whether oned is to be killed."""
    clock, marker = SimpleNamespace(monotonic=lambda: 0), tmp_path / "outlived"
    monkeypatch.setattr(handover, "time", clock)
    text = settings(peers=PEERS, outlived_file=str(marker), start_link=str(tmp_path / "start"))
    agent = state.AgentState(config.parse(text, ""), 0)
    probe = handover.Handover(agent)

    def poll(now, free=MIB, own=LEADER, raft=FOLLOWER, host=ROOMY, age=0):
        clock.monotonic = lambda: now
        agent.own, agent.disk = replace(agent.own, raft=own, seen=now), state.DiskStatus(free, 20000 * MIB, now)
        first, second = agent.peers
        agent.peers = [
            replace(first, view=replace(first.view, raft=FOLLOWER, seen=now), machine=ROOMY),
            replace(second, view=replace(second.view, raft=raft, seen=now - age), machine=host),
        ]
        probe()
        return marker.exists()

    return poll


def test_leader_hands_over_once_its_disk_has_stayed_full(kills):
    assert [kills(8), kills(9, free=200 * MIB), kills(18), kills(20)] == [False, False, False, True]


def test_reelected_leader_waits_before_the_next_handover(kills, tmp_path):
    assert kills(20)
    (tmp_path / "start").symlink_to("restarted")
    assert [kills(22), kills(300), kills(321)] == [False, False, True]


@pytest.mark.parametrize(
    "situation",
    [
        {"own": FOLLOWER},
        {"free": None},
        {"host": None},
        {"age": 30},
        {"host": replace(ROOMY, disk_free=200 * MIB)},
        {"host": replace(ROOMY, database=DatabaseState.DEAD)},
        {"raft": replace(FOLLOWER, log_index=10)},
        {"raft": replace(FOLLOWER, term=4)},
    ],
)
def test_oned_keeps_running_unless_a_handover_helps(kills, situation):
    assert not kills(60, **situation)
