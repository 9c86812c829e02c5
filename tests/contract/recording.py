"""Load recordings, and parse live responses into the same form. Types are kept: boolean, i4 and i8 all differ."""

from __future__ import annotations

import http.client
import json
import xml.etree.ElementTree as ET
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit
from xml.sax.saxutils import escape

FILE = Path(__file__).parent / "recordings/6.10.5.jsonl"

Typed = tuple[str, str]


@dataclass(frozen=True)
class Answer:
    """The result of a call: values, an XML-RPC fault, or no response ("refused" or "hung")."""

    values: tuple[Typed, ...] = ()
    fault: tuple[int, str] | None = None
    failed: str | None = None

    @property
    def success(self) -> bool:
        return self.values[:1] == (("boolean", "1"),)

    @property
    def payload(self) -> str:
        return self.values[1][1] if len(self.values) > 1 else ""

    def __str__(self) -> str:
        if self.failed:
            return self.failed
        if self.fault:
            return f"fault {self.fault[0]} {self.fault[1]}"
        return ", ".join(f"{kind} {value[:200]}" for kind, value in self.values)


@dataclass(frozen=True)
class Recording:
    """One recorded call. `server` is the number of the recorded front-end, or 0 for a virtual or loopback address."""

    name: str
    method: str
    server: int | None = None
    session: str = ""
    arguments: tuple[Typed, ...] = ()
    answer: Answer | None = None


def load(path: Path = FILE) -> dict[str, Recording]:
    """Load all recordings by name. Those without a response are only counted."""
    found = {}
    for line in path.read_text().splitlines():
        row = json.loads(line)
        answer = None
        if "answer" in row:
            answer = Answer(tuple((kind, value) for kind, value in row["answer"]))
        elif "fault" in row:
            answer = Answer(fault=(row["fault"][0], row["fault"][1]))
        elif "failed" in row:
            answer = Answer(failed=row["failed"])
        arguments = tuple((kind, value) for kind, value in row.get("arguments", ()))
        found[row["name"]] = Recording(
            row["name"], row["method"], row.get("server"), row.get("session", ""), arguments, answer
        )
    return found


def request(method: str, session: str, arguments: tuple[Typed, ...]) -> bytes:
    """Build the body of an XML-RPC call."""
    values = [("string", session), *arguments]
    params = "".join(f"<param><value><{kind}>{escape(value)}</{kind}></value></param>" for kind, value in values)
    return (
        f'<?xml version="1.0"?>\n<methodCall><methodName>{method}</methodName><params>{params}</params></methodCall>'
    ).encode()


def typed(value: ET.Element) -> Typed:
    """Parse a value element. In XML-RPC, a value without a type is a string."""
    return (value[0].tag, value[0].text or "") if len(value) else ("string", value.text or "")


def parse(body: bytes) -> Answer:
    """Parse the body of an XML-RPC response."""
    root = ET.fromstring(body)
    fault = root.find("fault/value/struct")
    if fault is not None:
        members = {m.findtext("name"): typed(value) for m in fault.findall("member") for value in m.findall("value")}
        return Answer(fault=(int(members["faultCode"][1]), members["faultString"][1]))
    data = root.find("params/param/value/array/data")
    if data is None:
        raise ValueError(f"neither a fault nor an array: {body[:200]!r}")
    return Answer(tuple(typed(value) for value in data))


def call(url: str, method: str, session: str, arguments: tuple[Typed, ...], timeout: float) -> Answer:
    """Call a server. A refused connection or a timeout is returned as a result too."""
    place = urlsplit(url)
    connection = http.client.HTTPConnection(place.hostname or "", place.port or 80, timeout=timeout)
    try:
        connection.request("POST", place.path, request(method, session, arguments), {"Content-Type": "text/xml"})
        response = connection.getresponse()
        body = response.read()
        if response.status != http.client.OK:
            return Answer(failed=f"HTTP status {response.status}")
        return parse(body)
    except ConnectionRefusedError:
        return Answer(failed="refused")
    except TimeoutError:
        return Answer(failed="hung")
    except (OSError, http.client.HTTPException) as error:
        return Answer(failed=f"{type(error).__name__}: {error}")
    finally:
        connection.close()
