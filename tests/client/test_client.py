"""The load client against servers that respond, reject, hang and disappear."""

from __future__ import annotations

import io
import threading
import time
import xmlrpc.client
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest

from tests.client.calls import Call, from_lines
from tests.client.rpc import call
from tests.client.run import Client, Plan
from tests.client.served import served
from tests.ports import free_port

Behaviour = Callable[[str, list[object]], object]


@contextmanager
def serve(behave: Behaviour) -> Iterator[str]:
    """Serve XML-RPC. `behave` returns the response, or None to close the connection without one."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            arguments, method = xmlrpc.client.loads(self.rfile.read(int(self.headers["Content-Length"])))
            answer = behave(str(method), list(arguments))
            if answer is None:
                return
            body = xmlrpc.client.dumps((answer,), methodresponse=True).encode()  # type: ignore[arg-type]
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with served(Handler) as base:
        yield f"{base}/RPC2"


class Zone:
    """A fake single-server zone that records its writes and reads."""

    def __init__(self, enough: Path | None = None) -> None:
        """If `enough` is given, the third read writes that stop file, which ends the client."""
        self.names: list[str] = []
        self.reads: list[str] = []
        self._enough = enough

    def __call__(self, method: str, arguments: list[object]) -> object:
        """Respond as oned does."""
        if method == "one.document.allocate":
            self.names.append(str(arguments[1]).split('"')[1])
            return [True, len(self.names), 0]
        self.reads.append(method)
        if len(self.reads) == 3 and self._enough:
            self._enough.write_text("0")
        if int(str(arguments[1])) <= len(self.names):
            return [True, "<DOCUMENT/>", 0]
        return [False, "no such document", 1024]


def run(server: str, seconds: float = 1.6, timeout: float = 0.3, stop_file: Path | None = None) -> list[Call]:
    """Run a client and return its log."""
    log = io.StringIO()
    Client(Plan(server, "oneadmin:secret-of-the-test", "p-", 0.1, timeout, seconds, stop_file), log).run()
    return from_lines(log.getvalue().splitlines())


def test_every_acknowledged_write_reached_the_zone_once(tmp_path: Path) -> None:
    zone = Zone(tmp_path / "enough")
    with serve(zone) as endpoint:
        calls = run(endpoint, 60, 20, tmp_path / "enough")
    acknowledged = [entry.name for entry in calls if entry.kind == "write" and entry.outcome == "acknowledged"]
    assert sorted(acknowledged) == sorted(zone.names)
    assert len(set(zone.names)) == len(zone.names) >= 5
    assert [entry.outcome for entry in calls if entry.kind == "read"].count("acknowledged") >= 3


def test_hung_write_is_unknown_not_retried_and_does_not_delay_others() -> None:
    zone, over = Zone(), threading.Event()

    def hang_once(method: str, arguments: list[object]) -> object:
        answer = zone(method, arguments)
        if "p-000000" in str(arguments[1]):
            over.wait(60)
            return None
        return answer

    with serve(hang_once) as endpoint:
        writes = [entry for entry in run(endpoint, timeout=1.0) if entry.kind == "write"]
        over.set()
    (hung,) = [entry for entry in writes if entry.name == "p-000000"]
    assert hung.outcome == "unknown"
    assert 0.9 < hung.done - hung.sent < 30
    assert zone.names.count(hung.name) == 1
    assert [entry for entry in writes if entry.outcome == "acknowledged" and entry.done < hung.done]


def test_write_to_a_dead_server_is_a_definite_failure() -> None:
    """Nothing was sent, so the outcome is certain."""
    writes = [entry for entry in run(f"http://127.0.0.1:{free_port()}/RPC2", seconds=0.5) if entry.kind == "write"]
    assert {entry.outcome for entry in writes} == {"failed"}
    assert all("not reached" in entry.reason for entry in writes)


def test_address_outside_local_links_is_never_contacted(monkeypatch: pytest.MonkeyPatch) -> None:
    """If a lab and its bridge are removed while the client runs, no packet may leave this host."""
    monkeypatch.setattr("http.client.HTTPConnection.connect", lambda self: pytest.fail(f"{self.host} was asked"))
    assert call("http://198.51.100.10:2633/RPC2", "system.listMethods", (), 1).outcome == "failed"


def test_closed_connection_gives_unknown_outcome() -> None:
    """The write may have been applied although no response arrived."""
    with serve(lambda *_: None) as endpoint:
        assert call(endpoint, "one.document.allocate", ("s", "t", 1), 10).outcome == "unknown"


def test_rejected_call_fails_with_oneds_message() -> None:
    with serve(lambda *_: [False, "oned cluster in election mode", 8192]) as endpoint:
        answer = call(endpoint, "one.document.allocate", ("s", "t", 1), 10)
    assert answer.outcome == "failed"
    assert "election mode" in answer.reason


def test_run_ends_by_stop_file_or_time_limit(tmp_path: Path) -> None:
    """The test that injects the fault sets the stop time. Without it, the time limit applies."""
    stop = tmp_path / "stop"
    stop.write_text(f"{time.time() + 0.5}")
    with ExitStack() as stack:
        endpoint = stack.enter_context(serve(Zone()))
        started = time.monotonic()
        run(endpoint, seconds=30, stop_file=stop)
        assert time.monotonic() - started < 15
        started = time.monotonic()
        run(endpoint, seconds=0.5, stop_file=tmp_path / "never")
        assert time.monotonic() - started < 15


def test_credentials_are_not_in_log_or_plan_repr() -> None:
    with serve(lambda *_: [False, "no", 256]) as endpoint:
        assert "secret-of-the-test" not in "".join(entry.to_line() for entry in run(endpoint, seconds=0.5))
    assert "secret-of-the-test" not in repr(Plan("x", "oneadmin:secret-of-the-test", "p-"))


def test_reads_use_their_own_endpoint_and_interval(tmp_path: Path) -> None:
    enough = tmp_path / "enough"
    zone, reads = Zone(), Zone(enough)
    started = time.monotonic()
    with serve(zone) as endpoint, serve(reads) as other:
        log = io.StringIO()
        plan = Plan(endpoint, "s", "p-", 0.1, 1.5, 60, stop_file=enough, read_server=other, read_interval=0.5)
        Client(plan, log).run()
    assert set(reads.reads) == {"one.document.info"}
    assert len(zone.names) <= (time.monotonic() - started) / 0.1 + 1
    calls = from_lines(log.getvalue().splitlines())
    turns = max(int(call.name.removeprefix("read ")) for call in calls if call.kind == "read")
    assert len(zone.names) > 2 * turns, "five writes in the time of a read, on a fast machine"
    assert {(call.kind, call.server) for call in calls} == {("write", endpoint), ("read", other)}
    assert plan.at_once(0.02) >= 15


@pytest.mark.parametrize(
    "broken", [{"seconds": 0}, {"seconds": 601}, {"interval": 0.0}, {"read_interval": 0.01}, {"server": ""}]
)
def test_unbounded_plan_is_rejected(broken: dict[str, object]) -> None:
    """Load on a zone is bounded in count and time."""
    with pytest.raises(ValueError, match="wants a server"):
        Plan(**{"server": "x", "session": "s", "prefix": "p-", **broken})  # type: ignore[arg-type]
