# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain a leader before a graceful stop: `python3 -I -B <directory> parting CONFIG`

opennebula.service runs this as root before it stops oned. A leader that stops in the middle of replicating a record
leaves that record on only one follower. The other follower cannot be elected, and if its election timeout is the
shorter one, users have to wait for a second election.

New connections are therefore rejected, and oned stops once the calls in progress have completed and the followers' logs
are equal. A failure here never prevents oned from stopping.
"""

from __future__ import annotations

import os
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from ...module_utils._api.client import CallError, Client, CredentialsError, read_session
from ...module_utils._api.model import endpoint_key
from ...module_utils._opennebula.paths import ONE_AUTH
from ..lib import files
from ..lib.journal import log
from . import draining
from .config import Config, ConfigError, parse
from .nftables import load

# In seconds: the maximum drain time (a call can take seconds on a busy host), the timeout for querying a follower, and
# the poll interval.
MAX_DRAIN_SECONDS = 5.0
TIMEOUT = 0.2
PAUSE = 0.03
# The reject rule expires by itself, well before oned can have restarted.
REJECT_MS = 2000
TABLE = "inet nebula_ha_parting"


def rules(address: str, port: int, milliseconds: int = REJECT_MS) -> str:
    """Return nftables rules that reject new connections to oned and leave established ones alone.

    The rules match the address too, because a local load balancer listens on the same port of another address.
    """
    own = f"ip6 daddr {{ {address}, ::1 }}" if ":" in address else f"ip daddr {{ {address}, 127.0.0.0/8 }}"
    return f"""add table {TABLE}
delete table {TABLE}
table {TABLE} {{
  set shut {{ type inet_service; flags timeout; elements = {{ {port} timeout {milliseconds}ms }}; }}
  chain input {{
    type filter hook input priority filter; policy accept;
    {own} tcp dport @shut tcp flags & (fin | syn | rst | ack) == syn reject with tcp reset
  }}
}}
"""


def _last_index(client: Client) -> int | None:
    """Return a server's last log index, or None if the call fails."""
    try:
        return client.raft_status().log_index
    except CallError:
        return None


def drain(config: Config, session: str) -> None:
    """Reject new connections until oned is drained, and for REJECT_MS afterwards."""
    _scheme, host, port, _path = endpoint_key(config.endpoint)
    address = str(socket.getaddrinfo(host, None)[0][4][0])
    agent = os.stat(config.leads_file).st_uid
    draining.announce(draining.marker_path(config.held_file))
    load(rules(address, port, int(MAX_DRAIN_SECONDS * 1000) + REJECT_MS))
    _wait(config, session, port, agent)
    load(rules(address, port))


def _wait(config: Config, session: str, port: int, agent: int) -> None:
    """Wait until the calls in progress have completed and the followers have the same log index."""
    deadline = time.monotonic() + MAX_DRAIN_SECONDS
    clients = [Client(peer.endpoint, session, TIMEOUT) for peer in config.peers]
    before: list[int | None] = []
    with ThreadPoolExecutor(len(clients)) as pool:
        while time.monotonic() < deadline:
            found = list(pool.map(_last_index, clients))
            # Two identical polls show that records in flight when the drain began have also arrived.
            same = found == before and len({index for index in found if index is not None}) < 2
            if same and not draining.calls(port, except_uid=agent):
                return
            before = found
            time.sleep(PAUSE)


def main(arguments: list[str]) -> int:
    """Drain oned if it is the leader and has peers. Return 1 on failure."""
    try:
        with open(arguments[0], encoding="utf-8") as handle:
            config = parse(handle.read(), ONE_AUTH)
        if config.peers and files.read_text(config.leads_file) is not None:
            drain(config, read_session(config.session_file))
    except (ConfigError, CredentialsError, OSError) as error:
        log(f"Stopping oned without draining it: {error}")
        return 1
    return 0
