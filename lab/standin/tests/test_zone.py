"""oned processes with a real MariaDB: a solo server, and a zone of three that loses its leader or its quorum."""

from __future__ import annotations

import contextlib
import http.client
import re
import signal
import socket
import stat
import subprocess
import sys
import threading
import time
import xmlrpc.client
from itertools import count
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from lab.standin.oned import wire
from lab.standin.oned.server import post
from lab.standin.tests.zone import NUMBERS, SESSION, TIMEOUT_S, Database, Oned, leader_of, server_text, wait_for
from tests.support.zone.database import SKIPPED


def document(server: Oned, name: str) -> list[Any]:
    return server.call("one.document.allocate", f'NAME = "{name}"', 4200)


def names(maria: Database, server: Oned) -> list[str]:
    return [row[0] for row in maria.query("SELECT name FROM document_pool ORDER BY oid", server.name)]


def log_of(maria: Database, server: Oned) -> list[tuple[Any, ...]]:
    return maria.query("SELECT log_index, term, sqlcmd, fed_index, applied FROM logdb ORDER BY log_index", server.name)


def test_solo_server_reports_its_status_and_api_errors(solo: Oned) -> None:
    zone = ElementTree.fromstring(solo.call("one.zone.info", 0, False)[1])
    assert zone.findtext("TEMPLATE/ENDPOINT") == "http://localhost:2633/RPC2"
    assert solo.raft() == {
        "SERVER_ID": -1,
        "STATE": 0,
        "TERM": 0,
        "VOTEDFOR": -1,
        "COMMIT": 0,
        "LOG_INDEX": -1,
        "LOG_TERM": -1,
        "FEDLOG_INDEX": -1,
    }
    assert solo.call("one.zone.info", 0, False, session="oneadmin:wrong") == [
        False,
        "[one.zone.info] User couldn't be authenticated, aborting call.",
        256,
        -1,
        -1,
    ]
    with pytest.raises(xmlrpc.client.Fault, match="not defined"):
        solo.call("one.nosuch.method")
    with pytest.raises(xmlrpc.client.Fault, match="supposed to be integer"):
        solo.call("one.zone.info", "x")


def test_solo_server_manages_users_groups_and_documents(solo: Oned) -> None:
    assert solo.call("one.group.allocate", "red") == [True, 100, 0]
    assert solo.call("one.group.allocate", "red")[1:3] == [
        "[one.group.allocate] NAME is already taken by GROUP 100.",
        8192,
    ]
    assert solo.call("one.user.allocate", "eve", "pw", "core") == [True, 2, 0]
    assert solo.call("one.user.update", 2, 'A = "it\'s <&> \\ ]] ü"', 1) == [True, 2, 0]
    text = solo.call("one.user.info", 2, False)[1]
    assert ElementTree.fromstring(text).findtext("TEMPLATE/A") == "it's <&> \\ ]] ü"
    eve = {"session": "eve:pw"}
    assert solo.call("one.user.info", -1, False, **eve)[0] is True
    assert solo.call("one.group.allocate", "blue", **eve)[2] == 512
    assert solo.call("one.zone.raftstatus", **eve)[2] == 512
    assert solo.call("one.document.allocate", 'NAME = "mine"', 1, **eve) == [True, 0, 0]
    assert solo.call("one.document.update", 0, 'P = "2"', 1, **eve) == [True, 0, 0]
    found = ElementTree.fromstring(solo.call("one.document.info", 0, False)[1])
    assert (found.findtext("UNAME"), found.findtext("TEMPLATE/P")) == ("eve", "2")
    assert solo.call("one.document.delete", 0, False) == [True, 0, 0]
    assert solo.call("one.document.info", 0, False)[1:] == [
        "[one.document.info] Error getting document [0].",
        1024,
        0,
        -1,
    ]


def test_solo_server_manages_zone_servers_and_disables_the_zone(solo: Oned) -> None:
    for expected in (0, 1, 2):
        solo.call("one.zone.addserver", 0, 'SERVER=[NAME="n",ENDPOINT="http://192.0.2.1:2633/RPC2"]')
        ids = ElementTree.fromstring(solo.call("one.zone.info", 0, False)[1]).findall("SERVER_POOL/SERVER/ID")
        assert int(ids[-1].text or "") == expected
    assert solo.call("one.zone.delserver", 0, 1) == [True, 0, 0]
    assert solo.call("one.zone.delserver", 0, 1)[1:3] == ["[one.zone.delserver] SERVER not found in zone", 2048]
    assert solo.call("one.zone.addserver", 0, "<SERVER><NAME>n</NAME></SERVER>")[1:3] == ["[one.zone.addserver] ", 2048]
    assert solo.call("one.zone.resetserver", 0, 9) == [True, 0, 0]
    assert solo.call("one.zone.enable", 0, False) == [True, 0, 0]
    assert solo.call("one.zone.delserver", 0, 2)[1:3] == [
        "[one.zone.delserver] Cannot process request, zone disabled",
        8192,
    ]
    assert solo.call("one.zone.enable", 0, True) == [True, 0, 0]
    assert solo.call("one.zone.rename", 0, "lab") == [True, 0, 0]
    assert solo.call("one.zone.update", 0, 'ENDPOINT="http://192.0.2.9:2633/RPC2"', 1) == [True, 0, 0]
    zone = ElementTree.fromstring(solo.call("one.zone.info", 0, False)[1])
    assert (zone.findtext("NAME"), zone.findtext("TEMPLATE/ENDPOINT")) == ("lab", "http://192.0.2.9:2633/RPC2")


def test_first_start_writes_credentials_and_a_restart_keeps_them(solo: Oned) -> None:
    made = solo.root / "var/.one"
    assert {path.name for path in made.iterdir()} == {
        "one_auth",
        "one_key",
        "sunstone_auth",
        "oneflow_auth",
        "onegate_auth",
    }
    sizes = {path.name: path.stat().st_size for path in made.iterdir() if path.name != "one_auth"}
    assert sizes == {"one_key": 65, "sunstone_auth": 77, "oneflow_auth": 77, "onegate_auth": 77}
    assert {stat.S_IMODE(path.stat().st_mode) for path in made.iterdir() if path.name != "one_auth"} == {0o600}
    before = {path: path.read_bytes() for path in made.iterdir()}
    assert (made.parent / ".lock").read_text() == ""
    assert solo.stop() == 0
    assert not (made.parent / ".lock").exists()
    solo.start()
    assert {path: path.read_bytes() for path in made.iterdir()} == before
    assert solo.call("one.userpool.info")[1].count("<USER>") == 2


def test_missing_one_auth_prevents_startup(maria: Database, tmp_path: Path) -> None:
    server = Oned(tmp_path, f"bare{next(NUMBERS)}", maria)
    (server.root / "var/.one/one_auth").unlink()
    server.spawn()
    assert server.process is not None
    assert server.process.wait(TIMEOUT_S) == 255
    assert "one_auth cannot be read" in (server.root / "var/oned.log").read_text()


def test_system_config_shows_running_configuration(solo: Oned) -> None:
    root = ElementTree.fromstring(solo.call("one.system.config")[1])
    assert [child.tag for child in root] == sorted(child.tag for child in root)
    assert root.findtext("FEDERATION/SERVER_ID") == "-1"
    assert root.findtext("RAFT/BROADCAST_TIMEOUT_MS") == "100"
    assert root.findtext("API_LIST_ORDER") == "DESC"


def test_zone_keeps_equal_logs_and_all_writes_across_a_leader_failover(trio: list[Oned], maria: Database) -> None:
    written: list[str] = []

    def write(server: Oned, name: str) -> bool:
        answer = document(server, name)
        if answer[0]:
            written.append(name)
        return bool(answer[0])

    leader = leader_of(trio)
    assert leader is not None
    wait_for("the Raft hooks", lambda: leader.hooks() == ["follower", "leader"])
    for number in range(9):
        assert write(trio[number % 3], f"before-{number}")
    leader.kill()
    alive = [server for server in trio if server is not leader]
    tries = count()
    wait_for("a write after the leader's death", lambda: write(alive[0], f"after-{next(tries)}"))
    second = leader_of(alive)
    assert second is not None
    assert second.raft()["TERM"] > 1
    for number in range(5):
        assert write(alive[number % 2], f"more-{number}")
    leader.start()
    wait_for("the returned server to hear the leader", lambda: write(leader, "back"))
    last = second.raft()["LOG_INDEX"]
    wait_for("equal logs", lambda: all(s.raft()["COMMIT"] == s.raft()["LOG_INDEX"] == last for s in trio))
    wait_for("equal databases", lambda: all(names(maria, server) == written for server in trio))
    logs = [log_of(maria, server) for server in trio]
    assert logs[0] == logs[1] == logs[2]
    assert all(row[4] == 1 for row in logs[0])
    bodies = [maria.query("SELECT * FROM document_pool ORDER BY oid", server.name) for server in trio]
    assert bodies[0] == bodies[1] == bodies[2]
    assert len(written) == len(set(written))


def test_followers_accept_old_password_until_new_one_is_used(trio: list[Oned]) -> None:
    """From OpenNebula's source: a login is cached for 15 minutes, and only the leader clears that cache."""
    leader = leader_of(trio)
    assert leader is not None
    followers = [server for server in trio if server is not leader]
    new = {"session": "oneadmin:another"}

    def has_token(server: Oned, **session: str) -> bool:
        return bool(server.call("one.zone.info", 0, False, **session)[0])

    assert leader.call("one.user.passwd", 0, "not good")[1:3] == [
        "[one.user.passwd] Invalid password, character ' ' is not allowed",
        2048,
    ]
    assert leader.call("one.user.passwd", 0, "another") == [True, 0, 0]
    assert [has_token(server) for server in trio] == [server is not leader for server in trio]
    # Requests between servers use the current password in one_auth. A server that has not yet applied the change
    # rejects them.
    last = leader.raft(**new)["LOG_INDEX"]
    wait_for("the followers to commit the change", lambda: all(server.raft()["COMMIT"] >= last for server in followers))
    for server in trio:
        server.sign_as(new["session"])
    wait_for("the followers to reject the old password", lambda: not any(has_token(server) for server in followers))
    assert all(has_token(server, **new) for server in trio)
    assert followers[0].call("one.document.allocate", 'NAME = "after"', 4200, **new)[0] is True


def test_cluster_update_with_an_empty_template_changes_nothing(solo: Oned, maria: Database) -> None:
    before = solo.call("one.clusterpool.info")
    assert solo.call("one.cluster.update", 0, "", 1) == [True, 0, 0]
    assert solo.call("one.clusterpool.info") == before
    assert solo.call("one.cluster.update", 0, 'ZONE_OF = "tests"', 1) == [True, 0, 0]
    assert "<ZONE_OF><![CDATA[tests]]></ZONE_OF>" in solo.call("one.cluster.info", 0, False)[1]


def test_write_without_quorum_blocks_and_commits_later(trio: list[Oned], maria: Database) -> None:
    leader = leader_of(trio)
    assert leader is not None
    others = [server for server in trio if server is not leader]
    for server in others:
        server.kill()
    answers: list[list[Any]] = []
    waiting = threading.Thread(target=lambda: answers.append(document(leader, "pending")), daemon=True)
    waiting.start()
    wait_for("the record", lambda: leader.raft()["LOG_INDEX"] == leader.raft()["COMMIT"] + 1)
    assert leader.call("one.zone.info", 0, False)[0] is True
    assert leader.raft()["STATE"] == 3
    assert not answers
    for server in others:
        server.spawn()
    waiting.join(TIMEOUT_S)
    assert answers == [[True, 0, 0]]
    wait_for("all databases", lambda: all(names(maria, server) == ["pending"] for server in trio))


def restart_leader_with_pending_writes(trio: list[Oned], maria: Database, name: str) -> tuple[Oned, list[Oned], int]:
    """Kill a leader that has an unreplicated record, and restart it. Return it, the other servers and the record's
    index.
    """
    leader = leader_of(trio)
    assert leader is not None
    assert document(leader, f"{name}-before")[0] is True
    others = [server for server in trio if server is not leader]
    wait_for(
        "all databases to have the write",
        lambda: all(names(maria, server)[-1:] == [f"{name}-before"] for server in trio),
    )
    for server in others:
        server.kill()
    acknowledged: list[list[Any]] = []

    def write(number: int) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            acknowledged.append(document(leader, f"{name}-pending-{number}"))

    writers = [threading.Thread(target=write, args=(number,), daemon=True) for number in range(4)]
    for writer in writers:
        writer.start()
    wait_for("the record", lambda: leader.raft()["LOG_INDEX"] == leader.raft()["COMMIT"] + 1)
    tail = leader.raft()["LOG_INDEX"]
    leader.kill()
    for server in others:
        server.spawn()
    wait_for("a leader among the others", lambda: leader_of(others))
    for number in range(4):
        committed = f"{name}-committed-{number}"
        wait_for(committed, lambda committed=committed: document(others[0], committed)[0])  # type: ignore[misc]
    leader.spawn()
    last = others[0].raft()["LOG_INDEX"]
    wait_for("a fully committed log", lambda: leader.raft()["LOG_INDEX"] == leader.raft()["COMMIT"] == last)
    for writer in writers:
        writer.join(TIMEOUT_S)
    assert not acknowledged
    wait_for("the last record to be applied", lambda: log_of(maria, leader)[-1][4] == 1)
    return leader, others, tail


def test_former_leader_with_pending_writes_skips_record(trio: list[Oned], maria: Database) -> None:
    """As with the real oned, a server that skipped a record looks healthy, and only its own log shows the gap.

    The leader is killed so that, as in a partition, nothing reaches it. A frozen one would find the records in its
    sockets before any heartbeat that commits them.
    """
    for name in ("first", "second", "third", "fourth"):
        leader, others, tail = restart_leader_with_pending_writes(trio, maria, name)
        skipped = maria.query(SKIPPED, leader.name)
        # Heartbeats are ten times as frequent as retries. Only rarely does the record arrive first, so that none is
        # skipped.
        if skipped:
            break
    assert skipped == [(tail,)]
    assert [maria.query(SKIPPED, server.name) for server in others] == [[], []]
    terms = [[row[:4] for row in log_of(maria, server)] for server in trio]
    assert terms[0] == terms[1] == terms[2]
    # A restart does not repair the gap: oned continues after the highest applied record.
    assert leader.stop() == 0
    leader.start()
    assert document(others[0], "after")[0] is True
    wait_for("the last write", lambda: names(maria, leader)[-1] == "after")
    assert maria.query(SKIPPED, leader.name) == [(tail,)]


def test_call_forwarded_to_frozen_leader_times_out(trio: list[Oned]) -> None:
    leader = leader_of(trio)
    assert leader is not None
    assert leader.process is not None
    other = next(server for server in trio if server is not leader)
    leader.process.send_signal(signal.SIGSTOP)
    started = time.monotonic()
    answer = document(other, "x")
    assert 9 < time.monotonic() - started < 25
    assert (answer[0], answer[2]) == (False, 8192)
    # A call forwarded to a killed leader fails immediately. By now the zone has another leader.
    leader.kill()
    wait_for("a write", lambda: document(other, "y")[0])


def test_pending_write_fails_with_an_empty_message_when_the_leader_loses_leadership(trio: list[Oned]) -> None:
    leader = leader_of(trio)
    assert leader is not None
    for server in trio:
        if server is not leader:
            server.kill()
    answers: list[list[Any]] = []
    waiting = threading.Thread(target=lambda: answers.append(document(leader, "pending")), daemon=True)
    waiting.start()
    wait_for("the record", lambda: leader.raft()["LOG_INDEX"] == leader.raft()["COMMIT"] + 1)
    term = leader.raft()["TERM"]
    vote = wire.render_call("one.zone.voterequest", (SESSION, term + 5, 2, wire.I8(0), 0))
    assert wire.parse_answer(post(leader.endpoint, vote, 5))[1:4] == (
        "[one.zone.voterequest] Candidate's log is outdated",
        2048,
        term,
    )
    waiting.join(TIMEOUT_S)
    assert answers == [[False, "[one.document.allocate] ", 8192, -1, -1]]
    wait_for("an election", lambda: leader.raft()["STATE"] == 1)
    assert document(leader, "x")[1:3] == [
        "[one.document.allocate] Cannot process request, oned cluster in election mode",
        8192,
    ]
    assert leader.call("one.system.version")[2] == 8192
    assert leader.call("one.user.info", -1, False)[0] is True


def test_server_deleted_from_the_zone_can_be_added_again(trio: list[Oned]) -> None:
    leader = leader_of(trio)
    assert leader is not None
    victim = trio[2]
    assert victim is not leader
    victim.kill()
    assert leader.call("one.zone.delserver", 0, 2) == [True, 0, 0]
    assert leader.call("one.zone.addserver", 0, server_text(victim)) == [True, 0, 0]
    victim.configure(2)
    victim.start()
    assert document(leader, "x")[0] is True
    wait_for("the new member's log", lambda: victim.raft()["COMMIT"] == leader.raft()["COMMIT"])


def test_follower_cannot_catch_up_if_the_leader_purged_records_it_lacks(trio: list[Oned], maria: Database) -> None:
    leader = leader_of(trio)
    assert leader is not None
    stale = next(server for server in trio if server is not leader)
    stale.kill()
    for number in range(3):
        assert document(leader, f"missed-{number}")[0] is True
    maria.query(f"DELETE FROM logdb WHERE log_index < {leader.raft()['LOG_INDEX'] - 1}", leader.name)
    stale.start()
    wait_for("a write while a follower lags", lambda: document(leader, "after")[0])
    wait_for("the leader to log the error", lambda: "cannot be loaded" in (leader.root / "var/oned.log").read_text())
    assert names(maria, stale) == []


def test_leader_steps_down_when_oned_is_stopped(trio: list[Oned]) -> None:
    leader = leader_of(trio)
    assert leader is not None
    assert leader.stop() == 0
    wait_for("the follower hook", lambda: leader.hooks()[-1] == "follower")
    wait_for("a new leader", lambda: leader_of([server for server in trio if server is not leader]))


def test_invalid_raft_calls_are_rejected(trio: list[Oned]) -> None:
    leader = leader_of(trio)
    assert leader is not None
    follower = next(server for server in trio if server is not leader)
    term = follower.raft()["TERM"]

    def ask(method: str, *params: wire.Scalar) -> tuple[wire.Scalar, ...]:
        return wire.parse_answer(post(follower.endpoint, wire.render_call(method, params), 5))

    assert ask("one.zone.voterequest", SESSION, term - 1, 2, wire.I8(1), 1) == (
        False,
        "[one.zone.voterequest] Candidate's term is outdated",
        2048,
        term,
        -1,
    )
    heartbeat = (0, wire.I8(0), term - 1, wire.I8(0), 0, wire.I8(0), 0, wire.I8(-1), "")
    assert ask("one.zone.replicate", SESSION, *heartbeat)[1:4] == (
        f"[one.zone.replicate] Leader term ({term - 1}) is outdated ({term})",
        2048,
        term,
    )
    assert ask("one.zone.replicate", "oneadmin:wrong", *heartbeat)[2] == 256
    with pytest.raises(wire.Fault, match="64-bit integer"):
        ask("one.zone.voterequest", SESSION, 1, 2, 1, 1)
    assert ask("one.zone.fedreplicate", SESSION, wire.I8(0), wire.I8(0), "")[2] == 65536


def test_api_rejects_http_get_with_405(solo: Oned) -> None:
    answer = subprocess.run(
        ["curl", "--silent", "--include", f"http://127.0.0.1:{solo.port}/"], check=True, capture_output=True, text=True
    ).stdout
    assert answer.startswith("HTTP/1.1 405 Method Not Allowed")
    assert re.findall(r"(?m)^([A-Za-z-]+): ", answer) == ["Content-type", "Connection", "Date", "Server"]


def test_oned_listens_only_on_listen_address(solo: Oned) -> None:
    socket.create_connection(("127.0.0.1", solo.port), 5).close()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.2", solo.port), 5)


def test_connections_are_limited_by_max_conn(solo: Oned) -> None:
    """A client beyond MAX_CONN waits until another connection closes."""
    with contextlib.ExitStack() as ends:
        held = [socket.create_connection(("127.0.0.1", solo.port)) for _ in range(15)]
        for connection in held:
            ends.callback(connection.close)
        waiting = http.client.HTTPConnection("127.0.0.1", solo.port, timeout=1)
        ends.callback(waiting.close)
        waiting.request("GET", "/RPC2")
        with pytest.raises(TimeoutError):
            waiting.getresponse()
        held[0].close()
        assert solo.call("one.zone.info", 0, False)[0]


def test_version_output_identifies_the_test_double() -> None:
    command = [sys.executable, "-m", "lab.standin.oned", "-v"]
    done = subprocess.run(command, check=True, capture_output=True, text=True, cwd=Path(__file__).parents[3])
    assert "test double" in done.stdout


def test_leader_keeps_its_followers_while_its_database_hangs(trio: list[Oned], maria: Database) -> None:
    leader = wait_for("a leader", lambda: leader_of(trio))
    term = leader.raft()["TERM"]
    writer = threading.Thread(target=document, args=(leader, "held"))
    with maria.connect(leader.name) as session:
        session.cursor().execute("LOCK TABLES logdb READ")
        writer.start()
        writer.join(2 * trio[1].timers[0] / 1000)
        assert writer.is_alive()
        assert [server.raft()["TERM"] for server in trio if server is not leader] == [term, term]
    writer.join()


def test_database_error_of_a_follower_does_not_depose_the_leader(trio: list[Oned], maria: Database) -> None:
    leader = wait_for("a leader", lambda: leader_of(trio))
    follower, term = next(server for server in trio if server is not leader), leader.raft()["TERM"]
    failure = "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 1021"
    maria.query(f"CREATE TRIGGER full_disk BEFORE INSERT ON logdb FOR EACH ROW {failure}", follower.name)
    assert leader.call("one.group.allocate", "refused")[0] is True
    wait_for("the refusal", lambda: "refuses record" in (leader.root / "var/oned.log").read_text())
    maria.query("ALTER TABLE user_pool DROP COLUMN body", follower.name)
    assert follower.process is not None
    assert follower.process.wait(TIMEOUT_S) == -signal.SIGKILL
    assert leader.call("one.group.allocate", "after")[0] is True
    assert leader.raft()["TERM"] == term


def test_query_counts_a_users_documents(solo: Oned) -> None:
    def count() -> int:
        answer = solo.call("one.system.sqlquery", "SELECT COUNT(*) AS N FROM document_pool WHERE uid = 0")
        return int(ElementTree.fromstring(answer[1]).findtext("RESULT/ROW/N", ""))

    before = count()
    document(solo, "counted")
    assert count() == before + 1
