# SPDX-License-Identifier: Apache-2.0
"""A login token with an expiry gives no access that outlasts it."""

import pytest

from tests.unit.plugins.daemons.api_gate.conftest import describe_user

TOKENS = "".join(
    f"<LOGIN_TOKEN><TOKEN>{token}</TOKEN><EXPIRATION_TIME>{expiry}</EXPIRATION_TIME></LOGIN_TOKEN>"
    for token, expiry in (("expiring", 2**31), ("lasting", -1))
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
        ("one.user.login", ("alice", "", -1, -1), {}),
        ("one.user.login", ("alice", "expiring", 60, -1), {}),
        ("one.user.passwd", (OWN_ID, "new"), {}),
        ("one.user.info", (-1,), {"service": True, "headers": {"X-Nebula-Typed": "1"}}),
    ],
)
def test_only_a_users_expiring_token_is_refused(gate, oned, method, arguments, way):
    _success, message, code, *_ = gate.call(method, "alice:expiring", *arguments, **way)
    assert code == 512 and "with an expiry" in message and oned.received == []
    for session in ("alice:right", "alice:lasting", "admin:expiring"):
        assert gate.call(method, session, *arguments, **way)[0], session


def test_expiring_token_works_and_revokes_itself(gate):
    assert gate.call("one.user.info", "alice:expiring", -1)[0]
    assert gate.call("one.user.passwd", "alice:expiring", OWN_ID + 1, "a member's")[0]
    assert gate.call("one.user.login", "alice:expiring", "alice", "expiring", 0, -1)[0]
