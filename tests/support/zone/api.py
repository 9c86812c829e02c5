"""XML-RPC requests to a zone, and polling until a condition holds."""

from __future__ import annotations

import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from tests.support.client.rpc import call
from tests.support.zone.raft import Server, parse, problems

T = TypeVar("T")
TIMEOUT = 2.0


def ask(endpoint: str, session: str, method: str, *arguments: object) -> object:
    """Make a call that must succeed, and return its payload."""
    answer = call(endpoint, method, (session, *arguments), TIMEOUT)
    assert answer.outcome == "acknowledged", f"{method} at {endpoint}: {answer.reason}"
    return answer.payload


def server(endpoint: str, session: str) -> Server | None:
    """Return a server's own Raft status and server list, or None if it does not respond."""
    raft = call(endpoint, "one.zone.raftstatus", (session,), TIMEOUT)
    zone = call(endpoint, "one.zone.info", (session, 0, False), TIMEOUT)
    if isinstance(raft.payload, str) and isinstance(zone.payload, str):
        return parse(raft.payload, zone.payload)
    return None


def raft_states(endpoints: Mapping[str, str], session: str) -> dict[str, Server | None]:
    """Poll only the Raft status of all servers, in parallel, for continuous monitoring."""

    def state(endpoint: str) -> Server | None:
        raft = call(endpoint, "one.zone.raftstatus", (session,), TIMEOUT)
        return parse(raft.payload, "<ZONE/>") if isinstance(raft.payload, str) else None

    with ThreadPoolExecutor(len(endpoints)) as pool:
        return dict(zip(endpoints, pool.map(state, endpoints.values()), strict=True))


def servers(endpoints: Sequence[str], session: str) -> dict[str, Server | None]:
    """Poll all servers in parallel, so that a hung one does not make the other responses stale."""
    with ThreadPoolExecutor(len(endpoints)) as pool:
        return dict(zip(endpoints, pool.map(lambda endpoint: server(endpoint, session), endpoints), strict=True))


def wait_for(query: Callable[[], T], good: Callable[[T], bool], seconds: float, every: float = 0.5) -> T:
    """Poll until the result is good or the time is up. Return the last result, for the caller to check."""
    end = time.monotonic() + seconds
    while not good(answer := query()) and time.monotonic() < end:
        time.sleep(every)
    return answer


def wait_until_healthy(endpoints: Sequence[str], session: str, seconds: float) -> list[str]:
    """Wait up to `seconds` for a healthy zone, and return the remaining problems."""
    return wait_for(lambda: problems(servers(endpoints, session)), lambda found: not found, seconds)


def wait_for_user(endpoints: Collection[str], login: str, seconds: float = 10) -> None:
    """Wait until every server accepts a new user. Followers apply the last write only with the next heartbeat."""

    def find_refusals() -> dict[str, str]:
        answers = {endpoint: call(endpoint, "one.user.info", (login, -1, False), TIMEOUT) for endpoint in endpoints}
        return {endpoint: answer.reason for endpoint, answer in answers.items() if answer.outcome != "acknowledged"}

    refusals = wait_for(find_refusals, lambda found: not found, seconds)
    assert not refusals, refusals


def states(pool: str) -> dict[str, str]:
    """Return the state of every object in a pool document, by name."""
    return {one.findtext("NAME", ""): one.findtext("STATE", "") for one in ET.fromstring(pool)}


def measured(endpoint: str, session: str) -> dict[str, int]:
    """Return when this server last got monitoring data from each node, by node name; 0 if never."""
    pool = ET.fromstring(str(ask(endpoint, session, "one.hostpool.info")))
    found = {}
    for host in pool.iterfind("HOST"):
        document = str(ask(endpoint, session, "one.host.monitoring", int(host.findtext("ID", ""))))
        stamps = [int(stamp.text or 0) for stamp in ET.fromstring(document).iter("TIMESTAMP")]
        found[host.findtext("NAME", "")] = max(stamps, default=0)
    return found
