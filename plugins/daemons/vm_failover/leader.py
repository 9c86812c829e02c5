# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the Raft leader, and the front-ends that its quorum depends on."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import TypeVar
from urllib.parse import urlsplit

from ...module_utils.zone.client import CallError, Client, endpoint_url
from ...module_utils.zone.model import FailureKind, ServerState
from .config import Config

PEER_TIMEOUT_S = 2.0
RETRY_S = 1.0
# How long a command waits for an election.
ELECTION_S = 45.0

Result = TypeVar("Result")


def follow(config: Config, oned: Client) -> None:
    """Point a client at the leader, if there is one. A follower's data may lag behind a command's writes."""

    def read_term(endpoint: str) -> int:
        with suppress(CallError):
            status = Client(endpoint, oned.session, PEER_TIMEOUT_S).raft_status()
            if status.state is ServerState.LEADER:
                return status.term
        return -1

    port = urlsplit(config.endpoint).port or 0
    endpoints = [config.endpoint, *(endpoint_url(address, port) for address in config.frontends.values())]
    with ThreadPoolExecutor(len(endpoints)) as pool:
        terms = list(pool.map(read_term, endpoints))
    oned.endpoint = endpoints[terms.index(max(terms))]


def find_indispensable(config: Config, oned: Client) -> frozenset[str]:
    """Return the front-ends without which the zone has no quorum, as seen from the leader."""

    def participates(address: str) -> bool:
        with suppress(CallError):
            peer = Client(endpoint_url(address, urlsplit(config.endpoint).port or 0), oned.session, PEER_TIMEOUT_S)
            return peer.raft_status().state is ServerState.FOLLOWER
        return False

    working = {config.name, *(name for name, address in config.frontends.items() if participates(address))}
    return frozenset(() if 2 * (len(working) - 1) > len(config.frontends) + 1 else working)


def retry(config: Config, oned: Client, work: Callable[[], Result]) -> Result:
    """Do repeatable work, and do it again on the next leader if the zone is unavailable."""
    deadline = time.monotonic() + ELECTION_S
    while True:
        try:
            return work()
        except CallError as error:
            if error.refused or error.failure.kind is FailureKind.CREDENTIALS or time.monotonic() >= deadline:
                raise
        time.sleep(RETRY_S)
        follow(config, oned)
