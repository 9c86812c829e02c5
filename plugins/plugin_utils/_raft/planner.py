# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the ordered steps that make the front-ends members of one zone. No I/O.

needs.py decides what each front-end needs, steps.py defines each step's parameters, and the files
in roles/frontend/tasks/steps run the steps. `_StepPlanner` lists them in execution order. The plan depends only on the
hosts' observed state, never on what an earlier run did, so the next run completes an interrupted one.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.nebula.ha.plugins.module_utils._raft.member import RUNS, Member, member_from

from .needs import JOIN, REFRESH, REJOIN, Plan, find_needs
from .steps import (
    Bootstrap,
    Forget,
    Join,
    Move,
    Name,
    Open,
    Refresh,
    Rejoin,
    Relist,
    Repair,
    Restart,
    Start,
    Step,
    Stop,
    in_check_mode,
)

__all__ = ["Plan", "member_from", "plan_zone"]

JOINS: dict[str, type[Join]] = {JOIN: Join, REJOIN: Rejoin, REFRESH: Refresh}


def plan_zone(
    found: Sequence[Member],
    replace: Collection[str] = (),
    forget: Collection[str] = (),
    missing: Collection[str] = (),
    zone_name: str = "",
    zone_endpoint: str = "",
    only: Collection[str] = (),
    check_mode: bool = False,
) -> Plan:
    """Build the plan for all front-ends of the inventory, given in rank order.

    See find_needs for `replace`, `forget` and `missing`. `zone_name` and `zone_endpoint` are applied if given. A
    non-empty `only` restricts the plan to the named steps.
    """
    plan = find_needs(found, replace, forget, missing)
    if missing:
        plan.postponed = [member.name for member in found if member.name in plan.restart or member.staged]
    planner = _StepPlanner(plan, found)
    plan.seed_address = planner.seed_address
    stages = [planner.move(), planner.elect_leader(zone_name, zone_endpoint), planner.change_members(forget)]
    if not check_mode:
        # Later stages are planned once the result of the earlier ones can be observed.
        stages = stages[: 1 if plan.move else 2 if plan.again and not only else 3]
    plan.again = len(stages) < 3
    steps = [step for stage in stages for step in stage if not only or type(step).__name__.lower() in only]
    if check_mode:
        steps = in_check_mode(steps)
    plan.steps = [] if plan.refuse else [step.to_dict() for step in steps]
    return plan


class _StepPlanner:
    """The steps of a plan, stage by stage."""

    def __init__(self, plan: Plan, found: Sequence[Member]) -> None:
        self.plan = plan
        self.found = {member.name: member for member in found}
        self.seed_address = urlsplit(self.found[plan.seed].endpoint).hostname or ""
        self.joining = [self.found[item["name"]].endpoint for item in plan.join]
        # Health gates do not wait for hosts that are gone or being removed.
        self.absent = [str(entry["endpoint"]) for entry in [*plan.gone, *plan.forget]]

    def move(self) -> Iterator[Step]:
        """Stage 1: update addresses so that the servers can reach each other."""
        if self.plan.move:
            endpoints = {member.name: member.endpoint for member in self.found.values()}
            yield Move(**self._common_fields(*self.found), endpoints=endpoints, databases=self.plan.move)
        elif self.plan.relist:
            yield Relist(**self._common_fields(self.plan.seed), endpoints=self.plan.relist)

    def elect_leader(self, zone_name: str, zone_endpoint: str) -> Iterator[Step]:
        """Stage 2: start every server that can run, and wait for a leader."""
        plan = self.plan
        if plan.bootstrap:
            yield self._bootstrap()
        if plan.credentials or plan.ids or plan.enable:
            yield Repair(
                **self._common_fields(*dict.fromkeys([*plan.credentials, *plan.ids, *plan.enable])),
                credentials=plan.credentials,
                credentials_from=plan.credentials_from or plan.seed,
                ids=plan.ids,
                enable=plan.enable,
            )
        starting = plan.together if plan.bootstrap else plan.start
        # A server that is already in use gets its new packages and settings in a later restart.
        new = [] if plan.again else plan.together
        if starting:
            yield Start(
                **self._common_fields(*starting),
                outdated=self._outdated([*new, *plan.start]),
                databases=[name for name in new if self.found[name].database_stale],
                missing=[*self.joining, *self.absent],
                reset=[self.found[name].endpoint for name in plan.start],
            )
        if zone_name and (zone_name != plan.zone_name or zone_endpoint not in ("", plan.zone_endpoint)):
            yield Name(**self._common_fields(plan.seed), name=zone_name, endpoint=zone_endpoint, enable=False)

    def change_members(self, leaving: Collection[str]) -> Iterator[Step]:
        """Stage 3: change one server at a time while the others keep serving."""
        plan = self.plan
        # An oned that the zone does not list would ask its servers for votes.
        unlisted = [item["name"] for item in plan.join if item["kind"] != REFRESH]
        running = [name for name in unlisted if self.found[name].unit in RUNS]
        if running:
            yield Stop(**self._common_fields(*running))
        closed = [member.name for member in self.found.values() if member.closed]
        if plan.join and closed:
            yield Open(**self._common_fields(*closed))
        for entry in plan.forget:
            yield self._forget(entry)
        if plan.restart_first:
            yield from self._restart(plan.restart)
        for number, item in enumerate(plan.join):
            yield self._join(item, self.joining[number + 1 :])
        # Staged settings are only tried in a restart, so a server that has just started or joined needs one too.
        new = [name for name, member in self.found.items() if member.staged and name not in (*plan.restart, *leaving)]
        yield from self._restart(new if plan.restart_first else [*new, *plan.restart])

    def _restart(self, names: Sequence[str]) -> Iterator[Restart]:
        names = [name for name in names if name not in self.plan.postponed]
        # The others were upgraded before they started.
        running = [name for name in names if name in self.plan.restart]
        for _name in names:
            yield Restart(
                **self._common_fields(*names),
                outdated=self._outdated(running),
                databases=[name for name in running if self.found[name].database_stale],
                staged={name: self._other_endpoints(name) for name in names if self.found[name].staged},
            )

    def _common_fields(self, *hosts: str) -> dict[str, Any]:
        """Return the fields common to all steps."""
        return {"hosts": list(hosts), "seed": self.plan.seed, "seed_address": self.seed_address}

    def _outdated(self, names: Sequence[str]) -> list[str]:
        return [name for name in names if self.found[name].outdated]

    def _other_endpoints(self, name: str) -> list[str]:
        return [member.endpoint for member in self.found.values() if member.name != name]

    def _bootstrap(self) -> Bootstrap:
        plan = self.plan
        return Bootstrap(
            **self._common_fields(*(name for name in self.found if name in [*plan.together, *plan.stop])),
            solo=plan.solo,
            stop=plan.stop,
            servers=[{"name": name, "endpoint": self.found[name].endpoint} for name in plan.together],
            followers=[name for name in plan.together if name != plan.seed],
            dump=plan.keep,
            in_use=self.found[plan.seed].used and self.found[plan.seed].solo,
        )

    def _forget(self, entry: Mapping[str, Any]) -> Forget:
        endpoint = str(entry["endpoint"])
        return Forget(
            **self._common_fields(entry["machine"] or self.plan.seed),
            name=entry["name"],
            id=entry["id"],
            endpoint=endpoint,
            stops=bool(entry["machine"]),
            missing=[other for other in [*self.joining, *self.absent] if other != endpoint],
        )

    def _join(self, item: Mapping[str, Any], later: Sequence[str]) -> Join:
        member = self.found[item["name"]]
        keep = member.name in self.plan.keep
        listed = {} if item["id"] is None else {"id": item["id"]}
        # A zone of two, as an interrupted join leaves it, has no quorum without its follower.
        second = item["kind"] == REFRESH and len(self.found[self.plan.seed].servers) == 2
        return JOINS[item["kind"]](
            **self._common_fields(member.name),
            name=member.name,
            endpoint=member.endpoint,
            credentials_from=self.plan.credentials_from or self.plan.seed,
            dump=keep,
            force=keep or not member.used,
            outdated=member.outdated,
            database=member.database_stale,
            missing=[other for other in [*later, *self.absent] if other != member.endpoint],
            awaited=second and member.name != self.plan.leader,
            **listed,
        )
