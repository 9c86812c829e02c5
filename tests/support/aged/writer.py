"""Write once a second through the virtual IP, and count failures and elections."""

from __future__ import annotations

import time
from typing import NamedTuple

from tests.support.client.rpc import call
from tests.support.guests.cloud import CALL_S, Site
from tests.support.zone.api import raft_states, wait_for
from tests.support.zone.raft import term


class Writes(NamedTuple):
    total: int
    failures: list[str]
    slowest: float
    elections: int


def read_term(site: Site) -> int:
    return term(wait_for(lambda: raft_states(site.endpoints, site.session), lambda found: any(found.values()), 60))


def write_for(site: Site, seconds: float) -> Writes:
    first, end = read_term(site), time.monotonic() + seconds
    durations, failures = [], []
    while (began := time.monotonic()) < end:
        arguments = (site.session, f'NAME = "write-{time.time_ns()}"', 4200)
        answer = call(site.api, "one.document.allocate", arguments, CALL_S, site.ca)
        durations.append(time.monotonic() - began)
        if answer.outcome != "acknowledged":
            failures.append(f"{time.strftime('%T')} {answer.reason}")
        time.sleep(max(1 - durations[-1], 0))
    return Writes(len(durations), failures, max(durations), read_term(site) - first)
