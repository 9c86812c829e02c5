# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give up the leadership of a front-end whose own node has lost Ceph, or that is blocklisted in the cloud's own Ceph.

Such a leader can neither blocklist a node, nor copy images, nor check a VM's disks for other writers.
"""

from __future__ import annotations

from collections.abc import Callable

from ....module_utils._api.client import CallError, Client
from ....module_utils._api.model import ServerState
from ....module_utils._raft.stop_policy import LeaderStops, Stop
from ..agent.protocol import CEPH, Report
from ..ceph import Ceph, CephError
from ..config import Config
from ..decide.faults import STORAGE_TIMEOUT_S, has_lost
from ..env import env
from ..observe import leader
from ..observe.addresses import LOCAL, AddressBook
from ..observe.agents import Agents
from ..pause import read_pause

POLL_S = 10.0
# The number of polls in a row that must find the entry.
POLLS = 3
CALL_TIMEOUT_S = 2.0
# Shorter than the timeout for fencing by a poll and an election, so that the next leader does the fencing.
LOST_S = STORAGE_TIMEOUT_S - POLL_S - 5.0


class StepDown:
    """Watch this host's access to Ceph while this front-end leads."""

    def __init__(self, config: Config, ceph: Ceph, book: AddressBook, get_session: Callable[[], str]) -> None:
        self._config, self._ceph, self._book, self._get_session = config, ceph, book, get_session
        self._agents = Agents(config)
        self._stops = LeaderStops(Stop.STEP_DOWN)
        self._count = 0
        self._reaches_ceph = False

    def run(self) -> None:
        """Poll forever."""
        while True:
            # The agent's result is some seconds old, for which the shorter pause makes up.
            env().sleep(POLL_S / 2 if self._reaches_ceph else POLL_S)
            self.poll()

    def poll(self) -> None:
        """Check once, and step down if it is time."""
        config, leads = self._config, env().read_text(self._config.leads) is not None
        own = self._agents.query(config.name) if leads and config.name in config.addresses else None
        # An OSD does not answer a blocklisted host, so the agent's success saves the process that reads the blocklist.
        self._reaches_ceph = own is not None and own.storage.get(CEPH, 0.0) > 0
        lost, oned = self._has_lost_ceph(own), env().client(config.endpoint, self._get_session(), CALL_TIMEOUT_S)
        # Without Ceph, reading the blocklist would only time out.
        is_suspect = leads and config.own_ceph and not self._reaches_ceph and not lost
        self._count = self._count + 1 if is_suspect and self._is_due(oned) else 0
        self._stops.observe(leads and not lost and not self._count, env().now())
        if lost:
            self._step_down(oned, "this leader's host alone has lost Ceph")
        elif self._count >= POLLS:
            self._step_down(oned, "this leader's host is blocklisted in Ceph")

    def _step_down(self, oned: Client, reason: str) -> None:
        try:
            paused, needed = bool(read_pause(oned)), bool(leader.find_indispensable(self._config, oned))
        except CallError:
            return
        if self._stops.grant(env().now(), needed=needed, paused=paused):
            env().kill_oned(reason)

    def _has_lost_ceph(self, own: Report | None) -> bool:
        if own is None or own.outage(CEPH) < LOST_S:
            return False
        return has_lost(self._config.name, CEPH, self._agents.query_all(self._config.addresses), LOST_S)

    def _is_due(self, oned: Client) -> bool:
        """Return whether this host is blocklisted, and a follower's is not."""

        def addresses(name: str) -> set[str]:
            return self._book.seen_on([name]) - set(self._config.virtual_ips)

        try:
            blocklist = self._ceph.blocklist()
        except CephError:
            return False
        if not blocklist.covering(addresses(LOCAL)):
            return False
        peers = leader.read_peers(self._config, oned)
        followers = (name for name, status in peers.items() if status.state is ServerState.FOLLOWER)
        return any(not blocklist.covering(addresses(name)) for name in followers)
