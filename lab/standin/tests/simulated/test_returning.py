"""Simulated rejoining servers with the real oned's bug: a heartbeat makes them apply stale, uncommitted records.

Two measures make it rare for a server to apply an uncommitted record: the guard before each start, and stopping a
leader that has lost its quorum. With repeated crashes, pauses, partitions and power losses it happens in 3 of 400 runs,
against 30 without the guard, and 17 if leaders are neither stopped nor fenced. The guard never removes a committed
record. A leader whose whole host was frozen rejoins safely in every run, because its peers fence it.

One case cannot be prevented from outside oned: two elections in quick succession can leave a stale tail on a server
that never left. A test here shows that its log reveals this, and the health check reports it as record_skipped.
"""

from __future__ import annotations

import os
from collections import Counter
from functools import partial
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import LogFacts
from ansible_collections.nebula.ha.plugins.module_utils._raft.log_tail import Decision, Peer, Step, decide

from lab.standin.oned.raft import State
from lab.standin.tests.simulated.machines import FrozenBesideADeadHost, FrozenLeaders, Machines
from lab.standin.tests.simulated.network import Result, assert_enough_faults, outcome, run_many

# Simulations with hosts take five times as long as those of Raft alone, so run a fifth as many.
RUNS = int(os.environ.get("STANDIN_RUNS", "2000")) // 5
FEW = 200
# At most one in RARE runs may end with a diverged server. More do without the start guard or without self-fencing.
RARE = 50


def simulate(seed: int, options: dict[str, Any]) -> Result:
    return outcome(seed, Machines(seed, **options))


def freeze(seed: int, kind: type[Machines], fenced: bool) -> Result:
    return outcome(seed, kind(seed, fenced=fenced), 20.0)


def faulty_guard(own: LogFacts, peers: list[Peer], waited: float) -> Decision:
    """A faulty guard: once there is a leader, it removes all unapplied records, even those that this server helped to
    commit.
    """
    if own.newest > own.applied and any(peer.leads for peer in peers):
        return Decision(Step.REMOVE, "", own.applied)
    return decide(own, peers, waited)


def test_databases_of_rejoining_servers_rarely_diverge_under_random_faults() -> None:
    results = run_many(partial(simulate, options={}), RUNS)
    broken = [result for result in results if result.violation]
    assert {result.violation for result in broken} <= {"state-machine safety"}, (
        "the start guard removed a committed record"
    )
    assert len(broken) <= RUNS // RARE, f"{len(broken)} of {RUNS} runs broke a check; the first: {broken[0]}"
    wanted = {
        "crashes": 1,
        "partitions": 1,
        "outages": 0.5,
        "pauses": 0.5,
        "removed": 0.1,
        "ended by its agent": 0.2,
        "started with a tail": 0.5,
    }
    assert_enough_faults(results, wanted)


@pytest.mark.parametrize(
    ("options", "check", "at_least"),
    [
        ({"judge": None}, "state-machine safety", FEW // RARE + 1),
        ({"outlived": float("inf"), "fenced": False}, "state-machine safety", FEW // RARE + 1),
        ({"judge": faulty_guard}, "commit forgotten", 1),
    ],
    ids=["no guard", "a leader without quorum keeps running", "a guard that removes too much"],
)
def test_raft_safety_is_violated_if_a_safeguard_for_rejoining_servers_is_missing_or_faulty(
    options: dict[str, Any], check: str, at_least: int
) -> None:
    found = Counter(
        result.violation for result in run_many(partial(simulate, options=options), FEW) if result.violation
    )
    assert found[check] >= at_least, found


@pytest.mark.parametrize("kind", [FrozenLeaders, FrozenBesideADeadHost])
def test_frozen_leader_rejoins_safely(kind: type[Machines]) -> None:
    """The frozen leader may also resume during the election of its successor."""
    results = run_many(partial(freeze, kind=kind, fenced=True), RUNS // 10)
    broken = [result for result in results if result.violation]
    assert not broken, f"{len(broken)} of {len(results)} runs broke a check; the first: {broken[0]}"
    assert_enough_faults(results, {"pauses": 3, "fenced": 3, "ended by its agent": 3})
    without = run_many(partial(freeze, kind=kind, fenced=False), FEW // 4)
    assert any(result.violation for result in without)


@pytest.mark.parametrize("seed", range(40))
def test_all_servers_rejoin_after_faults_stop(seed: int) -> None:
    """The start guards do not deadlock, even if requests are lost and a server has skipped a record."""
    network = Machines(seed, rough=True)
    network.run(4.0)
    network.calm(8.0)
    servers = [server for server in network.servers if server is not None]
    assert len(servers) == len(network.members)
    assert Counter(server.state for server in servers) == {State.LEADER: 1, State.FOLLOWER: len(servers) - 1}
    assert len({disk.last() for disk in network.disks}) == 1


def test_record_that_a_server_skipped_shows_as_unapplied_in_its_raft_log() -> None:
    """With lost and delayed requests, a server that skips a record keeps running, and its agent can see the gap."""
    skipped = 0
    for seed in range(FEW):
        network = Machines(seed, rough=True)
        network.run(4.0)
        network.calm(3.0)
        for server, index in network.skipped:
            skipped += 1
            assert index in network.unapplied(server), (
                f"seed {seed}: server {server} skipped {index} but its log has no gap"
            )
    assert 1 <= skipped <= FEW // 20
