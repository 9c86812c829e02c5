# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Poll a peer's health agent over a persistent HTTP connection."""

from __future__ import annotations

import socket
import time
from collections.abc import Callable
from dataclasses import replace

from ...module_utils._api.http_response import read_response, receive_chunk
from ...module_utils._api.model import AgentStatus, Failure, FailureKind, ServerResponse, StatusReader, parse_status
from ...module_utils._fencing.raft_peers import responsive_since
from ...module_utils._raft.leadership import Observation
from .config import Peer
from .state import AgentState, PeerStatus

MAX_RESPONSE_BYTES = 256 * 1024


class PeerError(Exception):
    """The peer's agent returned no usable response."""

    def __init__(self, kind: FailureKind, detail: str) -> None:
        super().__init__(detail)
        self.kind = kind


class NoAgentError(PeerError):
    """The peer's host is up, but its agent is not running."""


class AgentConnection:
    """A persistent connection to one agent. The timeout limits the total duration of each `get`."""

    def __init__(self, address: str, port: int, timeout: float) -> None:
        self._address = (address, port)
        self._timeout = timeout
        self._socket: socket.socket | None = None
        host = f"[{address}]" if ":" in address else address
        self._host = f"{host}:{port}"

    def get(self, path: str) -> bytes:
        """Request a path and return the body of a 200 response, or raise PeerError."""
        deadline = time.monotonic() + self._timeout
        reused = self._socket is not None
        try:
            try:
                return self._exchange(path, deadline)
            except (ConnectionError, PeerError):
                self.close()
                # Retry only on a reused connection, which a restart of the agent may have closed.
                if not reused:
                    raise
                return self._exchange(path, deadline)
        except TimeoutError:
            self.close()
            raise PeerError(
                FailureKind.TIMEOUT, f"its health agent did not respond within {self._timeout:g} s"
            ) from None
        except ConnectionRefusedError:
            self.close()
            raise NoAgentError(
                FailureKind.UNREACHABLE, "its health agent is not running (connection refused)"
            ) from None
        except OSError as error:
            self.close()
            reason = error.strerror or type(error).__name__
            raise PeerError(FailureKind.UNREACHABLE, f"its health agent is unreachable: {reason}") from None
        except PeerError:
            self.close()
            raise

    def close(self) -> None:
        """Close the connection. The next request reconnects."""
        if self._socket is not None:
            self._socket.close()
            self._socket = None

    def _exchange(self, path: str, deadline: float) -> bytes:
        if self._socket is None:
            self._socket = socket.create_connection(self._address, _time_left(deadline))
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock = self._socket
        sock.settimeout(_time_left(deadline))
        sock.sendall(f"GET {path} HTTP/1.1\r\nHost: {self._host}\r\n\r\n".encode("ascii"))
        try:
            response = read_response(lambda: self._receive(sock, deadline), MAX_RESPONSE_BYTES)
        except ValueError as error:
            raise PeerError(FailureKind.PROTOCOL, f"its health agent's response {error}") from None
        if response.ends:
            self.close()
        if response.status != 200:
            raise PeerError(FailureKind.HTTP, f"its health agent returned HTTP status {response.status}")
        return response.body

    def _receive(self, sock: socket.socket, deadline: float) -> bytes:
        sock.settimeout(_time_left(deadline))
        return receive_chunk(sock)


def _time_left(deadline: float) -> float:
    left = deadline - time.monotonic()
    if left <= 0:
        raise TimeoutError
    return left


def parse_peer_status(
    text: bytes,
    peer: Peer,
    asked: float,
    before: PeerStatus,
    silence: float,
    read: Callable[[str], AgentStatus] = parse_status,
) -> PeerStatus:
    """Parse a peer's /status response. If it has no Raft status, keep the last one of the same oned process."""
    try:
        status = read(text.decode("utf-8"))
    except ValueError as error:
        raise PeerError(FailureKind.PROTOCOL, f"its health agent returned an invalid status: {error}") from None
    # Identify the peer by its endpoint in the inventory, not by the one that it reports.
    response = replace(status.answer, endpoint=peer.endpoint)
    view = replace(before.view, failure=response.failure)
    oned_asked = asked - max(status.age, 0.0)
    if response.raft is not None:
        view = Observation(peer.name, peer.endpoint, response.raft, oned_asked, response.failure)
    elif status.machine.start != before.start:
        # Otherwise the new process would be fenced and killed as a leader that has been deposed.
        view = replace(view, raft=None)
    since = responsive_since(before.since, before.heard, asked, silence)
    facts = status.machine
    return PeerStatus(view, response, facts, asked, since, facts.start, asked=oned_asked, overtaken=facts.overtaken)


class PeerProbe:
    """Poll one peer's agent for the status of its host."""

    def __init__(self, agent: AgentState, index: int, changed: Callable[[], None]) -> None:
        self._agent = agent
        self._index = index
        self._peer = agent.config.peers[index]
        self._changed = changed
        self._read = StatusReader()
        self._connection = AgentConnection(self._peer.address, self._peer.port, agent.config.timeouts.peers)

    def __call__(self) -> None:
        """Poll the peer once and update the shared state."""
        asked = time.monotonic()
        before = self._agent.peers[self._index]
        try:
            text = self._connection.get("/status")
            seen = parse_peer_status(text, self._peer, asked, before, self._agent.limits.silence, self._read)
        except PeerError as error:
            self._connection.close()
            failure = Failure(error.kind, str(error))
            self._agent.peers[self._index] = replace(
                before,
                view=replace(before.view, failure=failure),
                answer=ServerResponse(self._peer.endpoint, failure=failure),
                machine=None,
                refused=isinstance(error, NoAgentError),
            )
            return
        self._agent.peers[self._index] = seen
        old, new = before.view.raft, seen.view.raft
        if new is not None and (old is None or (old.state, old.term) != (new.state, new.term)):
            self._changed()
