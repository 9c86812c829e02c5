# SPDX-License-Identifier: Apache-2.0
"""FireEdge's reports of a wrong second factor."""

from plugins.daemons.api_gate.throttle import ALERT_COUNT


def test_wrong_codes_are_logged_and_count_as_guessing(gate, oned):
    for _attempt in range(ALERT_COUNT):
        assert gate.send(b"alice", "/wrong-code", service=True, client="192.0.2.7")[0] == 200
    expected = {"user": "alice", "address": "192.0.2.7", "via": "web", "result": "login_failed"}
    assert gate.read_log("refusals")[-1].items() >= expected.items()
    assert gate.read_status()["guessing"] == [{"address": "192.0.2.7", "user": "alice", "count": ALERT_COUNT}]


def test_user_cannot_report_a_wrong_code(gate, oned):
    before = gate.read_log("refusals")
    gate.send(b"bob", "/wrong-code")
    gate.send(b"bob", "/wrong-code", service=True, headers={"User-Agent": "axios"})
    assert gate.read_log("refusals") == before
