# SPDX-License-Identifier: Apache-2.0
"""A server that cannot serve makes way, but only for a quorum that can do better."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
    Failure,
    FailureKind,
    HostFacts,
    LogFacts,
    RaftStatus,
    ServerState,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.handover import HandoverRule, Progress
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import Limits, Observation

MIB = 2**20
LEADER = RaftStatus(0, ServerState.LEADER, 5, 0, 9000, 9000, 5, -1)
FOLLOWER = replace(LEADER, state=ServerState.FOLLOWER)
WELL = HostFacts(disk_free=9000 * MIB, disk_total=20000 * MIB)
FULL = replace(WELL, disk_free=MIB)
HUNG = replace(WELL, database=DatabaseState.DEAD, database_detail="Lost connection during query (timed out)")
DEAD = replace(HUNG, database_detail="Can't connect to MySQL server ([Errno 111] Connection refused)")
READ_ONLY = replace(WELL, database=DatabaseState.REFUSES_WRITES, database_detail="with the --read-only option")
TIMEOUT = Failure(FailureKind.TIMEOUT, "")
GONE = Failure(FailureKind.REFUSED, "")


class Server:
    def __init__(self):
        self.rule, self.now, self.seen, self.progress = HandoverRule(Limits()), 0, 0, Progress()
        self.run(1)

    def run(self, seconds, host=WELL, own=LEADER, failure=None, peer=FOLLOWER, peer_host=WELL, age=0, slow=""):
        """Poll every second, and return after how many oned was to be killed. `slow` progresses every 8 seconds."""
        kills = []
        for second in range(1, seconds + 1):
            self.now += 1
            peers = [(Observation("b", "b", FOLLOWER, self.now), WELL)]
            peers.append((Observation("c", "c", peer, self.now - age), peer_host))
            self.seen = self.seen if failure else self.now
            if host.writable:
                self.progress = self.progress._replace(write=self.now)
            if slow == "log":
                host = replace(host, log=LogFacts(0, 9000, second // 8))
            elif slow == "monitoring":
                host = replace(host, log=LogFacts(0, 9000 + second, 9000 + second))
            elif slow and second % 8 == 0:
                self.progress = self.progress._replace(**{slow: self.now})
            if self.rule.update(
                Observation("a", "a", own, self.seen, failure), host, peers, 3, self.progress, self.now
            ):
                kills.append(second)
        return kills


@pytest.mark.parametrize(
    "fault",
    [
        {"host": FULL},
        {"host": HUNG},
        {"host": READ_ONLY},
        {"failure": TIMEOUT},
        {"host": HUNG, "own": None, "failure": TIMEOUT},
        {"host": HUNG, "peer": replace(FOLLOWER, log_index=8999)},
    ],
)
def test_leader_hands_over_after_a_lasting_fault_but_not_after_short_ones(fault):
    server = Server()
    assert server.run(9, **fault) + server.run(1) + server.run(9, **fault) + server.run(1) == []
    assert server.run(60, **fault) == [10]


@pytest.mark.parametrize(
    "situation",
    [
        {"own": FOLLOWER, "peer": LEADER, "failure": TIMEOUT},
        {"host": replace(WELL, disk_free=None)},
        {"host": WELL, "failure": Failure(FailureKind.CREDENTIALS, "")},
        {"failure": GONE},
        {"peer_host": None},
        {"age": 30},
        {"peer_host": replace(WELL, disk_free=200 * MIB)},
        {"peer_host": HUNG},
        {"peer_host": replace(WELL, log=LogFacts(0, 9000, 9000, (7,), 1))},
        {"peer": replace(FOLLOWER, log_index=10)},
        {"peer": replace(FOLLOWER, term=4)},
        {"host": READ_ONLY, "own": FOLLOWER, "peer": LEADER, "peer_host": READ_ONLY},
    ],
)
def test_oned_keeps_running_unless_a_restart_helps(situation):
    assert Server().run(60, **{"host": FULL, **situation}) == []


def test_leader_may_be_the_last_to_recover_from_a_shared_stall():
    server = Server()
    assert server.run(120, HUNG, peer_host=HUNG) + server.run(8, HUNG) + server.run(60) == []


def test_time_for_which_the_agent_was_stalled_does_not_count():
    server = Server()
    server.now += 60
    assert server.run(8, HUNG) == []


def test_handovers_become_rarer_until_the_server_has_served_as_the_leader():
    server = Server()
    assert server.run(2200, HUNG) == [10, 310, 910, 2110]
    assert server.run(100, own=FOLLOWER, peer=LEADER) + server.run(30) + server.run(20, HUNG) == []
    assert server.run(60) + server.run(20, HUNG) == [10]


@pytest.mark.parametrize(("host", "after"), [(HUNG, 10), (READ_ONLY, 1)])
def test_follower_restarts_once_for_each_failure_of_its_database(host, after):
    server = Server()
    for _ in range(2):
        assert server.run(900, host, FOLLOWER, peer=LEADER) + server.run(1, WELL, FOLLOWER, peer=LEADER) == [after]


def test_follower_with_a_hung_database_backs_off_after_any_exit_until_it_has_served():
    server = Server()

    def relapse(serves_s):
        assert server.run(5, failure=GONE) + server.run(serves_s, WELL, FOLLOWER, peer=LEADER) == []
        return server.run(700, HUNG, FOLLOWER, peer=LEADER)

    assert [relapse(serves_s) for serves_s in (6, 6, 60)] == [[290], [590], [10]]


@pytest.mark.parametrize(
    ("host", "own", "peer", "after"),
    [
        (READ_ONLY, FOLLOWER, LEADER, 1),
        (DEAD, FOLLOWER, LEADER, 10),
        (HUNG, LEADER, replace(LEADER, term=6), 10),
        (HUNG, LEADER, FOLLOWER, 10),
    ],
)
def test_recent_exit_delays_neither_a_kill_that_protects_data_nor_a_handover(host, own, peer, after):
    server = Server()
    assert server.run(5, failure=GONE) + server.run(5, WELL, own, peer=peer) == []
    assert server.run(60, host, own, peer=peer) == [after]


def test_recent_exit_does_not_spare_a_leader_that_hangs_before_it_reports_its_election():
    server = Server()
    assert server.run(5, failure=GONE) + server.run(20, WELL, FOLLOWER) == []
    assert server.run(60, HUNG, FOLLOWER, TIMEOUT, peer=FOLLOWER) == [10]


@pytest.mark.parametrize(
    ("fault", "slow"),
    [
        ({"host": HUNG}, "slow_write"),
        ({"host": HUNG, "failure": TIMEOUT}, "slow_write"),
        ({"failure": TIMEOUT}, "slow_status"),
        ({"failure": TIMEOUT}, "log"),
    ],
)
def test_slow_leader_hands_over_only_after_two_minutes_or_when_it_hangs(fault, slow):
    server = Server()
    assert server.run(110, **fault, slow=slow) + server.run(110) == []
    assert server.run(200, **fault, slow=slow) == [120]
    server = Server()
    assert server.run(40, **fault, slow=slow) == []
    assert server.run(60, **fault) in ([9], [10])


def test_leader_with_a_hung_api_hands_over_although_monitoring_still_writes():
    assert Server().run(60, failure=TIMEOUT, slow="monitoring") == [10]


@pytest.mark.parametrize(("serves_s", "handovers"), [(1, 1), (24, 0)])
def test_slow_leader_stays_only_if_it_serves_for_half_of_the_time(serves_s, handovers):
    server = Server()
    assert sum(len(server.run(24, HUNG, slow="slow_write") + server.run(serves_s)) for _ in range(12)) == handovers


def test_slow_follower_is_killed_only_when_its_database_hangs():
    server = Server()
    assert server.run(800, HUNG, FOLLOWER, peer=LEADER, slow="slow_write") == []
    assert server.run(60, HUNG, FOLLOWER, peer=LEADER) == [10]


def test_leader_is_left_alone_while_its_database_and_oned_are_slow_in_turn():
    server = Server()
    assert server.run(30, failure=TIMEOUT, slow="slow_status") + server.run(1, HUNG, failure=TIMEOUT) == []
    assert server.run(24, HUNG, failure=TIMEOUT, slow="slow_write") + server.run(5, failure=TIMEOUT) == []


@pytest.mark.parametrize(
    ("host", "slow"), [(HUNG, "slow_status"), (replace(FULL, database=DatabaseState.DEAD), "slow_write")]
)
def test_progress_of_another_part_does_not_delay_a_handover(host, slow):
    assert Server().run(60, host, slow=slow) == [10]
