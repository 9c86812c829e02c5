# SPDX-License-Identifier: Apache-2.0
"""The agent's view of its own oned."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState

from tests.unit.plugins.daemons.health_agent.components import settings


def test_oned_start_id_is_not_cached(tmp_path: Path) -> None:
    """With a cached start ID, the next oned would be stopped in place of the previous one."""
    link = tmp_path / "start"
    agent = AgentState(parse(settings(start_link=str(link)), ""), 0.0)
    assert agent.start == ""
    for start in ("first", "second"):
        link.symlink_to(start)
        assert agent.start == start
        link.unlink()
