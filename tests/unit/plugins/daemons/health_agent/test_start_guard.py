# SPDX-License-Identifier: Apache-2.0
"""oned's start guard, run as by systemd with agents, fake oneds and a real MariaDB; and stopping a stale leader."""

from __future__ import annotations

import json
import os
import resource
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import Intervals

from lab.standin.tests.zone import Database
from tests.support.pace import slowness
from tests.unit.plugins.daemons.health_agent.harness import (
    AGENT,
    WAIT_TIMEOUT_S,
    Agent,
    assert_holds,
    isolate,
    wait_for,
    zone,
)

# Seconds without a quorum after which a leader is stopped in these tests.
NO_QUORUM_S = 2.0


def write_log(agent: Agent, terms: list[int], applied: int) -> None:
    """Write the Raft log and the zone document to a server's database, and its server ID to oned.conf."""
    schema = agent.config["database"]["zone_schema"]
    agent.database.query("DELETE FROM logdb", schema)
    rows = ", ".join(f"({index}, {term}, 'x', 0, 0, {index <= applied})" for index, term in enumerate(terms, 1))
    agent.database.query(f"INSERT INTO logdb VALUES (0, 0, 'first', 0, 0, 1), {rows}", schema)
    servers = "".join(
        f"<SERVER><ID>{item.server_id}</ID><NAME>{item.name}</NAME><ENDPOINT>{item.endpoint}</ENDPOINT></SERVER>"
        for item in agent.oned.zone
    )
    body = f"<ZONE><ID>0</ID><NAME>z</NAME><STATE>0</STATE><TEMPLATE/><SERVER_POOL>{servers}</SERVER_POOL></ZONE>"
    agent.database.query("CREATE TABLE IF NOT EXISTS zone_pool (oid INTEGER PRIMARY KEY, body MEDIUMTEXT)", schema)
    agent.database.query(f"REPLACE INTO zone_pool VALUES (0, '{body}')", schema)
    conf = f'FEDERATION = [ # SERVER_ID = -1\n  SERVER_ID = "{agent.oned.server_id}" ]\n'
    Path(agent.config["oned_conf"]).write_text(conf)


def read_child_cpu_time() -> float:
    """Return the CPU time of the child processes that have exited."""
    spent = resource.getrusage(resource.RUSAGE_CHILDREN)
    return spent.ru_utime + spent.ru_stime


def records(agent: Agent) -> list[int]:
    """Return the term of each record in a server's log."""
    rows = agent.database.query(
        "SELECT term FROM logdb WHERE log_index > 0 ORDER BY log_index", agent.config["database"]["zone_schema"]
    )
    return [int(row[0]) for row in rows]


def log_of(agent: Agent) -> dict[str, Any]:
    """Return the state of the Raft log that a server's agent reports."""
    log: dict[str, Any] = agent.get("/status").value["machine"]["log"] or {}
    return log


class Guard:
    """One run of the start guard, which precedes the start of oned."""

    def __init__(self, agent: Agent, **changes: object) -> None:
        path = agent.root / f"{agent.name}.guard.json"
        path.write_text(json.dumps(agent.config | changes))
        self._notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        notify_path = agent.root / f"{agent.name}.notify"
        notify_path.unlink(missing_ok=True)
        self._notify.bind(str(notify_path))
        self._notify.setblocking(False)
        self._notifications: list[str] = []
        self.process = subprocess.Popen(
            [sys.executable, "-I", "-B", str(AGENT), "guard", str(path)],
            env={"NOTIFY_SOCKET": str(notify_path), "PATH": os.environ["PATH"]},
            stderr=subprocess.PIPE,
            text=True,
        )

    def wait_for_output(self, seconds: float = WAIT_TIMEOUT_S) -> str:
        """Wait for the guard to succeed, and return its stderr."""
        _stdout, stderr = self.process.communicate(timeout=seconds)
        assert self.process.returncode == 0, stderr
        return str(stderr)

    def read_notifications(self) -> list[str]:
        """Return all notifications that the guard has sent to systemd so far."""
        with suppress(BlockingIOError):
            while True:
                self._notifications.append(self._notify.recv(4096).decode())
        return self._notifications


def set_up_deposed_leader(agents: list[Agent]) -> Agent:
    """Set up one1 as the leader of term 5, partitioned with two unapplied records, and one2 as that of term 6."""
    one, two, three = agents
    write_log(one, [4, 5, 5, 5, 5], applied=3)
    write_log(two, [4, 5, 5, 6, 6, 6], applied=6)
    write_log(three, [4, 5, 5, 6, 6, 6], applied=6)
    one.oned.stop()
    two.oned.state, two.oned.term, three.oned.term = "leader", 6, 6
    wait_for("the logs", lambda: all(log_of(agent).get("newest") == 6 for agent in (two, three)))
    return one


def test_uncommitted_raft_records_are_removed_before_oned_starts(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one = set_up_deposed_leader(agents)
        assert log_of(agents[1])["terms"] == [[0, 0], [1, 4], [2, 5], [4, 6]]
        output = Guard(one).wait_for_output()
        assert "Removing uncommitted records 4 to 5 of term 5: not in the log of one2 from term 6" in output
        assert records(one) == [4, 5, 5]
        # A second run of the guard finds no unapplied records.
        assert Guard(one).wait_for_output() == ""


def test_oned_may_start_without_peers_if_its_raft_log_is_fully_applied(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one = agents[0]
        write_log(one, [4, 5, 5], applied=3)
        isolate(agents, one)
        for agent in agents:
            agent.oned.stop()
        before = read_child_cpu_time()
        assert Guard(one).wait_for_output() == ""
        assert read_child_cpu_time() - before < slowness()
        assert records(one) == [4, 5, 5]


def test_start_guard_waits_for_a_quorum_reports_why_and_exits_on_sigterm(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one = set_up_deposed_leader(agents)
        isolate(agents, one)
        for agent in agents[1:]:
            agent.oned.hung.set()
        guard = Guard(one)
        held = wait_for_held(one)
        assert held["awaited"] == "majority"
        assert "one2 and one3 do not respond" in held["sentence"]
        problems = one.get("/health").value["problems"]
        assert [item["next_step"] for item in problems if item["code"] == "held_back"] == [
            "Start the unresponsive front-ends or repair the network. oned on one1 then starts automatically."
        ]
        wait_for("the guard's status notification", lambda: f"STATUS={held['sentence']}" in guard.read_notifications())
        # The guard notifies systemd last, so an agent may already have read the reason for the wait.
        wait_for(
            "a timeout extension",
            lambda: any(word.startswith("EXTEND_TIMEOUT_") for word in guard.read_notifications()),
        )
        assert records(one) == [4, 5, 5, 5, 5]
        guard.process.send_signal(signal.SIGTERM)
        guard.process.wait(WAIT_TIMEOUT_S)
        # The next start continues by itself once the partition heals.
        guard = Guard(one)
        wait_for_held(one)
        for agent in agents:
            for relay in agent.relays:
                relay.reconnect()
        assert "Removing uncommitted" in guard.wait_for_output()
        assert records(one) == [4, 5, 5]


def wait_for_held(agent: Agent) -> dict[str, str]:
    wait_for("the agent to report the wait", lambda: agent.get("/status").value["machine"]["held"])
    held: dict[str, str] = agent.get("/status").value["machine"]["held"]
    return held


def test_start_guard_delays_oned_until_the_peers_have_elected_a_leader(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        set_up_deposed_leader(agents)
        write_log(two, [4, 5, 5], applied=3)
        write_log(three, [4, 5, 5], applied=3)
        two.oned.state, two.oned.term, two.oned.index = "candidate", 7, 3
        wait_for("the logs", lambda: all(log_of(agent).get("newest") == 3 for agent in (two, three)))
        # Wait for one2's agent to report the new state, or the guard would still see one2 as the leader.
        wait_for("the candidate", lambda: two.get("/status").value["raft"]["state"] == "candidate")
        guard = Guard(one)
        assert wait_for_held(one)["awaited"] == "leader"
        # one2 has written no record yet, but already counts as the leader of a newer term.
        two.oned.state = "leader"
        two.oned.log_term = 5
        assert "not in the log of" in guard.wait_for_output()
        assert records(one) == [4, 5, 5]


def test_starting_oned_is_restarted_only_if_a_new_leader_lacks_its_records(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents:
        one, two, three = agents
        for agent, terms in ((one, [4, 5, 5, 5]), (two, [4, 5, 5]), (three, [4, 5, 5])):
            write_log(agent, terms, applied=2)
            agent.oned.stop()
        wait_for("the power cut", lambda: all(agent.get("/status").value["raft"] is None for agent in agents))
        for agent in (one, three):
            assert "the zone has no quorum without this server" in Guard(agent).wait_for_output()
        kill_one, kill_three = (Path(agent.config["outlived_file"]) for agent in (one, three))
        assert not kill_one.exists()
        write_log(two, [4, 5, 5, 6], applied=4)
        wait_for("the request to kill oned", kill_one.exists)
        assert "Removing uncommitted record 4" in Guard(one).wait_for_output()
        wait_for("the end of the request", lambda: not kill_one.exists())
        assert not kill_three.exists()


def test_oned_may_start_on_all_servers_after_a_power_failure(directory: Path, databases: list[Database]) -> None:
    """No oned is running. A host counts toward the start guard's quorum even if its agent is down too."""
    with zone(directory, databases) as agents:
        for agent in agents:
            write_log(agent, [4, 5, 5, 5], applied=3)
            agent.oned.stop()
        agents[2].stop()
        wait_for("the agent to notice that oned stopped", lambda: agents[0].get("/status").value["raft"] is None)
        for guard in [Guard(agent) for agent in agents]:
            assert "the zone has no quorum without this server" in guard.wait_for_output()
        assert [records(agent) for agent in agents] == [[4, 5, 5, 5]] * 3


@pytest.mark.parametrize("why", ["solo", "one server", "no zone yet", "no tables yet"])
def test_oned_may_start_if_there_is_no_multi_server_zone(directory: Path, databases: list[Database], why: str) -> None:
    with zone(directory, databases, size=1) as agents:
        (one,) = agents
        write_log(one, [4, 5, 5, 5], applied=3)
        one.oned.stop()
        schema = one.config["database"]["zone_schema"]
        if why == "solo":
            Path(one.config["oned_conf"]).write_text("FEDERATION = [\n  SERVER_ID = -1 ]\n")
        elif why == "no zone yet":
            one.database.query("DELETE FROM zone_pool", schema)
        elif why == "no tables yet":
            one.database.query("DROP TABLE logdb", schema)
        Guard(one).wait_for_output()


def test_start_guard_delays_oned_until_the_database_responds(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one = set_up_deposed_leader(agents)
        later = directory / "later.sock"
        guard = Guard(one, database=one.config["database"] | {"socket": str(later)})
        reason = "STATUS=Waiting for the database: MariaDB does not run."
        wait_for("the guard's status notification", lambda: reason in guard.read_notifications())
        assert guard.process.poll() is None
        later.symlink_to(one.database.socket)
        assert "Removing uncommitted" in guard.wait_for_output()
        assert records(one) == [4, 5, 5]


def test_start_guard_removes_no_raft_record_while_oned_is_running(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases) as agents:
        one = set_up_deposed_leader(agents)
        one.oned.start()
        guard = Guard(one)
        _stdout, stderr = guard.process.communicate(timeout=WAIT_TIMEOUT_S)
        assert guard.process.returncode == 1
        assert "an oned is running outside systemd" in stderr
        assert records(one) == [4, 5, 5, 5, 5]


# Tests of stopping a leader that has no quorum


def test_leader_without_quorum_is_marked_for_systemd_to_stop(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases, limits={"outlived": NO_QUORUM_S}) as agents:
        one, two, three = agents
        write_log(one, [4, 5, 5, 5], applied=3)
        isolate(agents, one)
        # The peers' agents are unreachable, but their oneds still follow, so the leader is healthy.
        assert_holds(lambda: not one.outlived.exists(), 2.5 * NO_QUORUM_S)
        # Both peers were following at the last poll, at most NO_QUORUM_S / 2 seconds ago.
        two.oned.hung.set()
        three.oned.hung.set()
        assert wait_for("the stop marker", one.outlived.exists) > NO_QUORUM_S / 4
        # Once systemd has stopped oned, the agent must remove the marker, or systemd would stop the next oned too.
        one.oned.stop()
        wait_for("the stop marker's removal", lambda: not one.outlived.exists())


def test_leader_is_not_stopped_while_a_second_server_joins(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases, size=2, limits={"outlived": 0.5}) as (one, two):
        write_log(one, [4, 5, 5, 5], applied=3)
        two.oned.stop()
        wait_for("the loss of quorum", lambda: one.status_of("/leader") != 200)
        assert_holds(lambda: not one.outlived.exists(), 3)


def test_leader_is_not_stopped_while_its_followers_are_busy_with_their_logs(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases, limits={"outlived": NO_QUORUM_S}) as agents:
        one, two, three = agents
        write_log(one, [4, 5, 5, 5], applied=3)
        isolate(agents, one)
        two.oned.log_busy = three.oned.log_busy = True
        assert_holds(lambda: not one.outlived.exists(), 2.5 * NO_QUORUM_S)


@pytest.mark.parametrize("why", ["no unapplied records", "the follower state"])
def test_quorum_loss_does_not_stop_a_follower_or_a_leader_without_unapplied_records(
    directory: Path, databases: list[Database], why: str
) -> None:
    with zone(directory, databases, limits={"outlived": 0.5}) as agents:
        one, two, three = agents
        if why == "the follower state":
            one.oned.state = "follower"
            wait_for("the follower state", lambda: one.get("/status").value["raft"]["state"] == "follower")
        write_log(one, [4, 5, 5, 5], applied=4 if why == "no unapplied records" else 3)
        isolate(agents, one)
        for agent in (two, three):
            agent.oned.hung.set()
        assert_holds(lambda: not one.outlived.exists(), 3)


def test_agent_restarts_do_not_stop_the_leader(directory: Path, databases: list[Database]) -> None:
    with zone(directory, databases, limits={"outlived": 1.0}) as agents:
        one = agents[0]
        write_log(one, [4, 5, 5, 5], applied=3)
        for agent in [*agents[1:], one]:
            agent.stop()
            time.sleep(0.7)
            assert not one.outlived.exists()
            agent.start()
            wait_for("the agent to respond", lambda: agent.status_of("/status") == 200)  # noqa: B023
        time.sleep(1.5)
        assert not one.outlived.exists()


# Tests of fencing a leader that was frozen


def test_frozen_leader_stays_fenced_until_its_oned_restarts(directory: Path, databases: list[Database]) -> None:
    """The leader misses the election while frozen. After it resumes, its peers tell it to stop oned."""
    with zone(directory, databases, limits={"outlived": 1.0}) as agents:
        one, two, three = agents
        wait_until_leader_is_known(agents, "one1")
        one.freeze()
        try:
            # The peers fence the frozen leader as soon as it counts as unresponsive, which is before the election ends.
            wait_for("the fences", lambda: fenced(two) == fenced(three) == ["one1"])
            two.oned.state, two.oned.term, three.oned.term = "leader", one.oned.term + 1, one.oned.term + 1
            wait_for("the new leader", lambda: two.status_of("/leader") == 200)
        finally:
            one.thaw()
        wait_for("the stop marker", one.outlived.exists)
        # The old leader stays fenced after stepping down, because its oned still holds the same Raft records.
        one.oned.state, one.oned.term = "follower", two.oned.term
        assert_holds(lambda: fenced(two) == fenced(three) == ["one1"], 1.0)
        one.set_start_id("second")
        wait_for("the fence to be lifted", lambda: fenced(two) == fenced(three) == [])
        wait_for("the stop marker's removal", lambda: not one.outlived.exists())


def test_deposed_leader_is_stopped_although_its_agent_restarts(directory: Path, databases: list[Database]) -> None:
    """After a long freeze, systemd's watchdog kills the agent before it has heard its peers."""
    with zone(directory, databases, limits={"outlived": 1.0}) as agents:
        one, two, three = agents
        # Unlike a relay, the agent's own port refuses connections.
        for agent in (two, three):
            agent.stop()
            agent.config["peers"][0]["port"] = one.port
            agent.start()
            wait_for("the agent", lambda: agent.status_of("/server") == 200)  # noqa: B023
        wait_until_leader_is_known(agents, "one1")
        one.freeze()
        wait_for("the fences", lambda: fenced(two) == fenced(three) == ["one1"])
        two.oned.state, two.oned.term, three.oned.term = "leader", 6, 6
        wait_for("the new leader", lambda: two.status_of("/leader") == 200)
        one.stop()
        one.oned.state, one.oned.term = "follower", 6
        assert_holds(lambda: fenced(two) == fenced(three) == ["one1"], 2.0)
        one.start()
        wait_for("the stop marker", one.outlived.exists)


def test_frozen_leader_is_unfenced_when_it_resumes_before_another_is_elected(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases, limits={"outlived": 0.5}) as agents:
        one, two = agents[:2]
        wait_until_leader_is_known(agents, "one1")
        one.freeze()
        try:
            wait_for("the fence", lambda: fenced(two) == ["one1"])
        finally:
            one.thaw()
        wait_for("the fence to be lifted", lambda: fenced(two) == [])
        assert not one.outlived.exists()


def wait_until_leader_is_known(agents: list[Agent], leader: str) -> None:
    """Wait until every agent has heard from all peers and knows the leader."""

    def knows_leader(agent: Agent) -> bool:
        health = agent.get("/health").value
        return (health["leader"] or {}).get("name") == leader and not any(it["failure"] for it in health["servers"])

    since = [time.monotonic()]

    def is_stable() -> bool:
        if not all(map(knows_leader, agents)):
            since[0] = time.monotonic()
        # A peer first heard after the leader's last response is no evidence that the leader is unresponsive.
        return time.monotonic() - since[0] > 2 * Intervals().peers

    wait_for("all agents to know the leader", is_stable)


def fenced(agent: Agent) -> list[str]:
    """Return the peers that this agent has asked root to block from its oned."""
    return agent.fence.read_text().split() if agent.fence.exists() else []


@pytest.mark.parametrize(
    ("fault", "cause"), [("FLUSH TABLES WITH READ LOCK", "locked"), ("SET GLOBAL read_only = 1", "read-only")]
)
def test_oned_starts_only_when_its_database_accepts_writes(
    directory: Path, databases: list[Database], fault: str, cause: str
) -> None:
    with zone(directory, databases, size=1) as (one,), one.database.connect() as session:
        write_log(one, [4, 5, 5], applied=3)
        session.cursor().execute(fault)
        try:
            guard = Guard(one)
            wait_for("the guard", lambda: any(cause in line for line in guard.read_notifications()))
            assert_holds(lambda: guard.process.poll() is None, 1.0)
        finally:
            session.cursor().execute("UNLOCK TABLES")
            session.cursor().execute("SET GLOBAL read_only = 0")
        guard.wait_for_output()


def test_leader_with_a_locked_database_is_fenced_if_it_cannot_be_killed(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, [databases[0], databases[1], databases[1]]) as agents:
        one, two, three = agents
        wait_until_leader_is_known(agents, "one1")
        with one.database.connect() as session:
            session.cursor().execute("FLUSH TABLES WITH READ LOCK")
            wait_for("the stop marker", one.outlived.exists, 15 + WAIT_TIMEOUT_S)
            wait_for("the fences", lambda: fenced(two) == fenced(three) == ["one1"], 10 + WAIT_TIMEOUT_S)
            one.set_start_id("second")
            wait_for("the fences to be lifted", lambda: fenced(two) == fenced(three) == [])
        assert not any(agent.outlived.exists() for agent in agents)


def test_raft_log_is_checked_although_mariadb_restarts_while_the_guard_waits(
    directory: Path, databases: list[Database]
) -> None:
    with zone(directory, databases) as agents, agents[0].database.connect() as session:
        one, path, cursor = set_up_deposed_leader(agents), directory / "hung.sock", session.cursor()
        cursor.execute(f"LOCK TABLES {one.config['database']['zone_schema']}.logdb READ")
        with socket.socket(socket.AF_UNIX) as hung:
            hung.bind(str(path))
            hung.listen()
            hung.settimeout(WAIT_TIMEOUT_S)
            guard = Guard(one, database=one.config["database"] | {"socket": str(path)})
            hung.accept()[0].close()
        path.unlink()
        path.symlink_to(one.database.socket)
        waiting = "SELECT id FROM information_schema.processlist WHERE info LIKE 'SET STATEMENT lock_wait%'"
        wait_for("the guard's test write", lambda: cursor.execute(waiting) > 0)
        cursor.execute(f"KILL {cursor.fetchall()[0][0]}")
        cursor.execute("UNLOCK TABLES")
        assert "Removing uncommitted" in guard.wait_for_output()
