# SPDX-License-Identifier: Apache-2.0
"""Whose share a request uses, and the order of turns."""

from __future__ import annotations

import random
from collections import Counter

import pytest

from plugins.daemons.api_gate import shares
from plugins.daemons.api_gate.shares import SLOW_S, Kind, Queue, Sessions, Share, Ticket

ALICE, BOB = (Share(Kind.USER, "api", name) for name in ("alice", "bob"))
OPERATOR = Share(Kind.OPERATOR, "api", "oneadmin")


def add(queue, share, count=1, size=0):
    return [queue.add(Ticket(share, size)) for _ in range(count)]


def start(queue, now=0.0):
    return list(iter(lambda: queue.start_next(now), None))


def find(sessions, session, user="alice", address="192.0.2.1", is_service=False):
    return sessions.find_share(session, user, "api", address, is_service, "oneadmin:right")


def test_request_passes_a_busy_share_which_then_yields():
    queue = Queue(2, 8, 50)
    add(queue, ALICE, 150)
    first, _second = start(queue)
    add(queue, BOB)
    assert [ticket.share for ticket in start(queue)] == [BOB]
    queue.remove(first)
    assert start(queue) == []


def test_slow_requests_make_room_up_to_the_shares_limit():
    queue = Queue(2, 5, 50)
    add(queue, ALICE, 20)
    assert [len(start(queue, step * SLOW_S)) for step in range(4)] == [2, 2, 1, 0]


def test_half_of_the_connections_are_kept_for_first_requests_and_the_operator_needs_none():
    queue = Queue(100, 8, 8)
    add(queue, ALICE, 20)
    assert len(start(queue)) == 4
    for number in range(9):
        add(queue, Share(Kind.UNTRIED, address=str(number)))
    assert len(start(queue)) == 4
    add(queue, OPERATOR)
    assert [ticket.share for ticket in start(queue)] == [OPERATOR]


def test_shares_take_turns_at_a_full_resource():
    queue, order = Queue(1, 8, 1), []
    add(queue, ALICE, 9)
    add(queue, BOB, 2)
    for _ in range(5):
        (ticket,) = start(queue)
        order.append(ticket.share)
        queue.remove(ticket)
    assert order == [ALICE, BOB, ALICE, BOB, ALICE]


@pytest.mark.parametrize(("size", "room"), [(0, shares.SHARE_REQUESTS), (4 * shares.MIB, 4)])
def test_full_queue_still_accepts_modest_shares_and_the_operator(size, room):
    queue = Queue(2, 8, 50)
    assert add(queue, ALICE, room + 1, size) == [True] * room + [False]
    accepted = [sum(add(queue, Share(Kind.USER, user=str(number)), room, size)) for number in range(20)]
    assert sum(accepted) * size <= shares.QUEUE_BYTES
    assert sum(accepted) <= shares.QUEUE_REQUESTS
    assert add(queue, BOB, 2, 1000) == [True, False]
    assert all(add(queue, OPERATOR, 3, size))


@pytest.mark.parametrize("seed", range(5))
def test_limits_hold_and_every_request_runs_in_any_order_of_events(seed):
    chance, queue = random.Random(seed), Queue(2, 3, 6)
    everyone = [Share(Kind.USER, user=str(number)) for number in range(9)]
    waiting, running = [], []
    for step in range(2000):
        if step < 1000 and chance.random() < 0.6:
            waiting.append(Ticket(chance.choice(everyone), 10))
            assert queue.add(waiting[-1])
        elif waiting and chance.random() < 0.1:
            queue.move(chance.choice(waiting), chance.choice(everyone))
        elif running:
            queue.remove(running.pop(chance.randrange(len(running))))
        for ticket in start(queue, step * SLOW_S / 4):
            waiting.remove(ticket)
            running.append(ticket)
        assert len(running) <= 6
        assert max(Counter(ticket.share for ticket in running).values(), default=0) <= 3
    assert (waiting, running) == ([], [])
    assert not any(value for value in vars(queue).values() if not isinstance(value, int))


def test_only_a_session_that_oned_has_accepted_uses_the_users_share():
    sessions = Sessions()
    assert find(sessions, "alice:right") == Share(Kind.UNTRIED, "api", address="192.0.2.1")
    sessions.add_attempt("alice:right")
    sessions.add_verdict("alice:right", True)
    assert find(sessions, "alice:right", address="192.0.2.2") == ALICE
    assert find(sessions, "alice:wrong").user == ""
    sessions.add_verdict("alice:right", False)
    assert find(sessions, "alice:right") == Share(Kind.UNPROVEN, "api", address="192.0.2.1")


def test_wrong_passwords_displace_no_accepted_session():
    sessions = Sessions()
    sessions.add_verdict("alice:right", True)
    for number in range(shares.MAX_SESSIONS + 1):
        sessions.add_attempt(f"alice:{number}")
    assert (find(sessions, "alice:right"), find(sessions, "alice:0").kind) == (ALICE, Kind.UNTRIED)


def test_operator_and_the_services_users_are_known_from_the_start():
    sessions = Sessions()
    assert find(sessions, "oneadmin:right", "oneadmin") == OPERATOR
    assert find(sessions, "oneadmin:wrong", "oneadmin").kind is Kind.UNTRIED
    assert find(sessions, "serveradmin:alice:token", is_service=True) == ALICE
    assert find(sessions, "serveradmin:alice:token").kind is Kind.UNTRIED
    assert find(sessions, "serveradmin:typed", "serveradmin", is_service=True).kind is Kind.UNTRIED
    assert find(sessions, "serveradmin:serveradmin:token", "serveradmin", is_service=True).address == "192.0.2.1"


def test_spellings_of_a_name_have_one_share_but_users_of_two_domains_do_not():
    def share_of(name):
        return find(Sessions(), f"serveradmin:{name}:token", name, is_service=True)

    assert share_of("Alicé ") == ALICE
    assert share_of("alice@a.example") != share_of("alice@b.example")
