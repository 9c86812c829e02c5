# SPDX-License-Identifier: Apache-2.0
"""The evaluated health of clouds with different layouts and problems."""

from __future__ import annotations

from typing import Any

from tests.unit.plugins.module_utils._health.clouds import GROUPS, Scenario

ALL_GROUPS = ("balancers", "sunstones", "caches", "frontends", "nodes")


def degraded_cloud() -> dict[str, Any]:
    scenario = Scenario()
    scenario.unreachable("lb1")
    scenario.fail("cache1", "cache", "connection <refused>")
    health: dict[str, Any] = scenario.evaluate().as_dict()
    return health


def clouds() -> dict[str, dict[str, Any]]:
    """Return the status of clouds with different layouts, by name."""
    unreachable = Scenario()
    unreachable.unreachable(*unreachable.groups)
    unreachable.zone_known = False
    many = {**GROUPS, **{f"node{n}": ("nodes",) for n in range(3, 31)}}
    return {
        "healthy": Scenario().evaluate().as_dict(),
        "degraded": degraded_cloud(),
        "unreachable": unreachable.evaluate().as_dict(),
        "compact": Scenario({f"fe{n}": ALL_GROUPS for n in (1, 2, 3)}).evaluate().as_dict(),
        "front-ends": Scenario({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, vip="").evaluate().as_dict(),
        "no balancer": Scenario({f"fe{n}": ("frontends", "sunstones") for n in (1, 2, 3)}, vip="").evaluate().as_dict(),
        "one balancer": Scenario({"fe1": ("frontends", "sunstones"), "lb1": ("balancers",)}, vip="")
        .evaluate()
        .as_dict(),
        "large": Scenario(many).evaluate().as_dict(),
    }


CLOUDS = clouds()
