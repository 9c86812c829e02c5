# SPDX-License-Identifier: Apache-2.0
"""Running agents report correctly and promptly while oned, MariaDB or a peer hangs, stops or is partitioned."""

from __future__ import annotations

import contextlib
import itertools
import os
import signal
import socket
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab.standin.tests.zone import Database
from tests.support.doubles.servers import full_backlog
from tests.support.pace import TIMEOUT_S, quickest, slowness
from tests.unit.plugins.daemons.health_agent.cost import measure, wait_for_startup
from tests.unit.plugins.daemons.health_agent.harness import (
    WAIT_TIMEOUT_S,
    Agent,
    ResponseTimer,
    assert_holds,
    isolate,
    wait_for,
    zone,
)

OK, UNAVAILABLE, DRAINING = 200, 503, 404


def term(agent: Agent) -> str:
    return agent.leads.read_text().strip() if agent.leads.exists() else ""


def refuses(agent: Agent, path: str, expected: str) -> bool:
    reply = agent.get(path)
    return reply.status == UNAVAILABLE and expected in reply.value["reason"]


def gaps(agent: Agent, since: float) -> list[float]:
    """Return the seconds between consecutive polls of the agent's oned."""
    others = ("one.zone.info", "one.system.version")
    polls = [moment for moment, method in list(agent.oned.calls) if moment > since and method not in others]
    return [later - earlier for earlier, later in itertools.pairwise(polls)]


@contextmanager
def stopped(database: Database) -> Iterator[None]:
    process = database._process
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)
        wait_for("the database", lambda: database.query("SELECT 1"))


def test_agents_of_a_healthy_zone_serve_status_health_and_metrics(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        _one, two, three = agents
        wait_for(
            "one leader", lambda: [agent.status_of("/leader") for agent in agents] == [OK, UNAVAILABLE, UNAVAILABLE]
        )
        assert refuses(two, "/leader", "one2 is follower in term 5")
        assert [term(agent) for agent in agents] == ["5", "", ""]
        # The agent also reports the state of its server's Raft log.
        schema = three.config["database"]["zone_schema"]
        three.database.query(
            "INSERT INTO logdb SELECT seq, 5, 'x', 0, 0, seq NOT IN (7, 9, 40) FROM seq_3_to_40", schema
        )
        wait_for("the log", lambda: three.get("/status").value["machine"]["log"])
        wait_for("credentials", lambda: all(agent.get("/status").value["machine"]["credentials"] for agent in agents))
        wait_for("a fresh status", lambda: three.get("/status").value["age"] < 1)
        status = three.get("/status").value
        assert status["machine"]["log"] == {
            "oldest": 3,
            "newest": 40,
            "applied": 39,
            "skipped": [7, 9],
            "skipped_count": 2,
            "terms": [[3, 5]],
        }
        assert (status["name"], status["version"], status["failure"]) == ("one3", "6.10.5", None)
        assert status["raft"]["state"] == "follower"
        assert [server["name"] for server in status["zone"]["servers"]] == ["one1", "one2", "one3"]
        assert status["machine"]["database"] == "ok"
        # Equal credentials give equal digests, and the password is not exposed.
        digests = {agent.get("/status").value["machine"]["credentials"] for agent in agents}
        assert len(digests) == 1
        assert len(str(digests.pop())) == 64
        assert "secret" not in str(status)
        # Every agent derives the same health from its peers' statuses.

        def read_health(agent: Agent) -> tuple[object, object]:
            health = agent.get("/health").value
            return health["codes"], health["age"] < 1 and (health["leader"] or {}).get("name")

        wait_for(
            "the health result", lambda: all(read_health(agent) == (["record_skipped"], "one1") for agent in agents)
        )
        for line in (
            *("nebula_leader 0", "nebula_term 5", "nebula_peers_seen 2", "nebula_skipped_records 2"),
            'nebula_problems{code="record_skipped"} 1',
        ):
            wait_for(line, lambda line=line: f"\n{line}\n" in three.get("/metrics").value["text"])  # type: ignore[misc]


def test_long_poll_is_answered_promptly_after_an_election(directory: Path, databases: list[Database]) -> None:
    """The balancer's request is already pending when the server is elected."""
    with zone(directory, databases) as agents, ThreadPoolExecutor(1) as balancer:

        def elected(turn: int) -> float:
            """Return the seconds until the next leader answers a one-second long poll with 200."""
            old, new = agents[turn % 3], agents[(turn + 1) % 3]
            wait_for(
                "the last leader", lambda: [agent.status_of("/leader") for agent in (old, new)] == [OK, UNAVAILABLE]
            )
            long_poll = balancer.submit(new.get, "/leader?wait_ms=1000", state="DOWN")
            time.sleep(0.2)
            old.oned.state, new.oned.state = "follower", "leader"
            for agent in agents:
                agent.oned.term = 6 + turn
            reply = long_poll.result()
            assert reply.seconds > 0.15, "the 503 is withheld"
            return reply.seconds if (reply.status, reply.value["term"]) == (OK, 6 + turn) else 1.0

        turns = itertools.count()
        assert quickest(lambda: elected(next(turns)), 0.7) < 0.7


def test_stopping_agent_waits_until_balancers_have_drained_it(directory: Path, databases: list[Database]) -> None:
    """If the agent exited at once, the balancers would abort open calls, as they do for a failed host."""
    with zone(directory, databases) as agents:
        one = agents[0]
        assert one.process is not None

        def ended() -> bool:
            return one.process is not None and one.process.poll() is not None

        assert one.get("/leader", state="UP; name=api/one1; node=lb1; scur=0/1").status == OK
        one.process.send_signal(signal.SIGTERM)
        wait_for("the new status", lambda: one.get("/server", state="").status == DRAINING)
        assert not ended(), "a balancer has not yet seen the stop"
        assert one.get("/leader", state="UP; name=api/one1; node=lb1; scur=1/1").status == DRAINING
        wait_for("the agent to exit", ended)


def test_newly_elected_leader_is_reported_only_briefly_unless_a_quorum_follows_it(
    directory: Path, databases: list[Database]
) -> None:
    """Right after an election the agent trusts its oned's leadership, although no peer is seen to follow it yet."""
    with zone(directory, databases) as agents:
        one, two, _three = agents
        one.oned.state = "follower"
        wait_for("no leader", lambda: refuses(one, "/leader", "one1 is follower in term 5"))
        two.oned.state, two.oned.term = "leader", 6
        wait_for("the new leader", lambda: two.status_of("/leader") == OK)
        wait_for("the confirmation to expire", lambda: refuses(two, "/leader", "only 1 of 3 servers"))


def test_partitioned_leader_refuses_calls_but_keeps_services_for_a_grace_period(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        with ResponseTimer(one) as timer, ThreadPoolExecutor(1) as pool:
            wait_for("confirmed leadership", lambda: one.status_of("/leader") == OK)
            isolate(agents, one)
            removal = pool.submit(wait_for, "the leader file's removal", lambda: term(one) == "")
            wait_for("the refusal", lambda: refuses(one, "/leader", "only 1 of 3 servers"))
            wait_for("the loss of quorum", lambda: refuses(one, "/server", "only 1 of 3 servers"))
            # Meanwhile the peers elect a new leader, unknown to the partitioned one.
            two.oned.state, two.oned.term, three.oned.term = "leader", 6, 6
            wait_for("the new leader", lambda: two.status_of("/leader") == OK)
            wait_for("the new leader's services", lambda: term(two) == "6")
            # The grace period is 3 s in these tests. It starts at the last poll that the peers answered, at most 1.2 s
            # before the partition, or the server would not have been leading.
            assert removal.result() > 1.5, "the leader's services must survive a short loss of quorum"
        timer.assert_fast()
        # After the partition heals, the agent learns of the new leader and reports its oned's state.
        one.oned.state, one.oned.term = "follower", 6
        for agent in agents:
            for relay in agent.relays:
                relay.reconnect()
        wait_for("the old leader to follow", lambda: refuses(one, "/leader", "one1 is follower in term 6"))
        wait_for("reads", lambda: one.status_of("/server") == OK)


def test_black_holed_peer_does_not_affect_the_others(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        with ResponseTimer(one) as timer:
            isolate(agents, three)
            assert_holds(lambda: (one.status_of("/leader"), two.status_of("/server")) == (OK, OK), 2.5)
            wait_for("the health result", lambda: one.get("/health").value["codes"] == ["server_unreachable"])
        timer.assert_fast()
        assert one.status_of("/leader") == OK
        assert term(one) == "5"


def test_hung_oned_is_reported_and_gets_few_calls(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        one.oned.max_in_flight = 0
        with ResponseTimer(one) as timer:
            one.oned.hung.set()
            hung = time.monotonic()
            wait_for("the refusal", lambda: refuses(one, "/leader", "last reported its state"))
            wait_for("no reads", lambda: refuses(one, "/server", "last reported its state"))
            # The peers elect a new leader.
            two.oned.state, two.oned.term, three.oned.term = "leader", 6, 6
            wait_for("the new leader", lambda: two.status_of("/leader") == OK)
            wait_for("the leader file's removal", lambda: term(one) == "")  # one1 sees the new leader
            time.sleep(max(hung + 4.5 - time.monotonic(), 0))
        timer.assert_fast()
        assert one.oned.max_in_flight <= 2, "one poll, and one call that waits for a slow response"
        assert len([moment for moment, _method in one.oned.calls if hung < moment < hung + 4.5]) <= 5
        # oned resumes, and still claims to be the leader.
        one.oned.hung.clear()
        assert_holds(lambda: one.status_of("/leader") == UNAVAILABLE, 1)
        one.oned.state, one.oned.term = "follower", 6
        wait_for("reads", lambda: one.status_of("/server") == OK)


def test_stopped_oned_is_reported_and_peers_poll_faster(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        with ResponseTimer(one) as timer:
            one.oned.stop()
            wait_for("the refusal", lambda: refuses(one, "/leader", "oned is not running on one1"))
            wait_for("no reads", lambda: refuses(one, "/server", "oned is not running on one1"))
            wait_for("the leader file's removal", lambda: term(one) == "")
            # Without a leader, the agents poll faster than every 0.25 s, to find the next one quickly.
            since = time.monotonic()
            wait_for("faster polls", lambda: sum(gap < 0.2 for gap in gaps(two, since)) >= 8)
            two.oned.state, two.oned.term, three.oned.term = "leader", 6, 6
            wait_for("the new leader", lambda: two.status_of("/leader") == OK)
        timer.assert_fast()
        status = one.get("/status").value
        assert (status["raft"], status["failure"]["kind"]) == (None, "refused")
        assert status["machine"]["database"] == "ok"
        assert "server_unreachable" in two.get("/health").value["codes"]


def test_restarting_oned_is_not_reported_as_leader_from_its_status_before_the_restart(
    directory: Path, databases: list[Database]
) -> None:
    """The peers still follow the restarting server, whose port now times out instead of refusing connections."""
    with zone(directory, databases) as agents:
        one = agents[0]
        one.oned.stop()
        wait_for("the refusal", lambda: refuses(one, "/leader", "oned is not running on one1"))
        with full_backlog(one.oned.port):
            wait_for(
                "oned to be reported as exited",
                lambda: refuses(one, "/leader", "it has exited and not responded since"),
            )
            assert one.status_of("/leader") == UNAVAILABLE


def test_oned_exit_during_a_poll_is_detected(directory: Path, databases: list[Database]) -> None:
    """No TCP reset arrives when oned exits, so the agent's open call hangs and only a new call detects the exit."""
    with zone(directory, databases) as agents:
        one = agents[0]
        one.oned.hung.set()
        wait_for("an open request", lambda: one.oned.waiting)
        one.oned.stop()
        wait_for("the refusal", lambda: refuses(one, "/leader", "oned is not running on one1"))


def test_frozen_database_blocks_writes_but_not_reads(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one, two, _three = agents
        with stopped(one.database), ResponseTimer(one) as timer:
            wait_for("the refusal", lambda: refuses(one, "/leader", "database"))
            # The fake oned responds from memory, and no other probe waits for the database.
            assert one.status_of("/server") == OK
            wait_for("a fresh status", lambda: one.get("/status").value["age"] < 1)
            wait_for("the new status", lambda: one.get("/status").value["machine"]["database"] == "dead")
            assert term(one) == "5", "the leader's services do not depend on its database"
            wait_for("the health result", lambda: "database_dead" in two.get("/health").value["codes"])
        timer.assert_fast()
        wait_for("writes again", lambda: one.status_of("/leader") == OK)


def test_dead_database_is_distinguished_from_one_that_rejects_writes(
    directory: Path, tmp_path: Path, databases: list[Database]
) -> None:
    own = Database(tmp_path)
    try:
        with zone(directory, [own, databases[0]]) as agents:
            one = agents[0]
            schema = one.config["database"]["schema"]
            own.query(
                f"CREATE TRIGGER `{schema}`.full BEFORE INSERT ON `{schema}`.probe "
                "FOR EACH ROW SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'the table is full'"
            )
            full = "the database does not accept writes: the table is full"
            wait_for("the refusal", lambda: refuses(one, "/leader", full))
            assert one.get("/status").value["machine"]["database"] == "refuses_writes"
            own.query(f"DROP TRIGGER `{schema}`.full")
            wait_for("writes again", lambda: one.status_of("/leader") == OK)
            with ResponseTimer(one) as timer:
                own._process.kill()
                own._process.wait(WAIT_TIMEOUT_S)
                wait_for("the refusal", lambda: refuses(one, "/leader", "does not accept writes: Can't conn"))
                assert one.get("/status").value["machine"]["database"] == "dead"
                assert one.status_of("/server") == OK
                time.sleep(0.7)
            timer.assert_fast()
    finally:
        if own._process.poll() is None:
            own.stop()


@pytest.mark.skipif(os.getuid() != 0, reason="mounting a file system needs root")
def test_full_disk_blocks_writes_until_space_is_freed(directory: Path, databases: list[Database]) -> None:
    disk = directory / "disk"
    disk.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "nebula-test", str(disk)], check=True)
    try:
        with zone(directory, databases, limits={"disk_bytes": 4 * 1024 * 1024}, disk=disk) as agents:
            one = agents[0]
            with ResponseTimer(one) as timer:
                (disk / "filler").write_bytes(b"x" * 6 * 1024 * 1024)
                wait_for("the refusal", lambda: refuses(one, "/leader", "bytes of disk space are free"))
                assert one.status_of("/server") == OK
                assert one.get("/status").value["machine"]["disk_free"] < 4 * 1024 * 1024
                (disk / "filler").unlink()
                wait_for("free disk space", lambda: one.status_of("/leader") == OK)
            timer.assert_fast()
    finally:
        subprocess.run(["umount", "--lazy", str(disk)], check=True)


def test_agent_that_resumes_after_a_freeze_never_reports_stale_leadership(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        one.freeze()
        two.oned.state, two.oned.term, three.oned.term = "leader", 6, 6
        wait_for("the new leader", lambda: two.status_of("/leader") == OK)
        # The agent is also partitioned, so at first it cannot learn of the new leader.
        for index in (1, 2):
            one.relays[index].disconnect()
        time.sleep(1.5)
        one.thaw()
        assert_holds(lambda: one.status_of("/leader") == UNAVAILABLE, 1.5)
        for index in (1, 2):
            one.relays[index].reconnect()
        wait_for("the agent to learn the new term", lambda: refuses(one, "/leader", "is in term 6"))
        assert term(one) == ""


def test_agent_restart_does_not_move_leader_services(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases, limits={"services": TIMEOUT_S}) as agents:
        one = agents[0]
        written = one.leads.stat().st_mtime_ns
        one.stop(signal.SIGTERM)
        assert term(one) == "5"
        one.start()
        wait_for("confirmed leadership", lambda: one.status_of("/leader") == OK)
        assert one.leads.stat().st_mtime_ns == written
        # An adopted leader file expires if no peer confirms the leadership.
        one.stop()
        one.config["limits"]["services"] = 3.0
        isolate(agents, one)
        one.start()
        wait_for("the leader file's removal", lambda: term(one) == "")


def test_agent_exits_for_a_restart_when_oned_keeps_rejecting_its_credentials(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one = agents[0]
        assert one.process is not None
        one.oned.password = "oneadmin:new"
        wait_for("the failure", lambda: (one.get("/status").value["failure"] or {}).get("kind") == "credentials")
        wait_for("the refusal", lambda: one.status_of("/leader") == UNAVAILABLE)
        assert one.status_of("/server") == UNAVAILABLE
        # The default timeout is longer than this test, so the agent keeps running and reports the cause.
        assert one.process.poll() is None
        one.stop()
        one.config["timeouts"] = {"refused": 0.5}
        one.start()
        assert one.process.wait(WAIT_TIMEOUT_S) == 75, "systemd restarts the agent with the current credentials"
        (directory / "one_auth").write_text("oneadmin:new\n")
        one.start()
        wait_for("confirmed leadership", lambda: one.status_of("/leader") == OK)
        time.sleep(1)
        assert one.process.poll() is None


def test_agent_notifies_systemd_of_readiness_and_liveness(directory: Path, databases: list[Database]) -> None:
    with (
        zone(directory, databases) as agents,
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd,
    ):
        one = agents[0]
        systemd.bind(str(directory / "notify"))
        systemd.settimeout(WAIT_TIMEOUT_S)
        one.stop()
        one.start(notify=directory / "notify")
        assert systemd.recv(1000) == b"READY=1"
        # Units that waited for READY=1 get a correct status from now on.
        wait_for("confirmed leadership", lambda: one.status_of("/leader") == OK)
        received: set[bytes] = set()

        def has_received(*expected: bytes) -> bool:
            received.add(systemd.recv(1000))
            return received.issuperset(expected)

        wait_for(
            "the systemd notifications", lambda: has_received(b"WATCHDOG=1", b"STATUS=one1 is the leader in term 5")
        )
        # The watchdog notifications stop when the agent hangs.
        one.freeze()
        systemd.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while systemd.recv(1000):
                continue
        systemd.settimeout(2.5)
        with pytest.raises(TimeoutError):
            systemd.recv(1000)


@pytest.mark.parametrize("invalid", [{"allowed": ["nobody"]}, {"session_file": "/nowhere"}])
def test_agent_exits_on_invalid_settings(
    directory: Path, databases: list[Database], invalid: dict[str, object], capfd: pytest.CaptureFixture[str]
) -> None:
    with zone(directory, databases, size=1) as agents:
        one = agents[0]
        one.stop()
        one.config.update(invalid)
        one.start()
        assert one.process is not None
        assert one.process.wait(WAIT_TIMEOUT_S) == 78
        assert f"{one.name}.json: " in capfd.readouterr().err


def test_agent_resource_usage_is_within_limits(directory: Path, databases: list[Database]) -> None:
    """Take the best of three measurements, because other load on the host evicts CPU caches."""
    with zone(directory, databases, production=True) as agents:
        one = wait_for_startup(agents)
        costs = [(measure(one, 4), slowness()) for _ in range(3)]
    best, slower = min(costs, key=lambda found: found[0].core / found[1])
    # The agent's target is 2% of a core (cost.py). On a busy host the same code takes 50% more CPU time.
    assert best.core < 0.03 * slower, (best, slower)
    assert best.megabytes < 40, best
    assert best.oned < 7, best
    # Each logged call adds 260 bytes to oned.log.
    assert sum(cost.logged for cost, _slower in costs) / len(costs) < 1, costs
