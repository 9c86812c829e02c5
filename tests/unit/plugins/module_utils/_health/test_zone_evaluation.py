# SPDX-License-Identifier: Apache-2.0
"""Zone health evaluation: the expected status, leader and problem codes for each zone state."""

from __future__ import annotations

import ast
import random
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    Awaited,
    DatabaseState,
    ExpectedServer,
    Failure,
    FailureKind,
    HostFacts,
    LogFacts,
    RaftStatus,
    ServerResponse,
    ServerState,
    StartDelay,
    Zone,
    ZoneServer,
    parse_raft,
    parse_zone,
)
from ansible_collections.nebula.ha.plugins.module_utils._health import zone_checks, zone_evaluation
from ansible_collections.nebula.ha.plugins.module_utils._health.problems import CODES, KINDS, Health
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import health_lines
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import (
    ZoneHealth,
    authority,
    evaluate_zone,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import Record

from tests.unit.plugins.module_utils._api.zones import down, endpoint, expected, raft, up, zone

from .messages import assert_well_formed, group_hosts, list_unused_steps

SOLO, CANDIDATE, FOLLOWER, LEADER = ServerState.SOLO, ServerState.CANDIDATE, ServerState.FOLLOWER, ServerState.LEADER
Z1, Z2, Z3, Z4, Z5 = (zone(n) for n in (1, 2, 3, 4, 5))
NO_SERVERS = Zone(0, "OpenNebula", True, "", ())
LOCAL = "http://localhost:2633/RPC2"
DUPLICATE_ENTRY = Zone(0, "OpenNebula", True, "", (*Z3.servers, ZoneServer(3, "fe3", endpoint(2))))

# The affected servers by problem code, in report order. None stands for a problem of the whole zone.
Problems = dict[str, list[str | None]]
# Each test situation by name: (responses, expected servers, state, leader, problems).
SITUATIONS: dict[str, tuple[list[ServerResponse], list[ExpectedServer], Health, str | None, Problems]] = {
    "three healthy servers": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        expected(3),
        Health.HEALTHY,
        "fe1",
        {},
    ),
    "a follower is down": (
        [up(0, FOLLOWER, Z3), up(1, LEADER, Z3), down(2)],
        expected(3),
        Health.DEGRADED,
        "fe2",
        {"server_unreachable": ["fe3"]},
    ),
    "only the leader responds": (
        [up(0, LEADER, Z3), down(1, FailureKind.TIMEOUT), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "server_unreachable": ["fe2", "fe3"]},
    ),
    "an old leader and a new one": (
        [up(0, LEADER, Z3, term=5), up(1, LEADER, Z3, term=6), up(2, FOLLOWER, Z3, term=6)],
        [],
        Health.DEGRADED,
        "fe2",
        {"two_leaders": ["fe1"]},
    ),
    "the old leader has the longer log": (
        [up(0, LEADER, Z3, term=5, index=200), up(1, LEADER, Z3, term=6), up(2, FOLLOWER, Z3, term=6)],
        [],
        Health.DEGRADED,
        "fe2",
        {"two_leaders": ["fe1"]},
    ),
    "two leaders of one term": (
        [up(0, LEADER, Z3), up(1, LEADER, Z3), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": ["fe1"], "two_leaders": ["fe2"], "server_unreachable": ["fe3"]},
    ),
    "no leader": (
        [up(0, CANDIDATE, Z3, version=None), up(1, FOLLOWER, Z3, version=None), up(2, FOLLOWER, Z3, version=None)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "candidate": ["fe1"]},
    ),
    "a leader without followers": (
        [up(0, LEADER, Z3, term=5), up(1, CANDIDATE, Z3, term=6), up(2, CANDIDATE, Z3, term=6)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": ["fe1"], "candidate": ["fe2", "fe3"]},
    ),
    "a partitioned candidate in a higher term than a leader with quorum": (
        [up(0, LEADER, Z3, term=5), up(1, FOLLOWER, Z3, term=5), up(2, CANDIDATE, Z3, term=9)],
        [],
        Health.DEGRADED,
        "fe1",
        {"candidate": ["fe3"]},
    ),
    "credentials differ": (
        [
            up(0, LEADER, Z3),
            up(1, FOLLOWER, Z3),
            ServerResponse(endpoint(2), failure=Failure(FailureKind.CREDENTIALS, "refused", 256)),
        ],
        [],
        Health.DEGRADED,
        "fe1",
        {"credentials_refused": ["fe3"]},
    ),
    "another service has the port": (
        [
            up(0, LEADER, Z3),
            up(1, FOLLOWER, Z3),
            ServerResponse(endpoint(2), failure=Failure(FailureKind.HTTP, "HTTP status 404 Not Found")),
        ],
        [],
        Health.DEGRADED,
        "fe1",
        {"server_unreachable": ["fe3"]},
    ),
    "a partial upgrade": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3, version="6.10.4")],
        [],
        Health.DEGRADED,
        "fe1",
        {"version_differs": ["fe3"]},
    ),
    "both followers differ from the leader's version": (
        [up(0, LEADER, Z3, version="6.10.5"), *(up(i, FOLLOWER, Z3, version="6.10.4") for i in (1, 2))],
        [],
        Health.DEGRADED,
        "fe1",
        {"version_differs": ["fe2", "fe3"]},
    ),
    "a wrong SERVER_ID": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3, server_id=7)],
        [],
        Health.DEGRADED,
        "fe1",
        {"wrong_server_id": ["fe3"]},
    ),
    "one SERVER_ID twice": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3, server_id=1)],
        [],
        Health.DEGRADED,
        "fe1",
        {"duplicate_server_id": ["fe2", "fe3"], "wrong_server_id": ["fe3"]},
    ),
    "a solo server in a working zone": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, SOLO, Z3, server_id=-1, index=-1)],
        [],
        Health.DEGRADED,
        "fe1",
        {"diverged": ["fe3"]},
    ),
    "an interrupted bootstrap": (
        [up(0, SOLO, Z3, server_id=-1, term=0, index=-1), down(1), down(2)],
        expected(3),
        Health.NO_SERVICE,
        None,
        {
            "no_quorum": [None],
            "no_leader": [None],
            "unfinished_bootstrap": ["fe1"],
            "server_unreachable": ["fe2", "fe3"],
        },
    ),
    "a follower far behind": (
        [up(0, LEADER, Z3, index=900), up(1, FOLLOWER, Z3, index=899), up(2, FOLLOWER, Z3, index=700)],
        [],
        Health.DEGRADED,
        "fe1",
        {"lagging": ["fe3"]},
    ),
    "four servers": (
        [up(0, LEADER, Z4), *(up(i, FOLLOWER, Z4) for i in (1, 2, 3))],
        [],
        Health.HEALTHY,
        "fe1",
        {"even_servers": [None]},
    ),
    "two of four servers are up": (
        [up(0, LEADER, Z4), up(1, FOLLOWER, Z4), down(2), down(3)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "server_unreachable": ["fe3", "fe4"], "even_servers": [None]},
    ),
    "three of five servers are up": (
        [up(0, LEADER, Z5), up(1, FOLLOWER, Z5), up(2, FOLLOWER, Z5), down(3), down(4)],
        [],
        Health.DEGRADED,
        "fe1",
        {"server_unreachable": ["fe4", "fe5"]},
    ),
    "a disabled zone": (
        [up(0, LEADER, zone(3, enabled=False)), *(up(i, FOLLOWER, zone(3, enabled=False)) for i in (1, 2))],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"zone_disabled": [None]},
    ),
    "a server that is not in the inventory": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        expected(2),
        Health.DEGRADED,
        "fe1",
        {"endpoint_unknown": ["fe3"]},
    ),
    "an inventory host that is not in the zone": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3), down(3)],
        expected(4),
        Health.DEGRADED,
        "fe1",
        {"server_missing": ["fe4"]},
    ),
    "a removed server still runs with its old zone document": (
        [up(0, LEADER, Z2), up(1, FOLLOWER, Z2), up(2, FOLLOWER, Z3)],
        expected(3),
        Health.DEGRADED,
        "fe1",
        {"server_missing": ["fe3"], "even_servers": [None]},
    ),
    "a duplicate server entry": (
        [up(0, LEADER, DUPLICATE_ENTRY), up(1, FOLLOWER, DUPLICATE_ENTRY), up(2, FOLLOWER, DUPLICATE_ENTRY)],
        [],
        Health.DEGRADED,
        "fe1",
        {"duplicate_entry": ["fe3"], "even_servers": [None]},
    ),
    "a duplicate entry has no second vote": (
        [up(0, LEADER, DUPLICATE_ENTRY), down(1), up(2, FOLLOWER, DUPLICATE_ENTRY)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "duplicate_entry": ["fe3"], "server_unreachable": ["fe2"], "even_servers": [None]},
    ),
    "a newly installed solo server": (
        [ServerResponse(LOCAL, raft(-1, SOLO, 0, -1), NO_SERVERS, "6.10.5")],
        [],
        Health.DEGRADED,
        "localhost",
        {"single": ["localhost"]},
    ),
    "solo with three hosts in the inventory": (
        [ServerResponse(endpoint(0), raft(-1, SOLO, 0, -1), NO_SERVERS, "6.10.5"), down(1), down(2)],
        expected(3),
        Health.DEGRADED,
        "fe1",
        {"server_missing": ["fe1", "fe2", "fe3"], "single": ["fe1"]},
    ),
    "a single server with Raft": ([up(0, LEADER, Z1)], [], Health.DEGRADED, "fe1", {"single": ["fe1"]}),
    "a single server in solo mode": ([up(0, SOLO, Z1, server_id=-1)], [], Health.DEGRADED, "fe1", {"single": ["fe1"]}),
    "a single server in its warm-up": (
        [up(0, FOLLOWER, Z1, version=None)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "single": ["fe1"]},
    ),
    "no server responds": (
        [down(0), down(1), ServerResponse(endpoint(2), failure=Failure(FailureKind.CREDENTIALS, "no", 256))],
        expected(3),
        Health.NO_SERVICE,
        None,
        {"no_zone": [None], "server_unreachable": ["fe1", "fe2"], "credentials_refused": ["fe3"]},
    ),
    "several versions at once": (
        [
            up(0, FOLLOWER, Z5, version="6.10.3"),
            up(1, FOLLOWER, Z5, version="6.10.4"),
            up(2, LEADER, Z5, version=None),
            up(3, FOLLOWER, Z5, version="6.10.4"),
            down(4),
        ],
        [],
        Health.DEGRADED,
        "fe3",
        {"server_unreachable": ["fe5"], "version_differs": ["fe1"]},
    ),
    "solo with an unresponsive peer": (
        [up(0, SOLO, Z2, server_id=-1, term=0, index=-1), down(1, FailureKind.TIMEOUT)],
        [],
        Health.NO_SERVICE,
        None,
        {
            "no_quorum": [None],
            "no_leader": [None],
            "solo_with_others": ["fe1"],
            "server_unreachable": ["fe2"],
            "even_servers": [None],
        },
    ),
    "two old leaders": (
        [
            up(0, LEADER, Z5, term=4),
            up(1, LEADER, Z5, term=5),
            up(2, LEADER, Z5, term=6),
            *(up(n, FOLLOWER, Z5, term=6) for n in (3, 4)),
        ],
        [],
        Health.DEGRADED,
        "fe3",
        {"two_leaders": ["fe2", "fe1"]},
    ),
    "two leaders without followers": (
        [up(0, LEADER, Z3, term=4), up(1, LEADER, Z3, term=5), up(2, CANDIDATE, Z3, term=6)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": ["fe2"], "two_leaders": ["fe1"], "candidate": ["fe3"]},
    ),
    "unexpected hosts and no zone document": (
        [down(0, FailureKind.UNREACHABLE), ServerResponse(endpoint(1), raft(1, FOLLOWER))],
        [ExpectedServer("fe1", endpoint(0))],
        Health.NO_SERVICE,
        None,
        {"no_zone": [None], "server_unreachable": ["fe1"]},
    ),
    "a removed server still leads": (
        [up(0, FOLLOWER, Z2), up(1, FOLLOWER, Z2), up(2, LEADER, Z2)],
        expected(3),
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "server_missing": ["fe3"], "even_servers": [None]},
    ),
    "a listed server was not polled": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"server_unreachable": ["fe3"]},
    ),
    "many problems at once": (
        [
            up(0, LEADER, Z5, index=900),
            up(1, FOLLOWER, Z5, index=700, server_id=7),
            up(2, FOLLOWER, Z5, index=900, version="6.10.4"),
            up(3, SOLO, Z5, server_id=-1),
            ServerResponse(endpoint(4), failure=Failure(FailureKind.CREDENTIALS, "no", 256)),
        ],
        expected(4),
        Health.DEGRADED,
        "fe1",
        {
            "diverged": ["fe4"],
            "wrong_server_id": ["fe2"],
            "credentials_refused": ["fe5"],
            "lagging": ["fe2"],
            "version_differs": ["fe3"],
            "endpoint_unknown": ["fe5"],
        },
    ),
    "no server was polled": ([], [], Health.NO_SERVICE, None, {"no_zone": [None]}),
    "solo with stopped peers that have log records": (
        [up(0, SOLO, Z3, server_id=-1, term=0, index=-1), down(1), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "no_leader": [None], "diverged": ["fe1"], "server_unreachable": ["fe2", "fe3"]},
    ),
    "solo with a peer that has log records": (
        [up(0, SOLO, Z3, server_id=-1, term=0, index=-1), up(1, CANDIDATE, Z3, version=None), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "diverged": ["fe1"], "server_unreachable": ["fe3"], "candidate": ["fe2"]},
    ),
    "solo after it was a member": (
        [up(0, SOLO, Z3, server_id=-1, term=4, index=-1), down(1), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "no_leader": [None], "diverged": ["fe1"], "server_unreachable": ["fe2", "fe3"]},
    ),
    "solo with peers whose logs are empty": (
        [
            up(0, SOLO, Z3, server_id=-1, term=0, index=-1),
            up(1, CANDIDATE, Z3, term=3, index=0),
            up(2, FOLLOWER, Z3, term=2, index=0),
        ],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "unfinished_bootstrap": ["fe1"], "candidate": ["fe2"]},
    ),
    "two copies of a zone that run solo": (
        [*(up(n, SOLO, Z3, server_id=-1, term=0, index=-1) for n in (0, 1)), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "diverged": ["fe1", "fe2"], "server_unreachable": ["fe3"]},
    ),
    "a new host and the seed of a bootstrap": (
        [
            up(0, SOLO, Z2, server_id=-1, term=0, index=-1),
            ServerResponse(endpoint(1), raft(-1, SOLO, 0, -1), NO_SERVERS, "6.10.5"),
        ],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "unfinished_bootstrap": ["fe1", "fe2"], "even_servers": [None]},
    ),
    "a candidate in both polls": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, CANDIDATE, Z3, term=9)],
        [],
        Health.DEGRADED,
        "fe1",
        {"candidate": ["fe3"]},
    ),
    "a candidate only in the second poll": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, CANDIDATE, Z3, term=6)],
        [],
        Health.HEALTHY,
        "fe1",
        {},
    ),
    "a stalled log": (
        [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=90)],
        [],
        Health.DEGRADED,
        "fe1",
        {"out_of_window": ["fe3"]},
    ),
    "a log that catches up": (
        [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=91)],
        [],
        Health.HEALTHY,
        "fe1",
        {},
    ),
    "a lagging log in an idle zone": (
        [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=90)],
        [],
        Health.HEALTHY,
        "fe1",
        {},
    ),
    "a stalled log within the leader's log window": (
        [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=90)],
        [],
        Health.DEGRADED,
        "fe1",
        {"lagging": ["fe3"]},
    ),
    "a log that ends before the leader's begins": (
        [up(0, LEADER, Z3, index=900), up(1, FOLLOWER, Z3, index=900), up(2, FOLLOWER, Z3, index=790)],
        [],
        Health.DEGRADED,
        "fe1",
        {"out_of_window": ["fe3"]},
    ),
    "a stopped server whose log ends before the leader's begins": (
        [up(0, LEADER, Z3, index=900), up(1, FOLLOWER, Z3, index=900), down(2)],
        [],
        Health.DEGRADED,
        "fe1",
        {"server_unreachable": ["fe3"], "out_of_window": ["fe3"]},
    ),
    "both followers' logs are stalled": (
        [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=125), up(2, FOLLOWER, Z3, index=125)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"no_quorum": [None], "out_of_window": ["fe2", "fe3"]},
    ),
    "the leader's database is dead": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"leader_unable": ["fe1"], "database_dead": ["fe1"]},
    ),
    "a follower's database rejects writes": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"database_dead": ["fe2"]},
    ),
    "both followers' databases are dead": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"no_quorum": [None], "database_dead": ["fe2", "fe3"]},
    ),
    "a newly installed server with a dead database": (
        [ServerResponse(LOCAL, raft(-1, SOLO, 0, -1), NO_SERVERS, "6.10.5")],
        [],
        Health.NO_SERVICE,
        "localhost",
        {"leader_unable": ["localhost"], "database_dead": ["localhost"], "single": ["localhost"]},
    ),
    "all databases are dead": (
        [ServerResponse(endpoint(0), raft(0, LEADER)), ServerResponse(endpoint(1), raft(1, FOLLOWER))],
        expected(2),
        Health.NO_SERVICE,
        None,
        {"no_zone": [None], "database_dead": ["fe1", "fe2"], "disk_full": ["fe2"]},
    ),
    "a leader that cannot read the zone": (
        [ServerResponse(endpoint(0), raft(0, LEADER)), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"no_document": ["fe1"]},
    ),
    "a full disk": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"disk_full": ["fe2"]},
    ),
    "a skipped record on a follower": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"record_skipped": ["fe3"]},
    ),
    "many skipped records on the leader": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"record_skipped": ["fe1"]},
    ),
    "skipped records on two servers": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"record_skipped": ["fe2", "fe3"]},
    ),
    "skipped records on all servers": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"record_skipped": ["fe1", "fe2", "fe3"]},
    ),
    "a rebuild": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), down(2)],
        [],
        Health.DEGRADED,
        "fe1",
        {"record_skipped": ["fe3"], "held_back": ["fe3"]},
    ),
    "every database rejects a record": (
        [up(0, LEADER, Z3, version="6.10.0.1"), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3, version="6.10.0.1")],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"record_refused": [None], "version_differs": ["fe2"]},
    ),
    "only a follower's database rejects a record": (
        [up(n, LEADER if n == 0 else FOLLOWER, Z3, version="6.10.0.1") for n in range(3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"record_skipped": ["fe3"]},
    ),
    "the leader commits nothing": (
        [up(0, LEADER, Z3, index=106), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"commits_stalled": [None]},
    ),
    "a follower applies nothing": (
        [up(0, LEADER, Z3, index=106), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"replication_stalled": ["fe3"]},
    ),
    "a record is too large to apply": (
        [up(n, LEADER if n == 0 else FOLLOWER, Z3, index=101, version="6.10.0.1") for n in range(3)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"commits_stalled": [None]},
    ),
    "a record is too large to reach one follower": (
        [up(0, LEADER, Z3, index=900), up(1, FOLLOWER, Z3, index=900), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"replication_stalled": ["fe3"]},
    ),
    "a dead database explains a follower's stall": (
        [up(0, LEADER, Z3, index=106), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"database_dead": ["fe3"]},
    ),
    "a dead database explains the leader's stall": (
        [up(0, LEADER, Z3, index=106), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"leader_unable": ["fe1"], "database_dead": ["fe1"]},
    ),
    "other credentials on one server": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"credentials_differ": ["fe3"]},
    ),
    "other credentials on the leader": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"credentials_differ": ["fe1"]},
    ),
    "other credentials on the only running follower": (
        [up(1, LEADER, Z3), up(0, FOLLOWER, Z3), down(2)],
        [],
        Health.DEGRADED,
        "fe2",
        {"server_unreachable": ["fe3"], "credentials_differ": ["fe1"]},
    ),
    "two leaders, the newer one with a follower": (
        [
            up(0, LEADER, Z5, term=4),
            up(1, LEADER, Z5, term=5),
            up(2, FOLLOWER, Z5, term=5),
            *(up(n, CANDIDATE, Z5, term=6) for n in (3, 4)),
        ],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": ["fe2"], "two_leaders": ["fe1"], "candidate": ["fe4", "fe5"]},
    ),
    "a leader in a newer term without followers": (
        [up(0, LEADER, Z3, term=9), up(1, LEADER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.DEGRADED,
        "fe2",
        {"two_leaders": ["fe1"]},
    ),
    "a single server is down, and another host has the zone document": (
        [down(0), ServerResponse(endpoint(1), raft(-1, SOLO, 0, -1), Z1)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "no_leader": [None], "server_unreachable": ["fe1"], "single": ["fe1"]},
    ),
    "a single solo server with a dead database": (
        [up(0, SOLO, Z1, server_id=-1)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"leader_unable": ["fe1"], "database_dead": ["fe1"], "single": ["fe1"]},
    ),
    "a single Raft server with a dead database": (
        [up(0, LEADER, Z1)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"leader_unable": ["fe1"], "database_dead": ["fe1"], "single": ["fe1"]},
    ),
    "a single server on a healthy host": (
        [ServerResponse(LOCAL, raft(-1, SOLO, 0, -1), NO_SERVERS, "6.10.5")],
        [],
        Health.DEGRADED,
        "localhost",
        {"single": ["localhost"]},
    ),
    "the only follower's database is dead": (
        [up(0, LEADER, Z2), up(1, FOLLOWER, Z2)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"no_quorum": [None], "database_dead": ["fe2"], "even_servers": [None]},
    ),
    "a server without any response": (
        [ServerResponse(endpoint(0)), down(1)],
        expected(3),
        Health.NO_SERVICE,
        None,
        {"no_zone": [None], "server_unreachable": ["fe1", "fe2"]},
    ),
    "a host reports no credentials": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        [],
        Health.HEALTHY,
        "fe1",
        {},
    ),
    "an inventory host was not polled": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
        expected(4),
        Health.DEGRADED,
        "fe1",
        {"server_missing": ["fe4"]},
    ),
    "the leader of two servers has a dead database": (
        [up(0, LEADER, Z2), up(1, FOLLOWER, Z2)],
        [],
        Health.NO_SERVICE,
        "fe1",
        {"leader_unable": ["fe1"], "database_dead": ["fe1"], "even_servers": [None]},
    ),
    "a candidate has a dead database": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, CANDIDATE, Z3)],
        [],
        Health.DEGRADED,
        "fe1",
        {"database_dead": ["fe3"], "candidate": ["fe3"]},
    ),
    "a log stalled by a dead database": (
        [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=90)],
        [],
        Health.DEGRADED,
        "fe1",
        {"database_dead": ["fe3"], "lagging": ["fe3"], "agent_silent": ["fe1", "fe2"]},
    ),
    "solo with a peer whose log cannot be read": (
        [up(0, SOLO, Z2, server_id=-1, term=0, index=-1), down(1, FailureKind.TIMEOUT)],
        [],
        Health.NO_SERVICE,
        None,
        {
            "no_quorum": [None],
            "no_leader": [None],
            "solo_with_others": ["fe1"],
            "database_dead": ["fe2"],
            "server_unreachable": ["fe2"],
            "even_servers": [None],
        },
    ),
    "solo, and a peer without any response": (
        [up(0, SOLO, Z2, server_id=-1, term=0, index=-1), ServerResponse(endpoint(1))],
        [],
        Health.NO_SERVICE,
        None,
        {
            "no_quorum": [None],
            "no_leader": [None],
            "solo_with_others": ["fe1"],
            "server_unreachable": ["fe2"],
            "even_servers": [None],
        },
    ),
    "solo with two unresponsive peers": (
        [up(0, SOLO, Z3, server_id=-1, term=0, index=-1), *(down(n, FailureKind.TIMEOUT) for n in (1, 2))],
        [],
        Health.NO_SERVICE,
        None,
        {"no_quorum": [None], "no_leader": [None], "solo_with_others": ["fe1"], "server_unreachable": ["fe2", "fe3"]},
    ),
    "solo with an elected peer": (
        [up(0, SOLO, Z3, server_id=-1, term=0, index=-1), up(1, LEADER, Z3, term=1, index=0), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": ["fe2"], "diverged": ["fe1"], "server_unreachable": ["fe3"]},
    ),
    "a solo server outside the leader's log window": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, SOLO, Z3, server_id=-1, index=-1)],
        [],
        Health.DEGRADED,
        "fe1",
        {"diverged": ["fe3"]},
    ),
    "an agent does not respond": (
        [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), down(2)],
        [],
        Health.DEGRADED,
        "fe1",
        {"server_unreachable": ["fe3"], "agent_silent": ["fe2"]},
    ),
    "the start guard waits for a leader": (
        [up(0, CANDIDATE, Z3, version=None), up(1, FOLLOWER, Z3, version=None), down(2)],
        [],
        Health.NO_SERVICE,
        None,
        {"no_leader": [None], "held_back": ["fe3"], "candidate": ["fe1"]},
    ),
    "the start guard waits for a quorum": (
        [down(0), down(1, FailureKind.TIMEOUT)],
        expected(3),
        Health.NO_SERVICE,
        None,
        {"no_zone": [None], "server_unreachable": ["fe2"], "held_back": ["fe1"]},
    ),
}

HEALTHY_HOST = HostFacts(disk_free=5 * 2**30, disk_total=10 * 2**30, log=LogFacts(1, 100, 100), credentials="a")
DEAD_DATABASE = replace(HEALTHY_HOST, database=DatabaseState.DEAD, database_detail="Connection refused")
READ_ONLY_DATABASE = replace(HEALTHY_HOST, database=DatabaseState.REFUSES_WRITES)
FULL_DISK = replace(HEALTHY_HOST, disk_free=3 * 2**20)
OTHER_CREDENTIALS = replace(HEALTHY_HOST, credentials="b")
STALLED, STALLED_DATABASE = (replace(host, stall="record 101 is overdue") for host in (HEALTHY_HOST, DEAD_DATABASE))
ONE_SKIPPED = replace(HEALTHY_HOST, log=LogFacts(1, 100, 100, (54,), 1))
AWAITS_LEADER = StartDelay(Awaited.LEADER, "Waiting to verify unapplied record 101: fe1 and fe2 are electing a leader.")
AWAITS_QUORUM = StartDelay(
    Awaited.MAJORITY, "Waiting for a quorum to verify unapplied record 101: fe2 and fe3 do not respond."
)
MANY_SKIPPED = replace(HEALTHY_HOST, log=LogFacts(1, 100, 100, tuple(range(50, 70)), 31))
APPLY_BLOCKED = replace(HEALTHY_HOST, log=LogFacts(1, 100, 95, tuple(range(96, 101)), 5))


def host_facts(*found: HostFacts | None) -> dict[str, HostFacts]:
    return {endpoint(number): facts for number, facts in enumerate(found) if facts is not None}


# Extra inputs for some situations: the previous poll, and the host facts from the health agents.
EXTRA_INPUTS: dict[str, dict[str, Any]] = {
    "solo with stopped peers that have log records": {"machines": host_facts(HEALTHY_HOST, HEALTHY_HOST)},
    "a candidate in both polls": {
        "earlier": [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, CANDIDATE, Z3, term=8)],
    },
    "a candidate only in the second poll": {
        "earlier": [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)],
    },
    "a stalled log": {
        "earlier": [up(0, LEADER, Z3, index=120), up(1, FOLLOWER, Z3, index=120), up(2, FOLLOWER, Z3, index=90)],
    },
    "a log that catches up": {
        "earlier": [up(0, LEADER, Z3, index=120), up(1, FOLLOWER, Z3, index=120), up(2, FOLLOWER, Z3, index=90)],
    },
    "a lagging log in an idle zone": {
        "earlier": [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=90)],
    },
    "a stalled log within the leader's log window": {
        "earlier": [up(0, LEADER, Z3, index=120), up(1, FOLLOWER, Z3, index=120), up(2, FOLLOWER, Z3, index=90)],
        "machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, HEALTHY_HOST),
    },
    "a log that ends before the leader's begins": {
        "machines": host_facts(replace(HEALTHY_HOST, log=LogFacts(791, 900, 900)), HEALTHY_HOST, HEALTHY_HOST),
    },
    "a stopped server whose log ends before the leader's begins": {
        "machines": host_facts(replace(HEALTHY_HOST, log=LogFacts(101, 900, 900)), HEALTHY_HOST, HEALTHY_HOST),
    },
    "both followers' logs are stalled": {
        "earlier": [up(0, LEADER, Z3, index=126), up(1, FOLLOWER, Z3, index=125), up(2, FOLLOWER, Z3, index=125)],
    },
    "a single solo server with a dead database": {"machines": host_facts(READ_ONLY_DATABASE)},
    "a single Raft server with a dead database": {"machines": host_facts(READ_ONLY_DATABASE)},
    "a single server on a healthy host": {"machines": {LOCAL: HEALTHY_HOST}},
    "the only follower's database is dead": {"machines": host_facts(HEALTHY_HOST, DEAD_DATABASE)},
    "a host reports no credentials": {
        "machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, replace(HEALTHY_HOST, credentials=None))
    },
    "the leader of two servers has a dead database": {"machines": host_facts(DEAD_DATABASE, HEALTHY_HOST)},
    "a candidate has a dead database": {"machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, DEAD_DATABASE)},
    "a log stalled by a dead database": {
        "earlier": [up(0, LEADER, Z3, index=120), up(1, FOLLOWER, Z3, index=120), up(2, FOLLOWER, Z3, index=90)],
        "machines": host_facts(None, None, replace(DEAD_DATABASE, log=None)),
    },
    "solo with a peer whose log cannot be read": {
        "machines": host_facts(replace(HEALTHY_HOST, log=None), replace(DEAD_DATABASE, log=None)),
    },
    "a solo server outside the leader's log window": {
        "machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, replace(HEALTHY_HOST, log=LogFacts(0, 0, 0))),
    },
    "the leader's database is dead": {"machines": host_facts(DEAD_DATABASE, HEALTHY_HOST, HEALTHY_HOST)},
    "a follower's database rejects writes": {"machines": host_facts(HEALTHY_HOST, READ_ONLY_DATABASE, HEALTHY_HOST)},
    "both followers' databases are dead": {"machines": host_facts(HEALTHY_HOST, DEAD_DATABASE, READ_ONLY_DATABASE)},
    "a newly installed server with a dead database": {"machines": {LOCAL: DEAD_DATABASE}},
    "all databases are dead": {"machines": host_facts(DEAD_DATABASE, replace(DEAD_DATABASE, disk_free=0))},
    "a full disk": {"machines": host_facts(HEALTHY_HOST, FULL_DISK, HEALTHY_HOST)},
    "a skipped record on a follower": {"machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, ONE_SKIPPED)},
    "many skipped records on the leader": {"machines": host_facts(MANY_SKIPPED, HEALTHY_HOST, HEALTHY_HOST)},
    "skipped records on two servers": {"machines": host_facts(HEALTHY_HOST, ONE_SKIPPED, ONE_SKIPPED)},
    "skipped records on all servers": {"machines": host_facts(ONE_SKIPPED, ONE_SKIPPED, ONE_SKIPPED)},
    "a rebuild": {
        "machines": host_facts(
            HEALTHY_HOST, HEALTHY_HOST, replace(ONE_SKIPPED, held=StartDelay(Awaited.REBUILD, "Saving a dump."))
        )
    },
    "every database rejects a record": {
        "machines": host_facts(APPLY_BLOCKED, HEALTHY_HOST, APPLY_BLOCKED),
        "record": Record(96, "a change of virtual machine 12 'web\\t1'"),
    },
    "only a follower's database rejects a record": {"machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, APPLY_BLOCKED)},
    "other credentials on one server": {"machines": host_facts(OTHER_CREDENTIALS, OTHER_CREDENTIALS, HEALTHY_HOST)},
    "other credentials on the leader": {"machines": host_facts(OTHER_CREDENTIALS, HEALTHY_HOST, HEALTHY_HOST)},
    "other credentials on the only running follower": {"machines": host_facts(HEALTHY_HOST, OTHER_CREDENTIALS)},
    "the leader commits nothing": {"machines": host_facts(STALLED, HEALTHY_HOST, STALLED)},
    "a follower applies nothing": {"machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, STALLED)},
    "a record is too large to apply": {
        "machines": host_facts(*[replace(STALLED, log=LogFacts(1, 101, 100, (101,), 1), large_record=101)] * 3)
    },
    "a record is too large to reach one follower": {
        "machines": host_facts(replace(HEALTHY_HOST, large_record=101), HEALTHY_HOST, STALLED)
    },
    "a dead database explains a follower's stall": {
        "machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, STALLED_DATABASE)
    },
    "a dead database explains the leader's stall": {
        "machines": host_facts(STALLED_DATABASE, HEALTHY_HOST, HEALTHY_HOST)
    },
    "an agent does not respond": {"machines": host_facts(HEALTHY_HOST)},
    "the start guard waits for a leader": {
        "machines": host_facts(HEALTHY_HOST, HEALTHY_HOST, replace(HEALTHY_HOST, held=AWAITS_LEADER))
    },
    "the start guard waits for a quorum": {"machines": host_facts(replace(HEALTHY_HOST, held=AWAITS_QUORUM))},
}


def evaluate_situation(name: str, responses: list[ServerResponse] | None = None) -> ZoneHealth:
    """Evaluate a named situation, optionally with its responses in another order."""
    return evaluate_zone(responses or SITUATIONS[name][0], SITUATIONS[name][1], **EXTRA_INPUTS.get(name, {}))


@pytest.mark.parametrize("name", SITUATIONS)
def test_zone_state_gives_expected_health_leader_and_problems(name: str) -> None:
    _responses, _expected, state, leader, problems = SITUATIONS[name]
    health = evaluate_situation(name)
    assert (health.state, health.leader) == (state, leader), health.sentence
    assert list(group_hosts(health.as_dict()["problems"], "server").items()) == list(problems.items())
    assert health.healthy == (state is Health.HEALTHY)
    assert health.serving == (state is not Health.NO_SERVICE)
    assert_readable(health)


# The phrases that each situation's report must contain: its specific cause, and the matching next step.
PHRASES = {
    "a follower is down": ["connection refused", "oned is not running"],
    "only the leader responds": [
        "Only 1 of 3 servers reported their state, and the quorum is 2",
        "Check that fe2 is up",
    ],
    "two leaders of one term": ["fe1 and fe2 both claim leadership in term 5", "Stop oned on fe2"],
    "two leaders without followers": [
        "stale leader from term 4: fe2 claims leadership in term 5",
        "Repair the network",
    ],
    "no leader": ["3 of 3 servers respond", "After a start"],
    "a leader without followers": [
        "fe1 claims leadership in term 5, but has only 1 of 3",
        "compare the servers' terms",
    ],
    "credentials differ": ["that the other servers accept", "from the leader to fe3"],
    "no server responds": ["(3 queried)", "rejects this host's credentials", "Compare /var/lib/one/.one"],
    "no server was polled": ["No server was queried"],
    "a server without any response": ["no Raft state was reported"],
    "a listed server was not polled": ["not queried"],
    "another service has the port": ["HTTP status 404", "which process listens"],
    "a partial upgrade": ["6.10.4, but the version on fe1, fe2 is 6.10.5"],
    "a wrong SERVER_ID": ["has SERVER_ID 7", "SERVER_ID = 2"],
    "one SERVER_ID twice": ["fe2 has the same SERVER_ID (1) as fe3"],
    "a solo server in a working zone": ["diverges", "from a fresh dump of the leader"],
    "solo with a peer that has log records": ["fe2 has log records", "keep a dump"],
    "solo after it was a member": ["a Raft member before", "keep a dump"],
    "solo with two unresponsive peers": ["whether fe2 and fe3 have log records", "Bring fe2 and fe3 back"],
    "a follower far behind": ["200 records behind"],
    "a stalled log": ["has stalled at index 90"],
    "a stalled log within the leader's log window": ["(index 90, the leader has 130) and has stalled"],
    "a log that ends before the leader's begins": ["ends at index 790, but the leader's begins at 791"],
    "both followers' logs are stalled": ["Only 1 of 3 servers store", "Repair fe2 and fe3"],
    "four servers": ["4 servers, which tolerate no more failures than 3"],
    "a disabled zone": ["onezone enable 0"],
    "a server that is not in the inventory": ["onezone server-del 0 2"],
    "an inventory host that is not in the zone": ["to add the server to the zone"],
    "a duplicate server entry": ["as server 2 (fe3) and server 3 (fe3)"],
    "the leader's database is dead": ["does not respond (Connection refused)", "so that another server is elected"],
    "a single Raft server with a dead database": ["does not accept writes", "no other server can take over"],
    "a full disk": ["3.0 MiB free"],
    "a skipped record on a follower": ["fe3 has rebuilt itself"],
    "skipped records on two servers": ["Too few complete servers"],
    "skipped records on all servers": ["No running server is complete"],
    "a rebuild": ["Saving a dump", "the rebuild continues by itself"],
    "many skipped records on the leader": ["skipped 31 records", "fe1 has rebuilt itself"],
    "every database rejects a record": ["fe1 and fe3 rejects log record 96, a change of virtual machine 12"],
    "only a follower's database rejects a record": ["rejects log record 96", "resume applying its log"],
    "other credentials on one server": ["differ from those on fe1 and fe2"],
    "the start guard waits for a leader": ["fe1 and fe2 are electing a leader", "Wait for the election"],
    "the start guard waits for a quorum": ["fe2 and fe3 do not respond", "Start the unresponsive front-ends"],
}


@pytest.mark.parametrize("name", PHRASES)
def test_problem_gives_its_cause_and_the_matching_next_step(name: str) -> None:
    text = "\n".join(f"{problem.sentence} {problem.next_step}" for problem in evaluate_situation(name).problems)
    assert [phrase for phrase in PHRASES[name] if phrase not in text] == [], text


@pytest.mark.parametrize("name", SITUATIONS)
def test_server_table_shows_the_raft_status_of_each_responding_server(name: str) -> None:
    health = evaluate_situation(name)
    statuses = {response.endpoint: response.raft for response in SITUATIONS[name][0]}
    for row in health.servers:
        status = statuses.get(row.endpoint)
        reported = (status.state.name.lower(), status.term, status.log_index) if status else ("error", None, None)
        assert (row.state, row.term, row.index) == reported
        has_lag = status and status.state is not SOLO and health.leader
        assert row.lag == (health.index - status.log_index if has_lag else None)


@pytest.mark.parametrize(
    ("name", "quorum", "responding", "following"),
    [
        ("three of five servers are up", 3, 3, 3),
        ("two of four servers are up", 3, 2, 2),
        ("an old leader and a new one", 2, 3, 2),
        ("no leader", 2, 3, 0),
        ("a duplicate server entry", 3, 3, 3),
        ("a newly installed solo server", 1, 1, 1),
        ("all databases are dead", 2, 2, 0),
    ],
)
def test_quorum_and_server_counts_are_reported(name: str, quorum: int, responding: int, following: int) -> None:
    health = evaluate_situation(name)
    assert (health.quorum, health.answering, health.following) == (quorum, responding, following)


def test_zone_json_has_the_released_keys() -> None:
    health = evaluate_situation("a follower is down").as_dict()
    assert (health["zone_id"], health["zone_name"], health["codes"]) == (0, "OpenNebula", ["server_unreachable"])
    assert set(health["problems"][0]) == {"code", "severity", "server", "sentence", "next_step"}
    assert health["servers"][0] == {
        "name": "fe1",
        "id": 0,
        "endpoint": endpoint(0),
        "in_zone": True,
        "state": "follower",
        "term": 5,
        "index": 100,
        "commit": 100,
        "lag": 0,
        "version": "6.10.5",
        "failure": None,
    }
    assert health["servers"][2]["failure"] == "connection refused"


def test_response_order_does_not_affect_health() -> None:
    for name, (responses, *_rest) in SITUATIONS.items():
        if name == "two leaders of one term":  # either leader may be reported
            continue
        for seed in range(5):
            shuffled = list(responses)
            random.Random(seed).shuffle(shuffled)
            got, want = evaluate_situation(name, shuffled), evaluate_situation(name)
            assert (got.state, got.leader, set(got.codes())) == (want.state, want.leader, set(want.codes())), name


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    problems = [problem for name in SITUATIONS for problem in evaluate_situation(name).as_dict()["problems"]]
    assert list_unused_steps(KINDS, problems) == []


def test_problem_codes_in_source_match_declared_codes() -> None:
    used = {
        node.args[0].value
        for module in (zone_evaluation, zone_checks)
        for node in ast.walk(ast.parse(Path(module.__file__).read_text()))
        if isinstance(node, ast.Call)
        and getattr(node.func, "attr", getattr(node.func, "id", "")) == "problem"
        and isinstance(node.args[0], ast.Constant)
    }
    assert used == set(CODES)


def assert_readable(health: ZoneHealth) -> None:
    assert_well_formed(health.as_dict(), health_lines(health.as_dict()), "server")
    assert health.as_dict()["problems"] == [problem.as_dict() for problem in health.problems]


@pytest.mark.parametrize("name", ["a record is too large to apply", "a record is too large to reach one follower"])
def test_large_record_is_named_and_no_database_is_to_be_replaced(name: str) -> None:
    (problem,) = evaluate_situation(name).problems
    assert "log record 101 is too large" in problem.sentence
    assert problem.next_step.startswith("Run nebula.ha.recover, which raises both limits")


def test_report_of_two_leaders_names_the_stale_one() -> None:
    responses = SITUATIONS["an old leader and a new one"][0]
    (problem,) = evaluate_zone(responses).problems
    assert problem.server == "fe1"
    assert "fe1 is a stale leader from term 5: fe2 is the leader in term 6." in problem.sentence


def test_healthy_zone_has_the_expected_summary() -> None:
    health = evaluate_zone(SITUATIONS["three healthy servers"][0])
    assert health.sentence == ("Zone OpenNebula is healthy: fe1 leads 3 of 3 servers in term 5 at index 100.")


def test_report_includes_quorum_term_index_and_lag() -> None:
    health = evaluate_zone([up(0, LEADER, Z3, index=120), up(1, FOLLOWER, Z3, index=118), down(2)])
    assert (health.quorum, health.answering, health.following) == (2, 2, 2)
    assert (health.term, health.index, health.leader_id, health.leader_endpoint) == (5, 120, 0, endpoint(0))
    assert health.as_dict()["leader"] == {"name": "fe1", "id": 0, "endpoint": endpoint(0)}
    assert [(row.name, row.state, row.lag) for row in health.servers] == [
        ("fe1", "leader", 0),
        ("fe2", "follower", 2),
        ("fe3", "error", None),
    ]


def test_replication_lag_limit_is_configurable() -> None:
    responses = [up(0, LEADER, Z3, index=110), up(1, FOLLOWER, Z3, index=100), up(2, FOLLOWER, Z3, index=110)]
    assert evaluate_zone(responses, max_lag=10).healthy
    assert evaluate_zone(responses, max_lag=9).codes() == ("lagging",)


def test_running_non_member_gets_advice_to_stop_oned() -> None:
    health = evaluate_zone([up(0, LEADER, Z2), up(1, FOLLOWER, Z2), up(2, LEADER, Z3, term=4)], expected(3))
    problem = next(item for item in health.problems if item.code == "server_missing")
    assert "although it runs as leader in term 4" in problem.sentence
    assert problem.next_step.startswith("Stop oned on fe3")


def test_removed_server_that_still_leads_is_reported(fixtures: Path) -> None:
    def status(name: str) -> RaftStatus:
        return parse_raft((fixtures / "zone" / f"ha3-leader-deleted.raftstatus.{name}.payload.xml").read_text())

    left = zone(3, ids=(0, 2))
    responses = [
        ServerResponse(endpoint(0), status("ob1"), left, "6.10.5"),
        ServerResponse(endpoint(1), status("ob2"), left, "6.10.5"),
        ServerResponse(endpoint(2), status("ob3"), left, "6.10.5"),
    ]
    health = evaluate_zone(responses, expected(3))
    assert health.state == Health.NO_SERVICE
    (problem,) = [item for item in health.problems if item.code == "no_leader"]
    assert problem is health.problems[0]
    assert "fe2 (http://10.0.0.2:2633/RPC2), which is not a member, claims leadership in term 66." in problem.sentence
    assert problem.next_step.startswith("Stop oned on fe2")


def test_removed_follower_is_not_reported_as_leader() -> None:
    health = evaluate_zone([up(0, FOLLOWER, Z2), up(1, FOLLOWER, Z2), up(2, FOLLOWER, Z3), down(3)], expected(4))
    assert health.problems[0].sentence.startswith("The zone has no leader: 2 of 2 servers respond, and none")


def test_first_polled_server_defines_the_zone_if_no_server_list_is_newer() -> None:
    """Three freshly installed hosts are three single-server zones. The report is about the first one polled."""
    fresh = [ServerResponse(endpoint(number), raft(-1, SOLO, 0, -1), NO_SERVERS, "6.10.5") for number in range(3)]
    assert evaluate_zone(fresh, expected(3)).leader == "fe1"
    assert evaluate_zone(fresh[::-1], expected(3)).leader == "fe3"


def test_recorded_leader_partition_and_recovery_are_evaluated(fixtures: Path) -> None:
    def read(name: str) -> str:
        return (fixtures / "zone" / name).read_text()

    document = parse_zone(read("ha3-cut.zone.info.returned.payload.xml"))
    stale = parse_zone(read("ha3-cut.zone.info.cut.ex-leader.payload.xml"))
    endpoints = [server.endpoint for server in document.servers]
    during = [
        ServerResponse(endpoints[0], parse_raft(read("ha3-cut.raftstatus.cut.ex-leader.payload.xml")), stale, "6.10.5"),
        ServerResponse(
            endpoints[1], parse_raft(read("ha3-cut.raftstatus.cut.new-leader.payload.xml")), document, "6.10.5"
        ),
        ServerResponse(
            endpoints[2], parse_raft(read("ha3-cut.raftstatus.returned.fe3.payload.xml")), document, "6.10.5"
        ),
    ]
    health = evaluate_zone(during)
    assert (health.state, health.leader, health.codes()) == (Health.DEGRADED, "fe2", ("two_leaders",))
    after = [
        ServerResponse(end, parse_raft(read(f"ha3-cut.raftstatus.returned.fe{number}.payload.xml")), document, "6.10.5")
        for number, end in enumerate(endpoints, 1)
    ]
    assert (
        evaluate_zone(after).sentence == "Zone OpenNebula is healthy: fe2 leads 3 of 3 servers in term 17 at index 761."
    )


@pytest.mark.parametrize(
    ("recording", "code"),
    [
        ("mismatch-server-id.1", "duplicate_server_id"),
        ("mismatch-server-id.7", "wrong_server_id"),
        ("mismatch-server-id.-1", "diverged"),
    ],
)
def test_recorded_server_id_mismatches_are_reported(fixtures: Path, recording: str, code: str) -> None:
    status = parse_raft((fixtures / "zone" / f"{recording}.raftstatus.payload.xml").read_text())
    health = evaluate_zone(
        [
            up(0, LEADER, Z3, term=39, index=387),
            up(1, FOLLOWER, Z3, term=39, index=387),
            ServerResponse(endpoint(2), status, Z3, "6.10.5"),
        ]
    )
    assert code in health.codes()
    assert health.state == Health.DEGRADED


def recorded_zone(fixtures: Path, *names: str) -> list[ServerResponse]:
    """Load recorded Raft statuses as the responses of a three-server zone."""
    return [
        ServerResponse(
            endpoint(number), parse_raft((fixtures / "zone" / f"{name}.payload.xml").read_text()), Z3, "6.10.5"
        )
        for number, name in enumerate(names)
    ]


def test_recorded_partitioned_follower_is_reported_as_a_candidate(fixtures: Path) -> None:
    end = [f"ha3-lag.raftstatus.end.fe{n}" for n in (1, 2, 3)]
    assert evaluate_zone(recorded_zone(fixtures, *end)).healthy
    responses = recorded_zone(fixtures, end[0], end[1], "ha3-lag.raftstatus.cut.follower")
    health = evaluate_zone(responses, max_lag=20, earlier=responses)
    assert [(item.code, item.server) for item in health.problems] == [("candidate", "fe3")]
    # The follower's log ends at index 791, and the leader may have purged its own beyond that.
    facts = {endpoint(0): replace(HEALTHY_HOST, log=LogFacts(792, 812, 812))}
    assert "out_of_window" in evaluate_zone(responses, earlier=responses, machines=facts).codes()


def test_recorded_follower_that_needs_purged_log_records_is_reported(fixtures: Path) -> None:
    (follower,) = recorded_zone(fixtures, "ha3-out-of-window.raftstatus.follower")
    stalled = replace(follower, endpoint=endpoint(2))

    def zone_at(index: int) -> list[ServerResponse]:
        return [up(0, LEADER, Z3, term=41, index=index), up(1, FOLLOWER, Z3, term=41, index=index), stalled]

    assert evaluate_zone(zone_at(730), earlier=zone_at(730)).codes() == ("lagging",)
    assert evaluate_zone(zone_at(731), earlier=zone_at(730)).codes() == ("out_of_window",)
    assert evaluate_zone(zone_at(731)).codes() == ("lagging",)


def test_recorded_candidate_with_zero_commit_index_causes_no_extra_problem(fixtures: Path) -> None:
    """The candidate has a long log but reports COMMIT 0, which must not cause a problem of its own."""
    (candidate,) = recorded_zone(fixtures, "ha3-noleader.zone.raftstatus")
    assert candidate.raft is not None and candidate.raft.commit == 0
    health = evaluate_zone([candidate, down(1), down(2)])
    assert health.codes() == ("no_quorum", "no_leader", "server_unreachable", "candidate")


def test_recorded_leader_without_quorum_is_reported(fixtures: Path) -> None:
    (leader,) = recorded_zone(fixtures, "ha3-down2.zone.raftstatus.leader-alone")
    health = evaluate_zone([leader, down(1), down(2)])
    assert (health.state, health.codes()) == (Health.NO_SERVICE, ("no_quorum", "server_unreachable"))


def test_recorded_first_start_of_oned_is_reported_as_an_unfinished_bootstrap(fixtures: Path) -> None:
    """Term and commit index are 0 in solo mode, both as installed and after servers were added."""
    for name in ("solo", "solo1"):
        (solo,) = recorded_zone(fixtures, f"{name}.zone.raftstatus")
        assert "unfinished_bootstrap" in evaluate_zone([solo, down(1), down(2)]).codes()


def test_recorded_follower_with_different_credentials_is_reported(fixtures: Path) -> None:
    """The follower's oned still accepts the zone's password. Only the credential files differ."""
    (follower,) = recorded_zone(fixtures, "mismatch-one_auth.raftstatus-good-pw")
    responses = [
        up(0, LEADER, Z3, term=41, index=730),
        up(1, FOLLOWER, Z3, term=41, index=730),
        replace(follower, endpoint=endpoint(2)),
    ]
    assert evaluate_zone(responses).healthy
    assert evaluate_zone(responses, machines=host_facts(HEALTHY_HOST, HEALTHY_HOST, OTHER_CREDENTIALS)).codes() == (
        "credentials_differ",
    )


EMPTY_LOG = replace(HEALTHY_HOST, log=LogFacts(0, 0, 0))


@pytest.mark.parametrize(
    ("own", "other", "facts", "code"),
    [
        (raft(-1, SOLO, 0, -1), raft(1, FOLLOWER, 3, 0), host_facts(), "unfinished_bootstrap"),
        (raft(-1, SOLO, 0, -1), raft(1, FOLLOWER, 3, 1), host_facts(), "diverged"),
        (raft(-1, SOLO, 1, -1), raft(1, FOLLOWER, 3, 0), host_facts(), "diverged"),
        (replace(raft(-1, SOLO, 0, -1), commit=1), raft(1, FOLLOWER, 3, 0), host_facts(), "diverged"),
        (raft(-1, SOLO, 0, -1), raft(1, LEADER, 3, 0), host_facts(), "diverged"),
        (raft(-1, SOLO, 0, -1), raft(1, FOLLOWER, 3, 0), host_facts(EMPTY_LOG, EMPTY_LOG), "unfinished_bootstrap"),
        (
            raft(-1, SOLO, 0, -1),
            raft(1, FOLLOWER, 3, 0),
            host_facts(None, replace(HEALTHY_HOST, log=None)),
            "unfinished_bootstrap",
        ),
        (
            raft(-1, SOLO, 0, -1),
            raft(1, FOLLOWER, 3, 0),
            host_facts(replace(HEALTHY_HOST, log=LogFacts(0, 1, 1)), EMPTY_LOG),
            "diverged",
        ),
        (raft(-1, SOLO, 0, -1), raft(-1, SOLO, 0, -1), host_facts(), "diverged"),
        (raft(-1, SOLO, 0, -1), None, host_facts(None, EMPTY_LOG), "unfinished_bootstrap"),
        (raft(-1, SOLO, 0, -1), None, host_facts(), "solo_with_others"),
    ],
)
def test_bootstrap_is_resumable_only_while_all_logs_are_empty(
    own: RaftStatus, other: RaftStatus | None, facts: dict[str, HostFacts], code: str
) -> None:
    second = down(1, FailureKind.TIMEOUT) if other is None else ServerResponse(endpoint(1), other, Z3)
    health = evaluate_zone([ServerResponse(endpoint(0), own, Z3), second, down(2)], machines=facts)
    assert {item.code for item in health.problems if item.server == "fe1"} - {"agent_silent"} == {code}


def test_solo_servers_with_different_server_lists_count_as_an_unfinished_bootstrap() -> None:
    responses = [
        ServerResponse(endpoint(0), raft(-1, SOLO, 0, -1), Z3),
        ServerResponse(endpoint(1), raft(-1, SOLO, 0, -1), zone(2, ids=(1,))),
        down(2),
    ]
    assert "unfinished_bootstrap" in evaluate_zone(responses).codes()


FIRST_POLL = [up(0, LEADER, Z3, index=120), up(1, FOLLOWER, Z3, index=120), up(2, FOLLOWER, Z3, index=90)]


@pytest.mark.parametrize(
    ("first", "codes"),
    [
        (FIRST_POLL, ("out_of_window",)),
        ([up(0, CANDIDATE, Z3, index=120), *FIRST_POLL[1:]], ()),
        ([up(0, LEADER, Z3, term=4, index=120), *FIRST_POLL[1:]], ()),
        ([*FIRST_POLL[:2], up(2, FOLLOWER, Z3, term=4, index=90)], ()),
        ([*FIRST_POLL[:2], up(2, CANDIDATE, Z3, index=90)], ()),
        ([*FIRST_POLL[:2], up(2, FOLLOWER, Z3, index=89)], ()),
        ([*FIRST_POLL[:2], down(2)], ()),
        ([down(0), *FIRST_POLL[1:]], ()),
        ([up(0, LEADER, Z3, index=130), *FIRST_POLL[1:]], ()),
        ([up(0, LEADER, Z3, index=90), *FIRST_POLL[1:]], ()),
        ([up(0, LEADER, Z3, index=91), *FIRST_POLL[1:]], ("out_of_window",)),
        ([up(0, LEADER, Z3, index=129), *FIRST_POLL[1:]], ("out_of_window",)),
        ([], ()),
    ],
)
def test_stalled_log_is_detected_across_two_polls(first: list[ServerResponse], codes: tuple[str, ...]) -> None:
    now = [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, index=90)]
    assert evaluate_zone(now, earlier=first).codes() == codes


def test_followers_log_counts_as_stalled_only_if_it_is_in_the_leaders_term() -> None:
    now = [up(0, LEADER, Z3, index=130), up(1, FOLLOWER, Z3, index=130), up(2, FOLLOWER, Z3, term=6, index=90)]
    assert evaluate_zone(now, earlier=FIRST_POLL).codes() == ()


@pytest.mark.parametrize(("oldest", "code"), [(700, "lagging"), (701, "out_of_window")])
def test_follower_cannot_catch_up_once_the_leader_has_purged_its_last_record(oldest: int, code: str) -> None:
    """To replicate a record, the leader must still have the preceding one to compare."""
    responses = [up(0, LEADER, Z3, index=900), up(1, FOLLOWER, Z3, index=900), up(2, FOLLOWER, Z3, index=700)]
    facts = host_facts(replace(HEALTHY_HOST, log=LogFacts(oldest, 900, 900)), HEALTHY_HOST, HEALTHY_HOST)
    assert evaluate_zone(responses, machines=facts).codes() == (code,)


def test_replication_lag_is_reported_above_the_default_limit() -> None:
    for index, codes in ((100, ()), (99, ("lagging",))):
        responses = [up(0, LEADER, Z3, index=200), up(1, FOLLOWER, Z3, index=200), up(2, FOLLOWER, Z3, index=index)]
        assert evaluate_zone(responses).codes() == codes


@pytest.mark.parametrize(("count", "message"), [(1, "1 record of its log (index 50)"), (5, "54):"), (6, "54, ...):")])
def test_skipped_raft_records_are_counted_and_the_first_five_listed(count: int, message: str) -> None:
    responses = [up(0, LEADER, Z3), up(1, FOLLOWER, Z3), up(2, FOLLOWER, Z3)]
    gaps = replace(HEALTHY_HOST, log=LogFacts(1, 100, 100, tuple(range(50, 50 + count)), count))
    (problem,) = evaluate_zone(responses, machines=host_facts(HEALTHY_HOST, HEALTHY_HOST, gaps)).problems
    assert problem.server == "fe3" and message in problem.sentence


def test_zone_document_of_the_newest_leader_or_log_is_authoritative() -> None:
    old, new = zone(2), zone(3)
    # The newest leader wins, even if a stale leader's log is longer and ends in a later term.
    stale = ServerResponse(endpoint(0), replace(raft(0, LEADER, 5, 900), log_term=5), old)
    fresh = ServerResponse(endpoint(1), replace(raft(1, LEADER, 6, 800), log_term=4), new)
    assert authority([stale, fresh]) is fresh
    assert authority([fresh, stale]) is fresh
    # Without a leader, the most recent log wins, not the term, which only counts election attempts.
    candidate = ServerResponse(endpoint(0), replace(raft(0, CANDIDATE, 9, 900), log_term=4), old)
    longer = ServerResponse(endpoint(1), replace(raft(1, CANDIDATE, 7, 800), log_term=5), new)
    assert authority([candidate, longer]) is longer
    # A zone document without servers is the last choice.
    serverless = ServerResponse(endpoint(0), raft(0, LEADER, 9, 900), NO_SERVERS)
    assert authority([serverless, candidate]) is candidate
    assert authority([serverless, down(1)]) is serverless
    assert authority([ServerResponse(endpoint(0), None, new), ServerResponse(endpoint(1), raft(1, LEADER))]) is None


def test_health_result_is_immutable() -> None:
    health = evaluate_zone(SITUATIONS["three healthy servers"][0])
    with pytest.raises(AttributeError):
        health.serving = False
    with pytest.raises(AttributeError):
        health.servers[0].name = "fe9"
    assert evaluate_situation("no leader").as_dict()["leader"] is None


def test_never_healthy_without_a_leader_backed_by_a_quorum() -> None:
    """Compare 3,000 random zones of 1 to 7 servers with an independent quorum count."""
    rng = random.Random(20261121)
    healthy = 0
    for _round in range(3_000):
        count = rng.randint(1, 7)
        document = zone(count)
        responses: list[ServerResponse] = []
        for number in range(count):
            if rng.random() < 0.15:
                responses.append(down(number, rng.choice(list(FailureKind))))
            else:
                state = rng.choice((FOLLOWER, FOLLOWER, FOLLOWER, LEADER, CANDIDATE, SOLO))
                responses.append(up(number, state, document, term=rng.randint(5, 6), index=rng.randint(99, 101)))
        health = evaluate_zone(responses)
        assert_readable(health)
        has_quorum = any(
            sum(
                1
                for other in responses
                if other.raft and other.raft.state is FOLLOWER and other.raft.term == leader.raft.term
            )
            >= count // 2
            for leader in responses
            if leader.raft and leader.raft.state is LEADER
        )
        if count == 1 and responses[0].raft and responses[0].raft.state is SOLO:
            assert health.serving and not health.healthy
            continue
        assert health.serving == has_quorum
        assert not (health.healthy and not has_quorum)
        healthy += health.healthy
    assert healthy > 30
