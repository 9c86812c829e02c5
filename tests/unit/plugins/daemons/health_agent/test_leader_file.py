# SPDX-License-Identifier: Apache-2.0
"""The leader file, which activates the leader's services."""

from __future__ import annotations

import os
from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.health_agent.leader_file import LeaderFile
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import (
    NEVER,
    Leadership,
    Limits,
    Role,
)

LIMITS = Limits()


def leadership(role: Role, term: int | None = 5, confirmed: float = NEVER) -> Leadership:
    return Leadership(role, "", term, confirmed)


def test_leader_marker_file_tracks_confirmed_leadership(tmp_path: Path) -> None:
    path = tmp_path / "leads"
    leads = LeaderFile(str(path), 0.0)

    def follow(role: Role, now: float, term: int = 5, confirmed: float = NEVER) -> str:
        changed = leads.follow(leadership(role, term, confirmed), now, LIMITS)
        text = path.read_text() if path.exists() else ""
        assert changed is (text != follow.before)  # type: ignore[attr-defined]
        follow.before = text  # type: ignore[attr-defined]
        assert [item.name for item in tmp_path.iterdir()] == (["leads"] if text else [])
        return text

    follow.before = ""  # type: ignore[attr-defined]
    # An unconfirmed leader does not create the leader file, however recent its last confirmation.
    assert follow(Role.UNCONFIRMED, 0.0, confirmed=0.0) == ""
    assert follow(Role.LEADS, 1.0, confirmed=0.8) == "5\n"
    assert follow(Role.LEADS, 2.0, confirmed=1.8) == "5\n"
    assert follow(Role.UNCONFIRMED, 11.8) == "5\n"
    assert follow(Role.UNCONFIRMED, 11.9) == ""
    assert follow(Role.UNCONFIRMED, 12.0) == ""
    assert follow(Role.LEADS, 13.0, term=6, confirmed=13.0) == "6\n"
    # A new Raft term is not written to the leader file until the leadership is confirmed.
    assert follow(Role.UNCONFIRMED, 14.0, term=7) == "6\n"
    assert follow(Role.LEADS, 14.5, term=7, confirmed=14.5) == "7\n"
    assert follow(Role.FOLLOWS, 14.6, term=8) == ""
    assert follow(Role.LEADS, 15.0, term=9, confirmed=15.0) == "9\n"
    assert follow(Role.GONE, 15.1) == ""


def test_directory_is_touched_again_after_a_leader_marker_change_in_case_systemd_missed_it(tmp_path: Path) -> None:
    """systemd watches the leader file's directory, and can miss the first change event."""
    leads = LeaderFile(str(tmp_path / "leads"), 0.0)

    def touches_directory(role: Role, now: float) -> bool:
        os.utime(tmp_path, (0, 0))
        changed = leads.follow(leadership(role, 5, now), now, LIMITS)
        return not changed and tmp_path.stat().st_mtime > 0

    assert not touches_directory(Role.FOLLOWS, 1.0)
    for role, begun in ((Role.LEADS, 2.0), (Role.FOLLOWS, 12.0)):
        assert [later for later in (0.0, 0.9, 1.0, 1.1, 5.0) if touches_directory(role, begun + later)] == [1.0]


def test_restarted_agent_keeps_the_existing_leader_marker_file_until_it_expires(tmp_path: Path) -> None:
    path = tmp_path / "leads"
    path.write_text("5\n")
    leads = LeaderFile(str(path), 100.0)
    assert not leads.follow(leadership(Role.UNCONFIRMED), 109.0, LIMITS)
    assert not leads.follow(leadership(Role.LEADS, 5, 109.0), 109.0, LIMITS)
    assert leads.follow(leadership(Role.UNCONFIRMED), 119.1, LIMITS)
    assert not path.exists()
