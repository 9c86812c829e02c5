# SPDX-License-Identifier: Apache-2.0
"""The agent requests the fencing of an unresponsive leader."""

from __future__ import annotations

import dataclasses
import time
from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.fence import FenceProbe
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    RaftStatus,
    ServerState,
)

from tests.unit.plugins.daemons.health_agent.components import settings


def test_agent_requests_fencing_of_an_unresponsive_leader_unless_fencing_is_disabled(tmp_path: Path) -> None:
    peers = [{"name": name, "endpoint": f"http://{name}:2633/RPC2", "address": name, "port": 1} for name in ("b", "c")]
    now = time.monotonic()
    for file, named in (("", []), (str(tmp_path / "fence"), ["b"])):
        agent = AgentState(parse(settings(peers=peers, fence_file=file), ""), now)
        unresponsive, heard = agent.peers
        led = dataclasses.replace(unresponsive.view, raft=RaftStatus(1, ServerState.LEADER, 7, 1, 9, 9, 7, -1))
        agent.peers = [
            dataclasses.replace(unresponsive, view=led, start="s", heard=now - 60, since=now - 90),
            dataclasses.replace(heard, heard=now, since=now - 90),
        ]
        FenceProbe(agent)()
        assert [path.read_text().strip() for path in tmp_path.iterdir()] == named
