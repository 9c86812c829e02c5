"""A passive zone member that captures the other servers' requests, for comparison with the recorded ones."""

from __future__ import annotations

import re
import threading
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from .recording import Recording, Typed, typed

ANSWER = (
    '<?xml version="1.0" encoding="UTF-8"?><methodResponse><params><param><value><array><data>'
    "<value><boolean>1</boolean></value><value><i4>{term}</i4></value><value><i4>0</i4></value>"
    "</data></array></value></param></params></methodResponse>"
)
# The position of the sender's term among each method's arguments.
TERM = {"one.zone.replicate": 2, "one.zone.voterequest": 0}


@dataclass(frozen=True)
class ReceivedCall:
    """A received call, without its session secret."""

    method: str
    arguments: tuple[Typed, ...]


@dataclass
class Listener:
    """The listener's URL and the calls that it has received."""

    url: str
    received: list[ReceivedCall] = field(default_factory=list)

    def first(self, recording: Recording, statement: str | None = None) -> ReceivedCall | None:
        """Return the first call of the recorded method whose SQL starts with `statement`. "" selects a heartbeat."""
        for call in list(self.received):
            sql = call.arguments[-1][1]
            fits = statement is None or (sql.startswith(statement) if statement else not sql)
            if call.method == recording.method and fits:
                return call
        return None


def read_call(body: bytes) -> ReceivedCall:
    root = ET.fromstring(body)
    return ReceivedCall(
        root.findtext("methodName") or "", tuple(typed(v) for v in root.iterfind("params/param/value"))[1:]
    )


@contextmanager
def listening(address: str) -> Iterator[Listener]:
    """Listen on a free port, and acknowledge every request."""
    received: list[ReceivedCall] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            call = read_call(self.rfile.read(int(self.headers["Content-Length"])))
            received.append(call)
            body = ANSWER.format(term=call.arguments[TERM.get(call.method, 0)][1]).encode()
            self.send_response(200)
            self.send_header("Content-Type", "text/xml")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002 (http.server's name)
            pass

    with ThreadingHTTPServer((address, 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.1}, daemon=True)
        thread.start()
        try:
            yield Listener(f"http://{address}:{server.server_address[1]}/RPC2", received)
        finally:
            server.shutdown()
            thread.join()


def compare_call(recording: Recording, received: ReceivedCall, bound: Mapping[str, str]) -> list[str]:
    """Compare a request with its recording: types, the numbers 0 and -1, and the SQL with this zone's IDs."""
    want, have = recording.arguments, received.arguments
    if [kind for kind, _ in want] != [kind for kind, _ in have]:
        return [f"types {[kind for kind, _ in want]} are {[kind for kind, _ in have]}"]
    differences = []
    for position, ((kind, expected), (_, actual)) in enumerate(zip(want, have, strict=True)):
        if kind == "string":
            for old, new in bound.items():
                expected = re.sub(rf"(?<!\w){old}(?!\w)", new, expected)  # noqa: PLW2901 (one pass per ID)
            if expected != actual:
                differences.append(f"argument {position + 1}: {expected!r} is {actual!r}")
        elif re.fullmatch(r"-?\d+", actual) is None:
            differences.append(f"argument {position + 1}: {actual!r} is not a number")
        # The first server's ID is also 0, so a recorded sender ID of 0 is not significant.
        elif expected in {"0", "-1"} and position > 2 and actual != expected:
            differences.append(f"argument {position + 1}: {expected} is {actual}")
    return differences
