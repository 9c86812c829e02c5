#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the health of a zone."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_health
short_description: Evaluate the health of a zone, or wait until it is healthy
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Polls all servers of the zone in parallel under one timeout. Determines the leader (by highest term and quorum) and
    each server's state, term and index, and reports each problem with a next step.
  - If the first poll shows a problem or lag, the responsive servers are polled again shortly afterwards. This
    distinguishes a brief election from a stuck one, and a stalled log from one that is catching up.
  - With O(wait), polls until the O(until) condition is met, and fails with the last result on timeout. Without O(wait),
    only reports the result and does not fail on an unhealthy zone.
  - The status is V(healthy), V(degraded) (writes work, but there is a problem to fix) or V(no_service) (writes cannot
    commit).
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.read_only
options:
  servers:
    description:
      - The servers that should be in the zone. Differences from the zone's server list are reported as
        C(server_missing) or C(endpoint_unknown). These servers are polled even if the oned at O(host) is down.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the server.
        type: str
        required: true
      endpoint:
        description: Endpoint of the server, such as C(http://192.0.2.11:2633/RPC2).
        type: str
        required: true
  wait:
    description:
      - Seconds to wait for the O(until) condition. V(0) checks once and never fails because of the status.
      - The time starts again if a follower that lags by more than O(max_lag) records has gained on the leader.
      - The wait ends after 30 seconds if a problem cannot resolve by itself, such as a follower that needs records
        which the leader has purged.
      - Ignored in check mode, which checks once and reports.
    type: float
    default: 0
  until:
    description:
      - The condition that O(wait) waits for.
      - V(healthy) requires a zone without problems, ignoring advice and the number of servers.
      - V(leader) requires a zone that serves writes, even if degraded. That means a leader with a quorum, or a single
        server in solo mode.
    type: str
    choices: [healthy, leader]
    default: healthy
  missing:
    description:
      - Endpoints of servers that are known to be missing or broken. V(healthy) does not wait for them.
    type: list
    elements: str
    default: []
  stopping:
    description:
      - Endpoint of a server that is about to be stopped. O(wait) also waits until the other servers form a quorum.
    type: str
  max_lag:
    description:
      - Number of records that a follower may be behind before it is reported as lagging. This allows for records in
        flight.
    type: int
    default: 100
  database:
    description:
      - Name of the local OpenNebula database. It is read only to describe a log record on which the zone has stalled.
    type: str
    default: opennebula
  socket:
    description: Unix socket of MariaDB, on which root can log in without a password.
    type: path
    default: /run/mysqld/mysqld.sock
  agent_port:
    description:
      - Port of the servers' health agents (role C(health_agent)). They are polled together with oned, under the same
        timeout, for the state of each host's database, disk, credentials and skipped log records.
      - An unresponsive agent is reported only if at least one other agent responds.
      - V(0) skips the agents.
    type: int
    default: 0
seealso:
  - module: nebula.ha.zone_info
"""

EXAMPLES = r"""
- name: Check the health of the zone
  nebula.ha.zone_health:
    servers:
      - {name: fe1, endpoint: "http://192.0.2.11:2633/RPC2"}
      - {name: fe2, endpoint: "http://192.0.2.12:2633/RPC2"}
      - {name: fe3, endpoint: "http://192.0.2.13:2633/RPC2"}
  register: health

- name: Wait up to two minutes for a healthy zone
  nebula.ha.zone_health:
    wait: 120

- name: Wait for a leader, even if a server is down
  nebula.ha.zone_health:
    wait: 60
    until: leader
"""

RETURN = r"""
healthy:
  description: Whether the zone has no problems other than advice.
  returned: always
  type: bool
state:
  description: V(healthy), V(degraded) or V(no_service).
  returned: always
  type: str
sentence:
  description: A readable summary of the status.
  returned: always
  type: str
  sample: "Zone OpenNebula is healthy: fe1 leads 3 of 3 servers in term 5 at index 812."
serving:
  description: Whether writes can commit.
  returned: always
  type: bool
zone_id:
  description: ID of the zone. Null if no server returned the zone document.
  returned: always
  type: int
zone_name:
  description: Name of the zone. Null if no server returned the zone document.
  returned: always
  type: str
leader:
  description: The name, id and endpoint of the leader, or of a single server in solo mode. Null if there is no leader.
  returned: always
  type: dict
term:
  description: The leader's term.
  returned: always
  type: int
index:
  description: Index of the leader's last log record.
  returned: always
  type: int
quorum:
  description: Number of servers needed for a quorum.
  returned: always
  type: int
answering:
  description: Number of zone servers that reported their state.
  returned: always
  type: int
following:
  description: Number of servers that follow the leader in its term, including the leader.
  returned: always
  type: int
servers:
  description: Every server of the zone, and every expected one that is not in it.
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: Name of the server.
      type: str
    id:
      description: Server ID. Null if the server is not in the zone.
      type: int
    endpoint:
      description: Endpoint of the server.
      type: str
    in_zone:
      description: Whether the zone lists the server.
      type: bool
    state:
      description: The Raft state (leader, follower, candidate or solo), or V(error) if the server reported none.
      type: str
    term:
      description: The server's current term.
      type: int
    index:
      description: Index of the server's last log record.
      type: int
    commit:
      description: The server's commit index.
      type: int
    lag:
      description: Number of records that the server is behind the leader.
      type: int
    version:
      description: The server's OpenNebula version.
      type: str
    failure:
      description: The error if the server reported no state.
      type: str
problems:
  description: The problems found, most severe first.
  returned: always
  type: list
  elements: dict
  contains:
    code:
      description: >-
        One of no_zone, zone_disabled, no_quorum, no_leader, leader_unable, record_refused, commits_stalled,
        two_leaders, diverged, unfinished_bootstrap, solo_with_others, record_skipped, duplicate_server_id,
        wrong_server_id, duplicate_entry, database_dead, disk_full, server_unreachable, held_back, credentials_refused,
        credentials_differ, candidate, out_of_window, replication_stalled, lagging, no_document, version_differs,
        server_missing, endpoint_unknown, agent_silent, single, even_servers.
      type: str
    severity:
      description: fatal (no service), warning (degraded) or advice.
      type: str
    server:
      description: Name of the affected server. Null if the problem concerns the whole zone.
      type: str
    sentence:
      description: Description of the problem.
      type: str
    next_step:
      description: The recommended action.
      type: str
codes:
  description: The codes of the problems, each once.
  returned: always
  type: list
  elements: str
waited:
  description: Seconds from the first poll to the last.
  returned: always
  type: float
history:
  description: The status changes during the wait, each with the elapsed seconds and the summary.
  returned: always
  type: list
  elements: str
"""

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    CredentialsError,
    Poll,
    poll_again,
    poll_zone,
    read_session,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import (
    connection_spec,
    expected_from,
    expected_spec,
    first_endpoint,
    validate_connection,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerResponse
from ansible_collections.nebula.ha.plugins.module_utils._database.log_table import open_log
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS
from ansible_collections.nebula.ha.plugins.module_utils._health.problems import LASTING
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import ZoneHealth, evaluate_zone
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import Record
from ansible_collections.nebula.ha.plugins.module_utils._system.progress import ProgressDeadline

try:
    import pymysql
except ImportError:
    pymysql = None  # type: ignore[assignment]

# Seconds between polls. Each poll costs every server three calls, which it logs.
PAUSE = 0.5
# Seconds for which a permanent problem must persist to end the wait. An agent's log data is up to 10 s old, so a
# problem that was just fixed can still be reported for that long.
PERSIST_SECONDS = 30.0


def watch(
    poll: Callable[[], ZoneHealth],
    enough: Callable[[ZoneHealth], bool],
    seconds: float,
    hopeless: Callable[[ZoneHealth], bool],
    clock: Callable[[], float] = time.monotonic,
    pause: Callable[[float], None] = time.sleep,
    backlog: Callable[[ZoneHealth], int] = lambda _health: 0,
) -> tuple[ZoneHealth, float, list[str]]:
    """Poll until `enough` holds, the timeout expires, or `hopeless` has held for PERSIST_SECONDS seconds.

    The timeout starts again for as long as `backlog` shrinks.

    Return the last result, the elapsed time and the history of status changes.
    """
    start = hopeful = clock()
    history: list[str] = []
    last = None
    deadline = ProgressDeadline(start, seconds)
    while True:
        health = poll()
        passed = clock() - start
        left = deadline.update(backlog(health), clock())
        # Terms and indexes change constantly, so record only changes of status, leader or problem codes.
        kind = (health.state, health.leader, health.codes())
        if kind != last:
            history.append(f"{passed:.1f} s: {health.sentence}")
            last = kind
        if not hopeless(health):
            hopeful = clock()
        if enough(health) or left <= 0 or clock() - hopeful >= PERSIST_SECONDS:
            return health, passed, history
        pause(min(PAUSE, max(left, 0.01)))


def first_unapplied(socket: str, database: str) -> Record | None:
    """Describe the first unapplied record in the local log. Return None if the log cannot be read."""
    if pymysql is None:
        return None
    try:
        with open_log(pymysql, socket, database) as log:
            return log.next_change()
    except pymysql.MySQLError:
        return None


def clean(health: ZoneHealth) -> bool:
    """Return whether a second poll is unnecessary because the zone is healthy and no server lags."""
    return health.healthy and not any(server.lag for server in health.servers)


def count_backlog(max_lag: int, health: ZoneHealth) -> int:
    """Return the number of records that the lagging followers lack."""
    return sum(server.lag for server in health.servers if server.lag and server.lag > max_lag)


def explain(health: ZoneHealth) -> str:
    """Format all problems with their codes and next steps."""
    return " ".join(f"[{item.code}] {item.sentence} {item.next_step.rstrip('.')}." for item in health.problems)


def main() -> None:
    """Evaluate the zone, waiting for the requested condition if `wait` is set."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "servers": expected_spec(),
            "wait": {"type": "float", "default": 0},
            "until": {"type": "str", "choices": ["healthy", "leader"], "default": "healthy"},
            "missing": {"type": "list", "elements": "str", "default": []},
            "stopping": {"type": "str"},
            "max_lag": {"type": "int", "default": 100},
            "agent_port": {"type": "int", "default": 0},
            **OPTIONS,
        },
        supports_check_mode=True,
    )
    params: dict[str, Any] = module.params
    finding = validate_connection(params)
    if not 0 <= params["agent_port"] < 65536:
        finding = f"agent_port is {params['agent_port']}: use a port from 1 to 65535, or 0 to skip the health agents."
    if finding:
        module.fail_json(msg=finding)
    servers = expected_from(params)
    wait = 0 if module.check_mode else params["wait"]
    endpoints = [first_endpoint(params)] + [item.endpoint for item in servers]
    try:
        session = read_session(params["auth_file"])
    except CredentialsError as error:
        if not module.check_mode:
            module.fail_json(msg=f"{error}.")
        # Before the first deployment there is nothing to query, and check mode reports that.
        module.warn(f"{error}.")
        module.exit_json(changed=False, waited=0.0, history=[], **evaluate_zone([], servers).as_dict())

    polls: list[Poll] = []
    poll_all = partial(poll_zone, endpoints, session, params["timeout"], params["zone_id"], params["agent_port"])

    def evaluate(found: Poll, earlier: Sequence[ServerResponse]) -> ZoneHealth:
        health = evaluate_zone(found.answers, servers, params["max_lag"], earlier, found.machines)
        if "record_refused" not in health.codes():
            return health
        record = first_unapplied(params["socket"], params["database"])
        return evaluate_zone(found.answers, servers, params["max_lag"], earlier, found.machines, record)

    def poll_health() -> ZoneHealth:
        found = poll_all()
        health = evaluate(found, polls[-1].answers if polls else ())
        polls[:] = [found]
        if wait > 0 or clean(health):
            # While waiting, each poll is compared with the previous one, so no extra poll is needed.
            return health
        # poll_again skips the servers that timed out, and one slow response is no outage.
        found = poll_all() if found.timed_out and not health.serving else found
        found = poll_again(found, session, params["timeout"], params["zone_id"])
        return evaluate(found, found.earlier)

    def enough(health: ZoneHealth) -> bool:
        if params["stopping"] and not health.serves_without(params["stopping"]):
            return False
        if params["until"] == "leader":
            return health.serving
        return health.healthy_without(params["missing"])

    def hopeless(health: ZoneHealth) -> bool:
        left = health.problems_without(params["missing"])
        return params["until"] == "healthy" and any(item.code in LASTING for item in left)

    backlog = partial(count_backlog, params["max_lag"])
    health, waited, history = watch(poll_health, enough, wait, hopeless, backlog=backlog)
    result = dict(health.as_dict(), changed=False, waited=round(waited, 1), history=history)
    if wait > 0 and not enough(health):
        wanted = "is not healthy" if params["until"] == "healthy" else "has no leader"
        if params["stopping"] and health.serving and not health.serves_without(params["stopping"]):
            wanted = f"would have no quorum without {params['stopping']}"
        module.fail_json(
            msg=f"The zone {wanted} after {waited:.0f} s. {health.sentence} Next steps: {explain(health)}", **result
        )
    module.exit_json(**result)


if __name__ == "__main__":
    main()
