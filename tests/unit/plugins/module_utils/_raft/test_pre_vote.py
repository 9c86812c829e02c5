# SPDX-License-Identifier: Apache-2.0
"""Three agents poll each other over links that fail. The leader is server 0."""

import random
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import RaftStatus, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import Observation
from ansible_collections.nebula.ha.plugins.module_utils._raft.pre_vote import PreVote

TICK, FAULT_AT, ELECTION_S = 0.25, 5.0, 4.0


def seen(server, now, term=7, state=None):
    if state is None:
        state = ServerState.FOLLOWER if server else ServerState.LEADER
    return Observation(str(server), "", RaftStatus(server, state, term, 0, 9, 9, 7, -1), now)


def run(polls, heartbeats=None, seconds=120):
    """Return when each follower first campaigns. The arguments tell whether two servers reach each other."""
    heartbeats = heartbeats or polls
    rules = [PreVote() for _ in range(3)]
    views, timers, campaigns = {}, {1: 0.0, 2: 0.0}, {}
    for now in (tick * TICK for tick in range(int(seconds / TICK))):
        for me, rule in enumerate(rules):
            heard = [peer for peer in range(3) if peer != me and (now < FAULT_AT or polls({me, peer}, now))]
            views |= {(me, peer): seen(peer, now) for peer in heard}
            peers = [view for (owner, _), view in views.items() if owner == me]
            fed = rule.update(seen(me, now), peers, [rules[peer].led_term for peer in heard], 2, now)
            if me and (fed or now < FAULT_AT or heartbeats({me, 0}, now)):
                timers[me] = now
            elif me and now - timers[me] >= ELECTION_S:
                campaigns.setdefault(me, now)
    return campaigns


def never(_pair, _now):
    return False


@pytest.mark.parametrize(
    "link",
    [
        pytest.param(lambda pair, _now: pair != {0, 1}, id="cut from the leader"),
        pytest.param(lambda pair, _now: 1 not in pair, id="isolated"),
        pytest.param(lambda pair, now: 1 not in pair or now % 20 > 10, id="flapping"),
    ],
)
def test_follower_with_a_bad_link_does_not_campaign(link):
    assert run(link) == {}


@pytest.mark.parametrize("seed", range(10))
def test_follower_that_loses_packets_does_not_campaign(seed):
    """A third of its polls time out after 1 s, and no heartbeat arrives once the first has."""
    rng, failed, tick = random.Random(seed), set(), int(FAULT_AT / TICK)
    while tick * TICK < 120:
        ticks = 5 if rng.random() < 1 / 3 else 0
        failed |= {TICK * (tick + later) for later in range(ticks)}
        tick += ticks + 1
    assert (
        run(lambda pair, now: 1 not in pair or now not in failed, lambda pair, now: 1 not in pair or now < min(failed))
        == {}
    )


def test_dead_leader_is_replaced_without_delay():
    assert run(lambda pair, _now: 0 not in pair) == dict.fromkeys((1, 2), FAULT_AT - TICK + ELECTION_S)


def test_leader_whose_heartbeats_stop_is_replaced_although_its_agent_responds():
    assert run(lambda _pair, _now: True, never) == dict.fromkeys((1, 2), FAULT_AT - TICK + ELECTION_S)


def test_followers_do_not_keep_a_leader_with_a_bad_link():
    campaigns = run(lambda pair, now: 0 not in pair or (now + 2 * max(pair)) % 5 > 1.5, never)
    assert max(campaigns[1], campaigns[2]) < 30


def test_follower_campaigns_once_another_has_failed_to_win():
    """The other's agent may hang, and only this server's log may be complete."""
    rule = PreVote()
    assert rule.update(seen(1, 0), [], [], 2, 0)
    assert not rule.update(seen(1, 1, term=8), [], [], 2, 1)
    assert rule.update(seen(1, 2, term=8), [], [8], 2, 2)


@pytest.mark.parametrize("state", [ServerState.CANDIDATE, ServerState.LEADER, ServerState.SOLO])
def test_only_a_follower_gets_heartbeats(state):
    assert not PreVote().update(replace(seen(1, 0, state=state), seen=-60), [], [], 2, 0)


def test_former_leader_does_not_forward_writes_to_itself():
    rule = PreVote()
    rule.update(seen(0, 0), [], [], 2, 0)
    assert rule.update(seen(0, 9, state=ServerState.FOLLOWER), [], [], 2, 9)
    assert rule.leader is None


@pytest.mark.parametrize(("led_terms", "deferred"), [([0, 7, 7], True), ([0, 6, 7], False), ([0], True)])
def test_five_servers_need_three_that_have_lost_the_leader(led_terms, deferred):
    assert PreVote().update(seen(1, 0), [], led_terms, 3, 0) == deferred
