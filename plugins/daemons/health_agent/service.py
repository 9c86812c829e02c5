# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The health agent daemon: probe threads, the leader marker file and systemd notifications."""

from __future__ import annotations

import os
import time

from ...module_utils._api.client import CredentialsError, read_session
from ...module_utils._api.model import endpoint_key
from ..lib import resident
from ..lib.journal import log
from . import draining
from .commits import CommitProbe
from .config import Config, ConfigError, parse
from .database import DatabaseProbe, SlowWriteProbe
from .disk import DiskProbe
from .effects import EffectsProbe
from .endpoints import Endpoints
from .fence import FenceProbe
from .handover import Handover
from .http_server import HttpServer
from .kill_file import KillFile
from .leader_file import LeaderFile
from .loops import Loop
from .oned import OnedProbe, SlowStatusProbe
from .peers import PeerProbe
from .pre_vote import PreVoteProbe
from .quorum import QuorumProbe
from .recheck import Recheck
from .state import AgentState
from .yielding import Yielding

# TICK is the interval in seconds for updating the marker file and systemd. READY_SECONDS limits the wait for the first
# probe results before the agent reports that it is ready.
TICK = 0.2
DRAIN_TICK = 0.03
READY_SECONDS = 3.0
ALIVE_SECONDS = 2.0
EX_TEMPFAIL = 75
EX_CONFIG = 78


class HealthAgent:
    """Run the health agent's probes and HTTP server."""

    def __init__(self, config: Config, session: str) -> None:
        now = time.monotonic()
        self._config = config
        self._agent = agent = AgentState(config, now)
        self._endpoints = Endpoints(agent)
        self._leader_file = LeaderFile(config.leads_file, now)
        self._oned = OnedProbe(agent, session, self._changed)
        every, kills = config.intervals, KillFile(agent)
        # The local oned and the peers are polled faster while there is no leader.
        self._own_loop = Loop(
            "oned", self._oned, lambda now: every.hurry if agent.expects_election(now) else every.oned
        )
        self._peer_loops = [
            Loop(
                f"peer {peer.name}",
                PeerProbe(agent, index, self._peer_changed),
                lambda now: every.hurry if agent.expects_election(now) else every.peers,
            )
            for index, peer in enumerate(config.peers)
        ]
        database = Loop("database", DatabaseProbe(agent), lambda _now: every.database)
        self._effects_loop = Loop("effects", EffectsProbe(agent), lambda _now: every.peers)
        self._loops = [
            self._own_loop,
            *self._peer_loops,
            database,
            self._effects_loop,
            Loop("yielding", Yielding(agent, session), lambda _now: every.peers),
            Loop("disk", DiskProbe(agent), lambda _now: every.disk),
            Loop("commits", CommitProbe(agent, session), lambda _now: every.database),
            Loop("slow write", SlowWriteProbe(agent), lambda _now: every.database),
            Loop("slow status", SlowStatusProbe(agent, session), lambda _now: every.database),
            Loop("handover", Handover(agent, self._endpoints.host_facts, kills), lambda _now: every.database / 2),
            Loop("recheck", Recheck(agent, kills), lambda _now: every.database / 2),
            Loop("pre-vote", PreVoteProbe(agent, session), lambda _now: every.peers),
            Loop("quorum", QuorumProbe(agent, session, database.trigger, kills), lambda _now: every.peers),
        ]
        self._fence = FenceProbe(agent)
        self._began = now
        self._ready = False
        self._alive_due = 0.0
        self._role = ""
        self._server = HttpServer((config.address, config.port), config.allowed, self._endpoints, self._tick, TICK)
        self._oned_port = endpoint_key(config.endpoint)[2]
        self._drain_deadline = 0.0

    def _changed(self) -> None:
        """Handle a change of the local Raft state: poll the peers immediately to confirm it."""
        for loop in (self._effects_loop, *self._peer_loops):
            loop.trigger()
        self._server.wake()

    def _peer_changed(self) -> None:
        """Handle a change of a peer's Raft state, which may mean that the local server has become the leader."""
        self._own_loop.trigger()
        self._server.wake()

    def drain(self) -> None:
        """Begin a graceful shutdown, or exit immediately on a second request.

        The agent exits once no load balancer considers this server up and no call is in progress. Exiting earlier would
        fail the health check and abort those calls.
        """
        if self._agent.draining:
            os._exit(0)
        self._agent.draining = True
        self._drain_deadline = time.monotonic() + draining.MAX_DRAIN_SECONDS
        self._server.set_interval(DRAIN_TICK)

    def _is_drained(self, now: float) -> bool:
        if now > self._drain_deadline:
            return True
        return not self._server.is_considered_up(now) and not draining.calls(self._oned_port, except_uid=os.getuid())

    def run(self) -> None:
        """Start the probes and serve requests until systemd stops the agent."""
        resident.on_stop(self.drain)
        resident.start(limit_s=60, watchdog=resident.Watchdog.LOOP)
        for loop in self._loops:
            loop.start()
        self._server.serve()

    def _tick(self) -> None:
        now = time.monotonic()
        if self._agent.draining and self._is_drained(now):
            os._exit(0)
        if not self._ready:
            if now - self._began < READY_SECONDS and not all(loop.has_run.is_set() for loop in self._loops):
                return
            self._ready = True
            resident.notify("READY=1")
        self._fence()
        self._endpoints.sample(now)
        leading = self._endpoints.leading(now)
        changed = self._leader_file.follow(leading, now, self._config.limits)
        if changed or leading.role.value != self._role:
            self._role = leading.role.value
            log(leading.reason)
            resident.notify(f"STATUS={leading.reason}")
        if now >= self._alive_due:
            self._alive_due = now + ALIVE_SECONDS
            resident.beat()
            refused = self._oned.refused_since
            if refused is not None and now - refused > self._config.timeouts.refused:
                # systemd passes credentials to a service only at startup.
                log("oned rejects oneadmin's credentials: restarting the health agent to reload them")
                os._exit(EX_TEMPFAIL)


def main(arguments: list[str]) -> int:
    """Run the agent with the given configuration file. Return EX_CONFIG (78) if it is unusable."""
    if len(arguments) != 1:
        log("usage: python3 -I <directory> CONFIG.json")
        return EX_CONFIG
    resident.on_stop(lambda: os._exit(0))
    credential = os.path.join(os.environ.get("CREDENTIALS_DIRECTORY", "/var/lib/one/.one"), "one_auth")
    try:
        with open(arguments[0], encoding="utf-8") as handle:
            config = parse(handle.read(), credential)
        session = read_session(config.session_file)
    except (ConfigError, CredentialsError, OSError, UnicodeDecodeError) as error:
        log(f"{arguments[0]}: {error}")
        return EX_CONFIG
    try:
        service = HealthAgent(config, session)
    except OSError as error:
        log(f"Cannot listen on {config.address} port {config.port}: {error.strerror or error}")
        return EX_CONFIG
    service.run()
    return 0
