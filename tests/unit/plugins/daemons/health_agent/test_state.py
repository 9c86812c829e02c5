# SPDX-License-Identifier: Apache-2.0
"""The agent's view of its own oned."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState

from tests.unit.plugins.daemons.health_agent.components import settings


def test_agent_never_caches_the_id_of_oneds_current_start(tmp_path: Path) -> None:
    """If the agent cached the ID of oned's start, it would stop a restarted oned in place of the previous one."""
    link = tmp_path / "start"
    agent = AgentState(parse(settings(start_link=str(link)), ""), 0.0)
    assert agent.start == ""
    for start in ("first", "second"):
        link.symlink_to(start)
        assert agent.start == start
        link.unlink()
