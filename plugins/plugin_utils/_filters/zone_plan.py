# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the steps that make all front-ends members of one zone."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import empty, texts
from ansible_collections.nebula.ha.plugins.plugin_utils._raft.planner import member_from, plan_zone

# A list of names, or a string that stands for one.
Names = str | Sequence[str] | None
# The public names of the `join` kinds, which users' playbooks depend on.
KINDS = {"join": "new", "rejoin": "anew", "refresh": "again"}


def _to_list(value: Names) -> list[str]:
    """Convert to a list, because `in` on a string would also match part of a longer name."""
    return [] if empty(value) else texts(value)


def zone_plan(
    found: Iterable[Mapping[str, Any]],
    replace: Names = (),
    forget: Names = (),
    missing: Names = (),
    zone_name: str = "",
    zone_endpoint: str | None = "",
    only: Sequence[str] = (),
    check_mode: bool = False,
) -> dict[str, Any]:
    """Return the zone plan as a dict."""
    try:
        members = [member_from(item) for item in found]
    except (KeyError, TypeError, ValueError) as error:
        raise AnsibleFilterError(
            f"zone_plan expects the 'member' result of zone_member for every front-end: {error!r}"
        ) from error
    if not members:
        raise AnsibleFilterError("zone_plan needs at least one front-end, but the group frontends is empty")
    plan: dict[str, Any] = plan_zone(
        members,
        _to_list(replace),
        _to_list(forget),
        _to_list(missing),
        zone_name,
        zone_endpoint or "",
        only,
        check_mode,
    ).to_dict()
    plan["join"] = [{**item, "kind": KINDS[item["kind"]]} for item in plan["join"]]
    return plan
