"""The load generator keeps its rate regardless of the responses, and reports failures and the serving hosts."""

from __future__ import annotations

import time
from http.server import BaseHTTPRequestHandler

import pytest

from tests.client.load import Load, load
from tests.client.served import served


def test_slow_responses_do_not_reduce_the_rate_and_errors_are_counted() -> None:
    """The rate stays at 20 per second although each request takes 0.2 s."""
    status = [200]

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            time.sleep(0.2)
            self.send_response(status[0])
            self.send_header("X-Served-By", f"fe{status[0]}")
            self.end_headers()

    with served(Handler) as base:
        began = time.monotonic()
        with load(base, "", 20) as asking:
            time.sleep(1)
            status[0] = 503
            turned = time.time()
            time.sleep(1)
            asked = time.monotonic() - began
    # Sequential requests would reach only five per second.
    assert 10 * asked < len(asking.asked) <= 20 * (time.monotonic() - began) + 1
    assert asking.wrong
    assert {one.wrong for one in asking.wrong} == {"HTTP 503"}
    assert asking.served(turned + 0.3) == {"fe503"}
    with load(base, "", 20) as asking:
        time.sleep(0.3)
    assert all("not reached" in one.wrong for one in asking.asked)


@pytest.mark.parametrize("pace", [0, 51])
def test_rate_out_of_bounds_is_rejected(pace: int) -> None:
    with pytest.raises(ValueError, match="requests a second"):
        Load("http://127.0.0.1:1", "", pace, 1)
