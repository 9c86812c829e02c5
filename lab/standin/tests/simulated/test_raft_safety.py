"""Raft in the simulated network: the four safety checks hold, each can fail, and a zone recovers once faults stop."""

from __future__ import annotations

import os
from collections import Counter
from dataclasses import replace
from functools import partial

import pytest

from lab.standin.oned import raft
from lab.standin.oned.raft import RECORDED, Quirks, Raft, Replicate, State
from lab.standin.tests.simulated.network import Core, Network, assert_enough_faults, run_many, simulate

RUNS = int(os.environ.get("STANDIN_RUNS", "2000"))
MUTANT_RUNS = 300


class VotesTwice(Raft):
    """Mutant: grants any number of votes in a term."""

    def _promised_to_another(self, candidate: int) -> bool:
        return False


class TakesAnyRecord(Raft):
    """Mutant: accepts a record without checking the previous one."""

    def _fits(self, message: Replicate) -> bool:
        return True


class VotesForOldLogs(Raft):
    """Mutant: votes for a candidate whose log is outdated."""

    def _outdated(self, log_index: int, log_term: int) -> bool:
        return False


# The real oned's Raft quirks, except the two that break safety even if all server IDs are correct.
SAFE_QUIRKS = replace(RECORDED, stale_tail=False, borrowed_term=False)


def test_raft_safety_holds_under_random_faults() -> None:
    """Safety is tested for plain Raft, and with those quirks of the real oned that cost time but lose no writes."""
    cores = [partial(Raft, quirks=quirks) for quirks in (Quirks(), SAFE_QUIRKS)]
    results = [result for core in cores for result in run_many(partial(simulate, core=core), RUNS // 2)]
    broken = [result for result in results if result.violation]
    assert not broken, f"{len(broken)} of {RUNS} runs broke a check; the first: {broken[0]}"
    wanted = {
        "elections": 1.5,
        "commits": 4,
        "crashes": 1,
        "partitions": 1,
        "cut": 0.2,
        "doubled": 0.5,
    }
    assert_enough_faults(results, wanted)


@pytest.mark.parametrize(
    ("core", "check"),
    [
        (partial(VotesTwice, quirks=SAFE_QUIRKS), "election safety"),
        (partial(TakesAnyRecord, quirks=SAFE_QUIRKS), "log matching"),
        (partial(VotesForOldLogs, quirks=SAFE_QUIRKS), "leader completeness"),
        (partial(Raft, quirks=replace(SAFE_QUIRKS, stale_tail=True)), "state-machine safety"),
    ],
)
def test_each_raft_safety_check_catches_a_deliberately_broken_server(core: Core, check: str) -> None:
    found = Counter(
        result.violation for result in run_many(partial(simulate, core=core), MUTANT_RUNS) if result.violation
    )
    assert set(found) == {check}
    assert found[check] >= MUTANT_RUNS // 30


def test_deposed_leader_that_sends_a_record_in_the_newer_term_violates_raft_log_matching(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(raft, "BORROWED_TERM_RATE", 1.0)
    core = partial(Raft, quirks=replace(SAFE_QUIRKS, borrowed_term=True))
    found = Counter(result.violation for result in run_many(partial(simulate, core=core), 4 * MUTANT_RUNS))
    assert found["log matching"] >= 4


def test_simulation_is_deterministic() -> None:
    assert simulate(42) == simulate(42)


@pytest.mark.parametrize("seed", range(40))
def test_zone_recovers_after_faults_stop(seed: int) -> None:
    network = Network(seed, partial(Raft, quirks=SAFE_QUIRKS))
    network.run(4.0)
    before = max(network.checks.committed, default=0)
    network.calm(8.0)
    servers = [server for server in network.servers if server is not None]
    assert len(servers) == len(network.members)
    states = Counter(server.state for server in servers)
    assert states == {State.LEADER: 1, State.FOLLOWER: len(servers) - 1}
    last, _ = network.disks[0].last()
    assert last > before
    assert {disk.last() for disk in network.disks} == {network.disks[0].last()}
    assert {server.commit for server in servers} == {last}
    logs = [[disk.record(index) for index in range(last + 1)] for disk in network.disks]
    assert all(log == logs[0] for log in logs)
