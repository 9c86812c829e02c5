# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the hosts on which a service was started or needs a restart or reload."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from jinja2 import pass_context

KEYS = ("started", "restart", "reload")


@pass_context
def turns(context: Any, variable: str, hosts: Iterable[str] | None = None) -> list[dict[str, Any]]:
    """Return an entry for each host that has units to restart, reload or wait for."""
    play_hosts = list(context["ansible_play_hosts"])
    found = []
    for name in play_hosts if hosts is None else hosts:
        result = context["hostvars"][name].get(variable) if name in play_hosts else None
        if result and any(result.get(key) for key in KEYS):
            found.append({"host": name, **{key: list(result.get(key, [])) for key in KEYS}})
    return found
