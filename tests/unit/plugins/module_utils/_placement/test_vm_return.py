# SPDX-License-Identifier: Apache-2.0
"""Which evacuated VMs return to their node."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    Guest,
    HistoryRecord,
    Lock,
    Node,
    Role,
    VmGroup,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_return import Departure, plan_return

HOME = Node(1, "home", 0, True, 8, 100)
WEB = Guest(5, "web", 2, 3, 4, 1)


def history(*nodes: int) -> tuple[HistoryRecord, ...]:
    return tuple(HistoryRecord(seq, node) for seq, node in enumerate(nodes))


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"history": history(3, 1, 2, 2)}, ""),
        ({"history": history(3, 1, 2, 3, 2)}, "was moved since the evacuation"),
        ({"node": 3}, "was moved since the evacuation"),
        ({"lock": Lock(1, 0)}, "is locked"),
        ({"state": 16}, "is busy or unresponsive (LCM_STATE 16)"),
        ({"memory": 9}, "no longer fits on home"),
        ({"requirements": "ID != 1"}, "has requirements that home does not meet"),
    ],
)
def test_evacuated_vm_returns_to_its_node_unless_moved_locked_busy_or_unplaceable(
    change: dict[str, Any], reason: str
) -> None:
    guest = replace(WEB, **change)
    plan = plan_return(HOME, [guest], [], {5: Departure(1, 2)})
    assert (plan.moves, plan.stays) == (((), {guest: reason}) if reason else (((guest, HOME),), {}))


@pytest.mark.parametrize(("policy", "returning"), [("AFFINED", [5, 6]), ("ANTI_AFFINED", [5])])
def test_returning_vm_breaks_no_vm_group_rule(policy: str, returning: list[int]) -> None:
    groups = [VmGroup(0, "shop", (Role("web", frozenset({5, 6}), policy),))]
    plan = plan_return(HOME, [WEB, replace(WEB, id=6, node=3)], groups, {5: Departure(0, 2), 6: Departure(0, 3)})
    assert [guest.id for guest, _node in plan.moves] == returning
