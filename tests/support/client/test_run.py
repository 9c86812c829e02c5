"""The load client against servers that respond, reject, hang and disappear."""

from __future__ import annotations

import io
import socket
import threading
import time
import xmlrpc.client
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from tests.support.client import trial
from tests.support.client.calls import Call, from_lines
from tests.support.client.local_server import served
from tests.support.client.rpc import call
from tests.support.client.run import Client, Plan
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port

Behaviour = Callable[[str, list[object]], object]
Run = Callable[..., list[Call]]
SESSION = "oneadmin:secret-of-the-test"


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

    def __init__(self) -> None:
        self.names: list[str] = []
        self.reads: list[str] = []

    def __call__(self, method: str, arguments: list[object]) -> object:
        if method == "one.document.allocate":
            self.names.append(str(arguments[1]).split('"')[1])
            return [True, len(self.names), 0]
        self.reads.append(method)
        if int(str(arguments[1])) <= len(self.names):
            return [True, "<DOCUMENT/>", 0]
        return [False, "no such document", 1024]


@pytest.fixture
def run(tmp_path: Path) -> Run:
    """Provide run(server, enough), which runs a client until its log satisfies `enough`, and returns the log."""

    def run_client(server: str, enough: Callable[[list[Call]], object], **options: Any) -> list[Call]:
        stop, calls = tmp_path / "stop", []

        def write(line: str) -> None:
            calls.extend(from_lines([line]))
            if enough(calls) and not stop.exists():
                stop.write_text("0")

        plan = replace(Plan(server, SESSION, "p-", 0.1, TIMEOUT_S, TIMEOUT_S, stop), **options)
        Client(plan, SimpleNamespace(write=write, flush=lambda: None)).run()
        assert stop.exists(), calls
        return calls

    return run_client


def count(calls: list[Call], kind: str) -> int:
    return sum((entry.kind, entry.outcome) == (kind, "acknowledged") for entry in calls)


def test_every_acknowledged_write_reached_the_zone_once(run: Run) -> None:
    zone = Zone()
    with serve(zone) as endpoint:
        calls = run(endpoint, lambda calls: count(calls, "write") >= 5 and count(calls, "read") >= 3)
    acknowledged = [entry.name for entry in calls if entry.kind == "write" and entry.outcome == "acknowledged"]
    assert sorted(acknowledged) == sorted(zone.names)
    assert len(set(zone.names)) == len(zone.names) >= 5


def test_hung_write_has_an_unknown_outcome_is_not_retried_and_delays_no_other_write(run: Run) -> None:
    zone, over = Zone(), threading.Event()

    def hang_once(method: str, arguments: list[object]) -> object:
        answer = zone(method, arguments)
        if "p-000000" in str(arguments[1]):
            over.wait(TIMEOUT_S)
            return None
        return answer

    def release_after_three_writes(calls: list[Call]) -> bool:
        if count(calls, "write") >= 3:
            over.set()
        return any(entry.name == "p-000000" for entry in calls)

    with serve(hang_once) as endpoint:
        writes = [entry for entry in run(endpoint, release_after_three_writes) if entry.kind == "write"]
    (hung,) = [entry for entry in writes if entry.name == "p-000000"]
    assert hung.outcome == "unknown"
    assert zone.names.count(hung.name) == 1
    assert [entry for entry in writes if entry.outcome == "acknowledged" and entry.done < hung.done]


def test_write_without_a_response_times_out(run: Run) -> None:
    with socket.create_server(("127.0.0.1", 0), backlog=4096) as hung:
        first, *_others = run(f"http://127.0.0.1:{hung.getsockname()[1]}/RPC2", bool, timeout=0.5)
    assert (first.outcome, "TimeoutError" in first.reason) == ("unknown", True)
    assert 0.4 < first.done - first.sent < TIMEOUT_S / 2


def test_write_to_a_dead_server_is_a_definite_failure(run: Run) -> None:
    writes = [entry for entry in run(f"http://127.0.0.1:{free_port()}/RPC2", bool) if entry.kind == "write"]
    assert {entry.outcome for entry in writes} == {"failed"}
    assert all("not reached" in entry.reason for entry in writes)


def test_load_client_never_contacts_an_address_outside_local_links(monkeypatch: pytest.MonkeyPatch) -> None:
    """If a lab and its bridge are removed while the client runs, no packet may leave this host."""
    monkeypatch.setattr("http.client.HTTPConnection.connect", lambda self: pytest.fail(f"{self.host} was contacted"))
    assert call("http://198.51.100.10:2633/RPC2", "system.listMethods", (), 1).outcome == "failed"


def test_call_whose_connection_closes_without_a_response_has_an_unknown_outcome() -> None:
    """The write may have been applied although no response arrived."""
    with serve(lambda *_: None) as endpoint:
        assert call(endpoint, "one.document.allocate", ("s", "t", 1), TIMEOUT_S).outcome == "unknown"


def test_rejected_call_fails_with_oneds_message() -> None:
    with serve(lambda *_: [False, "oned cluster in election mode", 8192]) as endpoint:
        answer = call(endpoint, "one.document.allocate", ("s", "t", 1), TIMEOUT_S)
    assert answer.outcome == "failed"
    assert "election mode" in answer.reason


def test_client_stops_at_the_time_in_the_stop_file_or_at_its_time_limit(tmp_path: Path) -> None:
    """The test that injects a fault tells the client when to stop. Otherwise the client's time limit applies."""
    stop = tmp_path / "stop"
    stop.write_text(f"{time.time() + 0.5}")
    with serve(Zone()) as endpoint:
        for seconds, stop_file in ((TIMEOUT_S, stop), (0.5, tmp_path / "never")):
            started = time.monotonic()
            Client(Plan(endpoint, SESSION, "p-", seconds=seconds, stop_file=stop_file), io.StringIO()).run()
            assert time.monotonic() - started < TIMEOUT_S / 2


def test_client_process_runs_its_plan_around_a_fault(tmp_path: Path) -> None:
    zone = Zone()
    with serve(zone) as endpoint:
        calls, fault = trial.run(tmp_path, Plan(endpoint, SESSION, "p-", 0.1, TIMEOUT_S), time.time, time.time, 1)
    assert sorted(entry.name for entry in calls if entry.kind == "write") == sorted(zone.names)
    assert calls[0].sent < fault.ordered < calls[-1].done


def test_credentials_appear_neither_in_the_client_log_nor_in_the_repr_of_its_settings(run: Run) -> None:
    with serve(lambda *_: [False, "no", 256]) as endpoint:
        assert "secret-of-the-test" not in "".join(entry.to_line() for entry in run(endpoint, bool))
    assert "secret-of-the-test" not in repr(Plan("x", SESSION, "p-"))


def test_reads_use_their_own_endpoint_and_interval(run: Run) -> None:
    def writes_outpace_reads(calls: list[Call]) -> bool:
        turns = [int(entry.name.removeprefix("read ")) for entry in calls if entry.kind == "read"]
        return len(turns) >= 3 and count(calls, "write") > 2 * max(turns)

    zone, reads = Zone(), Zone()
    started = time.monotonic()
    with serve(zone) as endpoint, serve(reads) as other:
        calls = run(endpoint, writes_outpace_reads, read_server=other, read_interval=0.5)
    assert set(reads.reads) == {"one.document.info"}
    assert len(zone.names) <= (time.monotonic() - started) / 0.1 + 1
    assert {(call.kind, call.server) for call in calls} == {("write", endpoint), ("read", other)}
    assert Plan(endpoint, SESSION, "p-", timeout=1.5).concurrency(0.02) >= 15


@pytest.mark.parametrize(
    "broken", [{"seconds": 0}, {"seconds": 3601}, {"interval": 0.0}, {"read_interval": 0.01}, {"server": ""}]
)
def test_load_client_settings_without_a_server_or_outside_the_limits_are_rejected(broken: dict[str, object]) -> None:
    """Load on a zone is bounded in count and time."""
    with pytest.raises(ValueError, match="needs a server"):
        Plan(**{"server": "x", "session": "s", "prefix": "p-", **broken})  # type: ignore[arg-type]
