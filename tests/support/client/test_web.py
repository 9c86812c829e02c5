"""The web interface client, and the evaluation of its sessions and of the responding balancers."""

from __future__ import annotations

import base64
from contextlib import AbstractContextManager
from http.server import BaseHTTPRequestHandler

import pytest

from tests.support.client.calls import Call, Outcome
from tests.support.client.evaluation import Fault, Sessions, count_lost_sessions, list_balancer_periods
from tests.support.client.local_server import served
from tests.support.client.web import Browser
from tests.support.pace import TIMEOUT_S

WORD = "oneadmin:word"
LOGIN, INSIDE = b"<form id='login_form'>", b"<script>var csrftoken = 'abc';</script>"


class Site:
    """A fake web interface with one user and cookie-based sessions."""

    def __init__(self) -> None:
        self.sessions: set[str] = set()
        self.status = 200

    def served(self) -> AbstractContextManager[str]:
        site = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                good = self.headers["Authorization"] == f"Basic {base64.b64encode(WORD.encode()).decode()}"
                cookie = f"s{len(site.sessions)}"
                if good:
                    site.sessions.add(cookie)
                self.answer(204 if good else 401, b"", cookie)

            def do_GET(self) -> None:
                known = self.headers.get("Cookie", "").removeprefix("rack.session=") in site.sessions
                self.answer(site.status, INSIDE if known else LOGIN, "")

            def answer(self, status: int, body: bytes, cookie: str) -> None:
                self.send_response(status)
                self.send_header("X-Served-By", "fe1")
                self.send_header("X-Balanced-By", "lb1")
                if cookie:
                    self.send_header("Set-Cookie", f"rack.session={cookie}; path=/; HttpOnly")
                self.end_headers()
                self.wfile.write(body)

        return served(Handler)


def test_lost_session_is_detected_and_login_starts_a_new_one() -> None:
    site = Site()
    with site.served() as base:
        browser = Browser(base, WORD, "", TIMEOUT_S)
        assert browser.page().outcome == "logged out"
        assert browser.login().outcome == "acknowledged"
        inside = browser.page()
        assert (inside.outcome, inside.served_by, inside.balanced_by) == ("acknowledged", "fe1", "lb1")
        site.sessions.clear()
        site.sessions.add("other")
        assert browser.page().outcome == "logged out"
        assert browser.login().outcome == "acknowledged"
        assert browser.page().outcome == "acknowledged"


def test_wrong_password_error_page_and_dead_server_count_as_failures_not_as_lost_sessions() -> None:
    site = Site()
    with site.served() as base:
        assert Browser(base, "oneadmin:other", "", TIMEOUT_S).login().outcome == "failed"
        site.status = 503
        assert Browser(base, WORD, "", TIMEOUT_S).page().outcome == "failed"
    assert Browser(base, WORD, "", TIMEOUT_S).page().outcome == "failed"


def page(sent: float, outcome: Outcome = "acknowledged", balancer: str = "lb1", session: int = 1) -> Call:
    """Build a page request that took 0.1 s."""
    return Call("page", f"session {session}", "https://cloud", sent, sent + 0.1, outcome, balanced_by=balancer)


FAULT = Fault(ordered=10.0, hit=10.1)
ONE, TWO = Sessions(1, 2.3), Sessions(2, 4.1)


@pytest.mark.parametrize(
    ("pages", "expected"),
    [
        ([page(9, "logged out"), page(11), page(12)], Sessions(0, 0.0)),
        ([page(11, "failed"), page(12)], Sessions(0, 0.0)),
        ([page(11, "logged out"), page(11.1, "logged out"), page(12.2, session=2), page(13, session=2)], ONE),
        ([page(11, "logged out"), page(12, session=2), page(13, "logged out", session=2), page(14, session=3)], TWO),
        ([page(11), page(12, "logged out"), page(13, "failed", session=2)], Sessions(1, None)),
        ([page(11, "logged out"), page(12)], Sessions(1, None)),
    ],
)
def test_sessions_lost_after_the_fault_are_counted(pages: list[Call], expected: Sessions) -> None:
    """Sessions have recovered at the first page after the last lost one. Failures before the fault do not count."""
    found = count_lost_sessions(pages, FAULT)
    assert found.lost == expected.lost
    assert found.holds_after == pytest.approx(expected.holds_after)


def test_sequence_of_responding_balancers_distinguishes_a_failover_from_vip_flapping() -> None:
    """The responding balancer changes once in a failover, and more often if two alternate.

    Responses without the header that names the balancer are ignored.
    """
    moved = [page(1), page(2), page(3, "failed", ""), page(4, balancer="lb2")]
    assert [turn.balancer for turn in list_balancer_periods(moved)] == ["lb1", "lb2"]
    assert (list_balancer_periods(moved)[0].first, list_balancer_periods(moved)[0].last) == (1, 2.1)
    assert [turn.balancer for turn in list_balancer_periods([*moved, page(5), page(6, balancer="lb2")])] == [
        "lb1",
        "lb2",
        "lb1",
        "lb2",
    ]
