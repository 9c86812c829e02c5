# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give up the leadership of a front-end whose own node has lost Ceph, or that is blocklisted in the cloud's own Ceph.

Such a leader can neither blocklist a node, nor copy images, nor check a VM's disks for other writers.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress

from ....module_utils._api.client import CallError, Client
from ....module_utils._api.model import ServerState
from ....module_utils._fencing.ceph_blocklist import Blocklist
from ...lib import process
from ...lib.journal import WARNING, log
from ..agent.protocol import CEPH, Report
from ..ceph import Ceph, CephError
from ..config import Config
from ..decide.faults import STORAGE_TIMEOUT_S, has_lost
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


def should_step_down(
    blocklist: Blocklist, own: Collection[str], followers: Mapping[str, Collection[str]], servers: int
) -> bool:
    """Decide from the addresses of this host and of its working followers, which must have a quorum and a candidate."""
    usable = any(not blocklist.covering(addresses) for addresses in followers.values())
    return bool(blocklist.covering(own)) and usable and 2 * len(followers) > servers


def kill_oned() -> None:
    """Kill oned, which systemd then restarts as a follower. A graceful stop would not be restarted."""
    command = ["systemctl", "show", "--value", "--property=MainPID", "opennebula.service"]
    with suppress(OSError, ValueError):
        if pid := int(process.run(*command, timeout=POLL_S).stdout):
            os.kill(pid, signal.SIGKILL)


class StepDown:
    """Watch this host's access to Ceph while this front-end leads."""

    def __init__(self, config: Config, ceph: Ceph, book: AddressBook, get_session: Callable[[], str]) -> None:
        self._config, self._ceph, self._book, self._get_session = config, ceph, book, get_session
        self._agents = Agents(config)
        self._count = 0
        self._reaches_ceph = False

    def run(self) -> None:
        """Poll forever."""
        while True:
            # The agent's result is some seconds old, for which the shorter pause makes up.
            time.sleep(POLL_S / 2 if self._reaches_ceph else POLL_S)
            self.poll()

    def poll(self) -> None:
        """Check once, and step down if it is time."""
        config, leads = self._config, self._config.leads.exists()
        own = self._agents.query(config.name) if leads and config.name in config.addresses else None
        # An OSD does not answer a blocklisted host, so the agent's success saves the process that reads the blocklist.
        self._reaches_ceph = own is not None and own.storage.get(CEPH, 0.0) > 0
        if self._has_lost_ceph(own):
            log("This host alone has lost Ceph: restarting oned, so that another front-end leads.", WARNING)
            kill_oned()
            return
        self._count = self._count + 1 if leads and config.own_ceph and not self._reaches_ceph and self._is_due() else 0
        if self._count >= POLLS:
            self._count = 0
            log("This front-end is blocklisted in Ceph: restarting oned, so that another one leads.", WARNING)
            kill_oned()

    def _has_lost_ceph(self, own: Report | None) -> bool:
        config = self._config
        if own is None or own.outage(CEPH) < LOST_S:
            return False
        if not has_lost(config.name, CEPH, self._agents.query_all(config.addresses), LOST_S):
            return False
        oned = Client(config.endpoint, self._get_session(), CALL_TIMEOUT_S)
        try:
            return not read_pause(oned) and not leader.find_indispensable(config, oned)
        except CallError:
            return False

    def _is_due(self) -> bool:
        def addresses(name: str) -> set[str]:
            return self._book.seen_on([name]) - set(self._config.virtual_ips)

        try:
            blocklist = self._ceph.blocklist()
        except CephError:
            return False
        if not blocklist.covering(addresses(LOCAL)):
            return False
        peers = leader.read_peers(self._config, Client(self._config.endpoint, self._get_session(), CALL_TIMEOUT_S))
        followers = {name: addresses(name) for name, status in peers.items() if status.state is ServerState.FOLLOWER}
        return should_step_down(blocklist, addresses(LOCAL), followers, len(self._config.frontends) + 1)
