# SPDX-License-Identifier: Apache-2.0
"""The login guard between oned and its authentication driver. The messages are those of OpenNebula 7.4.0."""

from __future__ import annotations

import base64
import queue
import random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.login_guard.admission import (
    EXPIRY_S,
    MAX_RUNNING,
    MAX_WAITING,
    Admission,
)
from ansible_collections.nebula.ha.plugins.daemons.login_guard.policy import is_outage, resolve
from ansible_collections.nebula.ha.plugins.daemons.login_guard.relay import Relay

BASES = ["dc=example,dc=org", "dc=ad,dc=example,dc=org"]
GROUPS = {"users": "1", "research": "100", "r+d": "101"}
ALICE = "uid=alice,dc=example,dc=org"
TIMED_OUT = "Trying LDAP server aCommunication timed out with LDAP aCould not authenticate user alice"
BAD_PASSWORD = "Trying LDAP server aBad user/passwordCould not authenticate user alice"


def request(number, driver="ldap", uid=5, stored=ALICE, password=b"secret"):
    return f"AUTHENTICATE {number} {uid} {driver} alice {stored} {base64.b64encode(password).decode()}\n".encode()


class Guard:
    """A relay, with the lines that it has sent to each side."""

    def __init__(self):
        self.driver, self.oned = queue.Queue(), queue.Queue()
        self.relay = Relay(self.driver.put, self.oned.put, lambda login, text: resolve(login, text, BASES, GROUPS))

    def respond(self, number, text):
        self.relay.handle_response(f"AUTHENTICATE {text.replace(' ', f' {number} ', 1)}\n".encode())
        return self.oned.get(timeout=60).decode().strip()


def test_unknown_user_goes_to_the_ldap_driver_and_gets_group_ids_in_the_inventory_order():
    guard = Guard()
    guard.relay.handle_request(request(7, "default", -1, "-"))
    assert guard.driver.get_nowait() == request(7, "ldap", -1, "-")
    response = guard.respond(7, f"SUCCESS ldap alice {ALICE} 2/member/research 0/member/gone 1/admin/r%2Bd")
    assert response == f"AUTHENTICATE SUCCESS 7 ldap alice {ALICE} *101 100"


@pytest.mark.parametrize(
    ("result", "cause"),
    [
        (f"{ALICE} 0/member/gone", "none of the groups"),
        ("cn=admin,cn=config 0/member/users", "outside the base"),
        ("CN=alice,DC=ad,DC=example,DC=org 0/member/research", "another directory"),
    ],
)
def test_login_that_the_driver_accepts_is_refused_without_a_group_or_from_another_directory(result, cause):
    guard = Guard()
    guard.relay.handle_request(request(7))
    response = guard.respond(7, f"SUCCESS ldap alice {result}")
    assert response.startswith("AUTHENTICATE FAILURE 7 ")
    assert cause in response


@pytest.mark.parametrize("password", [b"", b" \n", b"\0", b"nebula-ha-domain/example.org/ "])
def test_blank_password_never_reaches_the_directory(password):
    guard = Guard()
    guard.relay.handle_request(request(7, password=password))
    assert guard.driver.empty()
    assert guard.oned.get_nowait() == b"AUTHENTICATE FAILURE 7 the password is empty\n"


@pytest.mark.parametrize("driver", ["default", "ldap"])
def test_unknown_oneadmin_is_not_refused_while_directory_logins_are_at_their_limit(driver):
    guard = Guard()
    for number in range(1000):
        guard.relay.handle_request(request(number))
    line = request(1000, driver, -1, "-").replace(b"alice", b"oneadmin")
    guard.relay.handle_request(line)
    assert guard.driver.queue[-1] == line


def test_other_messages_pass_unchanged_while_directory_logins_are_at_their_limit():
    guard = Guard()
    for number in range(MAX_RUNNING + MAX_WAITING + 1):
        guard.relay.handle_request(request(number))
    assert guard.driver.qsize() == MAX_RUNNING
    assert b"too many" in guard.oned.get_nowait()
    lines = [request(90, "server_cipher"), request(91, "saml", -1), b"INIT\n", b"\n"]
    for line in lines:
        guard.relay.handle_request(line)
    assert list(guard.driver.queue)[MAX_RUNNING:] == lines
    for line in (b"AUTHENTICATE SUCCESS 90 -\n", b"LOG I 0 \xff\n", b"\n"):
        guard.relay.handle_response(line)
        assert guard.oned.get_nowait() == line


def test_outage_refuses_waiting_logins_until_a_server_responds():
    guard = Guard()
    for number in range(MAX_RUNNING + 1):
        guard.relay.handle_request(request(number))
    assert "timed out" in guard.respond(0, f"FAILURE {TIMED_OUT}")
    assert guard.oned.get(timeout=60) == f"AUTHENTICATE FAILURE {MAX_RUNNING} the directory is unavailable\n".encode()
    guard.respond(1, f"FAILURE {BAD_PASSWORD}")
    guard.relay.handle_request(request(50))
    assert [guard.driver.get(timeout=60) for _ in range(MAX_RUNNING + 1)][-1] == request(50)


def test_invalid_user_name_or_one_failed_replica_is_no_outage():
    assert not is_outage("Internal error invalid byte sequence in UTF-8")
    assert not is_outage(f"Communication timed out with LDAP b{BAD_PASSWORD}")


def test_one_login_at_a_time_tests_a_directory_that_is_down_and_an_unanswered_one_expires():
    admission = Admission(down=True)
    for name, now, expected in (("a", 0, (["a"], [])), ("b", 1, ([], ["b"])), ("c", EXPIRY_S, (["c"], []))):
        admission.add(name, now)
        assert admission.advance(now) == expected


def test_every_login_is_started_or_refused_once_within_the_limits():
    chance, admission, decided = random.Random(1), Admission(), []
    for number in range(2000):
        if admission.running and chance.random() < 0.6:
            admission.finish(chance.choice(list(admission.running)), chance.random() < 0.02)
        admission.add(str(number), number)
        decided += [name for names in admission.advance(number) for name in names]
        assert len(admission.running) <= MAX_RUNNING
        assert len(admission.waiting) <= MAX_WAITING
    assert sorted(map(int, [*decided, *admission.waiting])) == list(range(2000))
