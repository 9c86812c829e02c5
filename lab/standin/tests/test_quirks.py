"""Each emulated bug of the real oned (raft.Quirks), tested both enabled and disabled.

Raft's own quirks are tested in the simulated network, and the others with oned and its database. Stale tails are
covered in test_raft.py and simulated/, and colliding elections in simulated/.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

import pytest

from lab.standin.oned.raft import RECORDED, Quirks, Raft, State, Timers
from lab.standin.tests.simulated.network import Core, Network, simulate
from lab.standin.tests.zone import NUMBERS, SESSION, TIMEOUT_S, Database, Oned, leader_of, server_text, wait_for

TIMERS = [Timers(timeout, 0.5, 0.0, 0.05) for timeout in (2.0, 3.0, 4.0, 5.0)]


def without(quirk: str) -> Quirks:
    return dataclasses.replace(RECORDED, **{quirk: False})


def zone_with_leader(core: Callable[..., Raft], timers: Sequence[Timers] = TIMERS[:3]) -> tuple[Network, int]:
    """Return a zone that has had a leader for a while, and that leader."""
    network = Network(1, core, timers, call_timeout=0.5)
    network.run(10.0)
    leader = network.leader()
    assert leader is not None
    return network, leader


@pytest.mark.parametrize(("quirks", "state"), [(RECORDED, State.LEADER), (without("hanging_writes"), State.FOLLOWER)])
def test_leader_without_quorum_stays_leader(quirks: Quirks, state: State) -> None:
    network, leader = zone_with_leader(partial(Raft, quirks=quirks))
    network.lose(leader, "cut")
    network.run(network.now + 3.0)
    server = network.servers[leader]
    assert server is not None
    assert server.state is state
    # Writes accepted without a quorum stay in the log, and are committed if the server leads again.
    assert network.disks[leader].last()[0] > server.commit


@pytest.mark.parametrize(("quirks", "least", "most"), [(RECORDED, 5, 50), (without("deleted_servers"), 0, 0)])
def test_server_deleted_from_the_zone_keeps_raising_the_raft_term(quirks: Quirks, least: int, most: int) -> None:
    """On a real oned that was deleted from its zone, the term rose from 53 to 66 in 27 s."""
    network, leader = zone_with_leader(partial(Raft, quirks=quirks), TIMERS)
    deleted = next(me for me in network.members if me != leader)
    for me, server in enumerate(network.servers):
        if server is not None and me != deleted:
            network._step(me, partial(server.set_members, set(network.members) - {deleted}))
    before = network.disks[leader].term
    network.run(network.now + 27.0)
    assert least <= max(network.disks[me].term for me in network.members if me != deleted) - before <= most


def test_duplicate_server_id_elects_leader_without_quorum() -> None:
    """The server with the duplicate ID requests a vote from its own endpoint, as if from a peer, and gets it."""

    core: Core = partial(Raft, quirks=without("stale_tail"))

    def doubled(me: int, *arguments: object) -> Raft:
        return core(1 if me == 2 else me, *arguments)

    found = [simulate(seed, doubled).violation for seed in range(60)]
    assert found.count("leader completeness") > 5


def test_oned_double_starts_with_a_wrong_server_id_only_when_it_emulates_that_bug(trio: list[Oned]) -> None:
    victim = next(server for server in trio if server is not leader_of(trio))
    victim.kill()
    victim.configure((trio.index(victim) + 1) % 3)
    victim.without = "any_server_id"
    victim.spawn()
    assert victim.process is not None
    assert victim.process.wait(TIMEOUT_S) == 255
    assert "SERVER_ID is" in (victim.root / "var/oned.log").read_text()
    victim.without = ""
    victim.start()
    assert victim.raft()["SERVER_ID"] != trio.index(victim)


def groups(maria: Database, server: Oned) -> list[str]:
    return [name for (name,) in maria.query("SELECT name FROM group_pool WHERE oid > 99", server.name)]


def test_member_started_in_solo_mode_diverges_but_looks_healthy(trio: list[Oned], maria: Database) -> None:
    leader = leader_of(trio)
    assert leader is not None
    solo = next(server for server in trio if server is not leader)
    solo.kill()
    solo.configure(-1)
    solo.without = "solo_writes"
    solo.start()
    assert solo.call("one.group.allocate", "own")[2] == 8192
    solo.kill()
    solo.without = ""
    solo.start()
    assert solo.call("one.group.allocate", "own")[0] is True
    assert leader.call("one.document.allocate", 'NAME = "the zone\'s"', 4200)[0] is True
    wait_for("the leader's record", lambda: maria.query("SELECT name FROM document_pool", solo.name))
    solo.kill()
    solo.configure(trio.index(solo))
    solo.start()
    assert leader.call("one.cluster.update", 0, "", 1)[0] is True
    last = leader.raft()["LOG_INDEX"]
    wait_for("a fully committed log", lambda: solo.raft()["COMMIT"] == solo.raft()["LOG_INDEX"] == last)
    assert (groups(maria, solo), groups(maria, leader)) == (["own"], [])


def test_adding_a_zone_server_twice_creates_a_duplicate_entry(solo: Oned) -> None:
    assert [solo.call("one.zone.addserver", 0, server_text(solo))[1] for _ in range(3)] == [0, 0, 0]
    assert solo.call("one.zone.info", 0, False)[1].count("<SERVER>") == 3
    assert solo.stop() == 0
    solo.without = "added_twice"
    solo.start()
    assert solo.call("one.zone.addserver", 0, server_text(solo))[1] == 0
    assert solo.call("one.zone.addserver", 0, 'SERVER=[NAME="n",ENDPOINT="http://192.0.2.1:2633/RPC2"]')[1] == 3
    assert solo.call("one.zone.info", 0, False)[1].count("<SERVER>") == 4


def indexes(maria: Database, server: Oned) -> list[int]:
    return [index for (index,) in maria.query("SELECT log_index FROM logdb ORDER BY log_index", server.name)]


def test_raft_log_is_purged_even_if_a_follower_lags(trio: list[Oned], maria: Database) -> None:
    leader = leader_of(trio)
    assert leader is not None
    stale = next(server for server in trio if server is not leader)
    stale.kill()
    others = [server for server in trio if server is not stale]
    for server in others:
        server.log = "LOG_RETENTION = 3, LOG_PURGE_TIMEOUT = 1"
        server.configure(trio.index(server))
        server.stop()
        server.spawn()
    for number in range(5):
        wait_for("a write", lambda number=number: others[0].call("one.group.allocate", f"g{number}")[0])  # type: ignore[misc]
    wait_for("the purge", lambda: all(len(indexes(maria, server)) == 3 for server in others))
    frozen = indexes(maria, stale)[-1]
    stale.start()
    assert others[0].call("one.group.allocate", "after")[0] is True
    wait_for("the leader to log the error", lambda: any("cannot be loaded" in log(server) for server in others))
    assert stale.raft()["LOG_INDEX"] == frozen
    # A restart recreates record 0, so the lowest index does not show how far back the log goes.
    others[1].stop()
    others[1].log = "LOG_RETENTION = 3, LOG_PURGE_TIMEOUT = 600"
    others[1].configure(trio.index(others[1]))
    others[1].start()
    assert indexes(maria, others[1])[0] == 0


def log(server: Oned) -> str:
    return (server.root / "var/oned.log").read_text()


def test_peer_that_rejects_the_password_raises_the_term_to_the_maximum(trio: list[Oned]) -> None:
    """Observed on the real oned, after oneadmin's password changed and one_auth was not updated."""

    def forgets_its_password(quirk: str) -> Oned:
        for server in trio:
            server.kill()
            server.sign_as(SESSION)
            server.without = quirk
            server.spawn()
        leader: Oned = wait_for("a leader", lambda: leader_of(trio))
        leader.sign_as("oneadmin:wrong")
        return leader

    old = forgets_its_password("refused_credentials")
    wait_for("another leader", lambda: leader_of(trio) not in {None, old})
    assert max(server.raft()["TERM"] for server in trio) < 100
    old = forgets_its_password("")
    wait_for("the highest term", lambda: old.raft()["TERM"] == 2**32 - 1)


def test_oned_double_does_not_start_if_told_to_disable_an_unknown_quirk(maria: Database, tmp_path: Path) -> None:
    server = Oned(tmp_path, f"none{next(NUMBERS)}", maria)
    server.without = "nonsense"
    server.spawn()
    assert server.process is not None
    assert server.process.wait(TIMEOUT_S) == 255
    assert "names nonsense: the traps are stale_tail" in log(server)
