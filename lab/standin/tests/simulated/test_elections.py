"""After the leader fails, elections collide if the timeouts are equal, and do not if they differ."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial

import pytest

from lab.standin.oned.raft import RECORDED, Raft, Timers
from lab.standin.tests.simulated.network import Network

RUNS = 60
FAULTS = ("killed", "cut", "frozen")


@dataclass(frozen=True)
class Election:
    """The outcome of a leader failure: the increase in the term, the winners, and the time until the first one won."""

    terms: int
    winners: list[int]
    seconds: float


def lose_the_leader(seed: int, timeouts: tuple[float, ...], rpc: float, fault: str) -> Election:
    network = Network(
        seed,
        partial(Raft, quirks=RECORDED),
        timers=[Timers(timeout, 0.5, 0.0, 0.05) for timeout in timeouts],
        call_timeout=rpc,
    )
    while network.leader() is None:
        network.run(network.now + 1.0)
    network.run(network.now + 2.0 + network.random.random())
    old = network.leader()
    assert old is not None
    term, lost = network.disks[old].term, network.now
    network.lose(old, fault)
    network.run(lost + 8 * max(timeouts))
    new = network.leader()
    assert new is not None
    won = [(at - lost, me) for at, me in network.elected if at > lost]
    return Election(network.disks[new].term - term, [me for _, me in won], won[0][0])


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize(("timeout", "rpc"), [(5.0, 1.0), (2.0, 0.5)])
def test_equal_election_timeouts_cause_split_votes(fault: str, timeout: float, rpc: float) -> None:
    found = [lose_the_leader(seed, (timeout,) * 3, rpc, fault) for seed in range(RUNS)]
    collided = sum(election.terms > 1 for election in found)
    # Split votes on the real oned: 9 of 18 when the leader was killed, 25 of 44 when it was partitioned or frozen.
    assert RUNS // 5 <= collided <= 9 * RUNS // 10


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("timeouts", [(2.0, 3.0, 4.0), (4.0, 5.0, 6.0)])
def test_distinct_election_timeouts_avoid_split_votes(fault: str, timeouts: tuple[float, ...]) -> None:
    found = [lose_the_leader(seed, timeouts, 0.5, fault) for seed in range(RUNS)]
    assert {(election.terms, len(election.winners)) for election in found} == {(1, 1)}
    # The first vote request may go to the failed server, which adds one RPC timeout at most.
    assert max(election.seconds for election in found) < timeouts[1] + 0.5 + 0.2


def test_election_timeouts_closer_than_the_rpc_timeout_cause_split_votes() -> None:
    """Preflight rejects such timers: the second timeout expires while the first candidate awaits the dead server."""
    found = [lose_the_leader(seed, (4.0, 5.0, 6.0), 1.0, "cut") for seed in range(RUNS)]
    assert sum(election.terms > 1 for election in found) >= RUNS // 4
