# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute a server's Raft timers from a timing profile."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.plugin_utils._raft.timing import timers


def raft_timers(profile: Any, rank: Any = 0, own: Mapping[str, Any] | None = None) -> dict[str, int]:
    """Return the timers for the server of the given rank."""
    try:
        return dict(timers(str(profile), int(rank), own))
    except ValueError as error:
        raise AnsibleFilterError(f"raft_timers: {error}") from error
