# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Expand host and group names into a list of hosts."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping


def members(
    named: str | Iterable[str], groups: Mapping[str, Iterable[str]], scope: Collection[str] | None = None
) -> list[str]:
    """Expand names into hosts. A name that is both a host and a group means the host."""
    names = [str(name).strip() for name in (named.split(",") if isinstance(named, str) else named)]
    hosts = set(groups["all"])
    if scope is not None:
        groups = {**groups, "all": [host for host in groups["all"] if host in scope]}
    found: dict[str, None] = {}
    for name in filter(None, names):
        found.update(dict.fromkeys([name] if name in hosts else groups.get(name, [name])))
    return list(found)
