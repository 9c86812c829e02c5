# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the Raft leader, and the front-ends that its quorum depends on."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TypeVar
from urllib.parse import urlsplit

from ....module_utils._api.client import CallError, Client, endpoint_url, poll_agent
from ....module_utils._api.model import FailureKind, RaftStatus, ServerState
from ....module_utils._raft.stop_policy import has_quorum_without
from ..config import Config
from ..env import env

PEER_TIMEOUT_S = 2.0
RETRY_S = 1.0
# How long a command waits for an election.
ELECTION_S = 45.0

Result = TypeVar("Result")


def _list_peers(config: Config) -> dict[str, str]:
    port = urlsplit(config.endpoint).port or 0
    return {name: endpoint_url(address, port) for name, address in config.frontends.items()}


def _read_statuses(endpoints: Mapping[str, str], session: str, timeout: float) -> dict[str, RaftStatus]:
    def read(name: str) -> RaftStatus | None:
        try:
            return env().client(endpoints[name], session, timeout).raft_status()
        except CallError:
            return None

    return {name: status for name, status in env().gather(read, endpoints).items() if status}


def read_peers(config: Config, oned: Client, timeout: float = PEER_TIMEOUT_S) -> dict[str, RaftStatus]:
    """Return the Raft status of each other front-end that responds."""
    return _read_statuses(_list_peers(config), oned.session, timeout)


def follow(config: Config, oned: Client) -> None:
    """Point a client at the leader, if there is one. A follower's data may lag behind a command's writes."""
    endpoints = {config.name: config.endpoint, **_list_peers(config)}
    statuses = _read_statuses(endpoints, oned.session, PEER_TIMEOUT_S)
    terms = {name: status.term for name, status in statuses.items() if status.state is ServerState.LEADER}
    oned.endpoint = endpoints[max(terms, key=terms.__getitem__)] if terms else config.endpoint


def find_indispensable(config: Config, oned: Client, timeout: float = PEER_TIMEOUT_S) -> frozenset[str]:
    """Return the front-ends without which the zone has no quorum, as seen from one that works."""
    serving = (ServerState.FOLLOWER, ServerState.LEADER)
    peers = read_peers(config, oned, timeout)
    working = {config.name, *(name for name, status in peers.items() if status.state in serving)}
    return frozenset(() if has_quorum_without(config.name, working, len(config.frontends) + 1) else working)


def is_stalled(config: Config, timeout: float) -> bool:
    """Return whether the health agent of the newest term's leader reports that commits have stalled."""
    if not config.health_port:
        return False
    hosts = [urlsplit(config.endpoint).hostname or "", *config.frontends.values()]
    stalls = {
        agent.answer.raft.term: agent.machine.stall
        for agent in env().gather(lambda host: poll_agent(host, config.health_port, timeout), hosts).values()
        if agent and agent.answer.raft and agent.answer.raft.state is ServerState.LEADER
    }
    return bool(stalls and stalls[max(stalls)])


def retry(config: Config, oned: Client, work: Callable[[], Result]) -> Result:
    """Do repeatable work, and do it again on the next leader if the zone is unavailable."""
    deadline = env().now() + ELECTION_S
    while True:
        try:
            return work()
        except CallError as error:
            if error.refused or error.failure.kind is FailureKind.CREDENTIALS or env().now() >= deadline:
                raise
        env().sleep(RETRY_S)
        follow(config, oned)
