# SPDX-License-Identifier: Apache-2.0
"""Health checks of the API gates."""

import json

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import api_gate

from tests.support.ports import free_port

from ..clouds import (
    Case,
    all_of,
    assert_catalog_is_covered,
    assert_reported,
    haproxy_servers,
    probe_fails,
    probe_returns,
    server,
)
from ..probing import LOOPBACK, http_responder, run_probe

HEALTHY = "healthy", ("fe1", "healthy", "leader")
QUIET = {"failed_logins": 3, "guessing": [], "undeclared_server_accounts": [], "audit_error": ""}


def guesses(host, count, user="alice", address="192.0.2.7"):
    return probe_returns(host, "api_gate", guessing=[{"address": address, "user": user, "count": count}])


CASES = {
    "a few typos": Case(
        all_of(probe_returns("fe1", "api_gate", **QUIET), haproxy_servers("lb1", server("api_gates", "fe1"))),
        {},
        *HEALTHY,
    ),
    "a stopped gate is reported once": Case(
        all_of(
            probe_fails("fe2", "api_gate"),
            haproxy_servers("lb1", server("api_gates", "fe1"), server("api_gates", "fe2", "down")),
        ),
        {"api_gate_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "API gate unresponsive"),
        ["connection refused"],
    ),
    "a full disk": Case(
        probe_returns("fe1", "api_gate", audit_error="No space left on device"),
        {"audit_log_failed": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "audit log not written"),
        ["No space left"],
    ),
    "guessing on two front-ends": Case(
        all_of(guesses("fe1", 20), guesses("fe2", 30)),
        {"password_guessing": [None]},
        *HEALTHY,
        ["from 192.0.2.7 (30 in 10 minutes, most for alice)."],
    ),
    "markup in a name": Case(
        guesses("fe1", 20, "{{x}}\x1b<b>@all", ""),
        {"password_guessing": [None]},
        *HEALTHY,
        ["unknown address", "??x????b??all"],
    ),
    "a recording allow-list": Case(
        all_of(*(probe_returns(name, "api_gate", allow_list="record") for name in ("fe1", "fe2"))),
        {"allow_list_recording": [None]},
        *HEALTHY,
        ["only records"],
    ),
    "an enforced allow-list": Case(probe_returns("fe1", "api_gate", allow_list="enforce"), {}, *HEALTHY, []),
    "an undeclared account": Case(
        all_of(*(probe_returns(name, "api_gate", undeclared_server_accounts=["portal"]) for name in ("fe1", "fe2"))),
        {"server_account_undeclared": [None]},
        *HEALTHY,
        [": portal."],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_gate_status_gives_the_expected_problems_and_only_a_stopped_gate_is_awaited(case):
    assert_reported(CASES[case])
    assert CASES[case].evaluate().may_settle == ("api_gate_down" in CASES[case].problems)


def test_cases_cover_the_catalog():
    assert_catalog_is_covered(CASES, api_gate.KINDS)


def test_gate_is_probed_once_it_is_installed(serve, tmp_path, monkeypatch):
    monkeypatch.setattr(api_gate, "UNIT", tmp_path / "unit")
    assert api_gate.probe_gate({}) is None
    api_gate.UNIT.touch()
    for port, expected in (
        (serve(http_responder("200 OK", json.dumps(QUIET))), {**QUIET, "failure": None}),
        (serve(http_responder("500 Error", "{}")), {"failure": "HTTP status 500"}),
        (free_port(), {"failure": "connection refused"}),
    ):
        monkeypatch.setattr(api_gate, "PORT", port)
        assert run_probe(api_gate.probe_gate, address=LOOPBACK) == expected
