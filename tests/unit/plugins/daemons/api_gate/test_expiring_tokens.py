# SPDX-License-Identifier: Apache-2.0
"""A login token with an expiry gives no access that outlasts it."""

import time

import pytest

from tests.unit.plugins.daemons.api_gate.conftest import describe_user

EXPIRY = int(time.time()) + 36000
TOKENS = "".join(
    f"<LOGIN_TOKEN><TOKEN>{token}</TOKEN><EXPIRATION_TIME>{expiry}</EXPIRATION_TIME></LOGIN_TOKEN>"
    for token, expiry in (("expiring", EXPIRY), ("ending", int(time.time()) + 5), ("lasting", -1))
)
OWN_ID = len("alice")


@pytest.fixture(autouse=True)
def accounts(oned):
    def describe(name):
        return [
            True,
            describe_user(name, "core", [0 if name == "admin" else 100]).replace("<NAME>", f"{TOKENS}<NAME>"),
            0,
        ]

    oned.documents["one.user.info", -1] = describe


@pytest.mark.parametrize(
    ("method", "arguments", "way"),
    [
        ("one.user.passwd", (OWN_ID, "new"), {}),
        ("one.user.info", (-1,), {"service": True, "headers": {"X-Nebula-Typed": "1"}}),
    ],
)
def test_only_a_users_expiring_token_is_refused(gate, oned, method, arguments, way):
    _success, message, code, *_ = gate.call(method, "alice:expiring", *arguments, **way)
    assert code == 512 and "with an expiry" in message and oned.received == []
    for session in ("alice:right", "alice:lasting", "admin:expiring"):
        assert gate.call(method, session, *arguments, **way)[0], session


@pytest.mark.parametrize("seconds", [-1, 36000, 2**31 - 1])
def test_new_token_ends_before_the_one_that_created_it(gate, oned, seconds):
    started = time.time()
    for session in ("alice:expiring", "alice:right", "alice:lasting", "admin:expiring"):
        assert gate.call("one.user.login", session, "alice", "new", seconds, 100)[0]
    shortened, *others = (call[2:] for call in oned.received)
    assert EXPIRY - time.time() - 12 < shortened[2] <= EXPIRY - started - 10 and shortened[3] == 100
    assert others == [("alice", "new", seconds, 100)] * 3


def test_shorter_token_keeps_its_time(gate, oned):
    assert gate.call("one.user.login", "alice:expiring", "alice", "new", 60, -1)[0]
    assert oned.received == [("one.user.login", "alice:expiring", "alice", "new", 60, -1)]


def test_token_creates_none_in_its_last_seconds(gate, oned):
    assert gate.call("one.user.login", "alice:ending", "alice", "", -1, -1)[2] == 512 and oned.received == []


def test_web_session_is_no_token(gate):
    assert gate.call("one.user.login", "serveradmin:alice:expiring", "alice", "", -1, -1, service=True)[0]
    assert gate.call("one.user.passwd", "serveradmin:alice:expiring", OWN_ID, "new", service=True)[0]


def test_expiring_token_works_and_revokes_itself(gate):
    assert gate.call("one.user.info", "alice:expiring", -1)[0]
    assert gate.call("one.user.passwd", "alice:expiring", OWN_ID + 1, "a member's")[0]
    assert gate.call("one.user.login", "alice:expiring", "alice", "expiring", 0, -1)[0]
