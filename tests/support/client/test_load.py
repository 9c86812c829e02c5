"""The load generator keeps its rate regardless of the responses, and reports failures and the serving hosts."""

from __future__ import annotations

import threading
import time
from http.server import BaseHTTPRequestHandler

import pytest

from tests.support.client.load import Load, load
from tests.support.client.local_server import served
from tests.support.pace import TIMEOUT_S, wait_until


def test_slow_responses_do_not_reduce_the_rate_and_errors_are_counted() -> None:
    """The server holds its responses until 20 requests are open."""
    status, received, release = [200], [], threading.Event()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            code = status[0]
            received.append(code)
            release.wait(TIMEOUT_S)
            self.send_response(code)
            self.send_header("X-Served-By", f"fe{code}")
            self.end_headers()

    with served(Handler) as base:
        began = time.monotonic()
        with load(base, "", 20, TIMEOUT_S) as generator:
            wait_until("20 open requests", lambda: len(received) >= 20)
            # After a stall, the load generator sends the overdue requests to keep its average rate.
            wait_until("the rate", lambda: len(generator._futures) > 15 * (time.monotonic() - began))
            status[0] = 503
            turned = time.time()
            release.set()
            wait_until("a later response", lambda: generator.served(turned))
    assert len(generator.asked) <= 20 * (time.monotonic() - began) + 1
    assert {one.wrong for one in generator.asked} == {"", "HTTP 503"}
    assert {one.wrong for one in generator.wrong} == {"HTTP 503"}
    assert (generator.served(), generator.served(turned)) == ({"fe200", "fe503"}, {"fe503"})
    with load(base, "", 20) as generator:
        wait_until("a result", lambda: generator.asked)
    assert all("not reached" in one.wrong for one in generator.asked)


@pytest.mark.parametrize("pace", [0, 51])
def test_load_generator_rejects_a_request_rate_out_of_bounds(pace: int) -> None:
    with pytest.raises(ValueError, match="requests per second"):
        Load("http://127.0.0.1:1", "", pace, 1)
