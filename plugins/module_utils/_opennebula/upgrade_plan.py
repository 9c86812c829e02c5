# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether to refuse, start, undo or finish an upgrade to another series. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from .releases import Release, declared, packaged
from .series import inherit, series_of
from .upgrade_record import BEGUN, OPEN, Record

NOTHING, REFUSE, START, UNDO, ELECT, FINISH = "nothing", "refuse", "start", "undo", "elect", "finish"
# A dump, the copy for the rehearsal, and a table that a migrator rebuilds. The rest is for the old and new packages.
DATABASE_COPIES, PACKAGES_MB = 3, 512
NAMED = 10


@dataclass(frozen=True)
class Host:
    """What the module upgrade_state has found on a host."""

    release: Release | None = None
    record: Record | None = None
    # The last applied Raft record, unless the database cannot be read.
    applied: int | None = None
    database_mb: int = 0
    free_mb: int = 0
    # The part of the free space without which the host's Ceph monitor would shut down.
    reserved_mb: int = 0
    is_updating: bool = False
    # The objects that the migrator to 7.0 would drop.
    dropped: Sequence[str] = ()

    @classmethod
    def from_result(cls, result: Mapping[str, Any]) -> Host:
        """Convert the module's result."""
        record = Record(**result["record"]) if result.get("record") else None
        return cls(packaged(result.get("version", "")), record, **result.get("survey", {}))


@dataclass(frozen=True)
class Plan:
    """The next action, with its explanation for the operator."""

    action: str
    says: Sequence[str] = field(default_factory=list)
    source: str = ""
    target: str = ""
    resume_ha: bool = False
    # In the action ELECT: no leader has applied a record, so the old release can still return.
    reversible: bool = False
    # The machine type to write into the new driver's configuration, if its default changes.
    machine: str = ""


def plan_upgrade(hosts: Mapping[str, Host], frontends: Sequence[str], version: str, machine: str = "") -> Plan:
    """Return the plan. `hosts` are the reachable ones; `version` and `machine` are the inventory's settings."""
    members = {name: hosts[name] for name in frontends if name in hosts and (hosts[name].release or hosts[name].record)}
    absent = [name for name in frontends if name not in members]
    if 2 * len(members) <= len(frontends):
        reason = f"OpenNebula is unreachable or not installed on {', '.join(absent)}: most front-ends are needed."
        return Plan(REFUSE, [reason])
    if records := [host.record for host in members.values() if host.record]:
        return _continue(members, records, is_complete=not absent)
    current = max(host.release for host in members.values() if host.release)
    wanted = declared(version) or current
    if wanted.numbers[:2] < current.numbers[:2]:
        return Plan(REFUSE, [f"one_version is '{wanted}', but the cloud runs {current}, and cannot be downgraded."])
    plan = Plan(START, source=str(current), target=wanted.series)
    if wanted.series == current.series:
        return _catch_up(plan, hosts, members)
    old, new = (series_of(name) or inherit(name) for name in (current.series, wanted.series))
    changes_machine = bool(old and new and old.machine_type != new.machine_type)
    reasons = list(_list_obstacles(hosts, members, absent, current))
    if old and changes_machine and not machine:
        reasons.append(
            f"OpenNebula {wanted.series} has another default machine type, so VMs would boot on other hardware. Keep "
            f"theirs in the inventory: `one_kvm_settings: {{OS: {{MACHINE: {old.machine_type}}}}}`."
        )
    if reasons:
        return Plan(REFUSE, reasons)
    says = [f"The cloud runs OpenNebula {current}, and is due for the series {wanted.series}."]
    return replace(plan, says=says, machine=machine if changes_machine else "")


def _continue(members: Mapping[str, Host], records: Sequence[Record], is_complete: bool) -> Plan:
    """Decide on an unfinished run. A front-end without a record has not begun it, or has already ended it."""
    source, target = records[0].source, records[0].target
    phases = {record.phase for record in records}
    others = {host.release.series for host in members.values() if host.release and not host.record}
    plan = Plan(FINISH, [], source, target, any(record.resume_ha for record in records))
    subject = f"An upgrade from OpenNebula {source} to {target} is unfinished."
    if OPEN not in phases and target not in others:
        if BEGUN in phases or others:
            return replace(plan, action=UNDO, says=[f"{subject} It has not opened the API, and is undone first."])
        # An absent front-end may have applied a record as the leader.
        if is_complete:
            reversible = all(host.record and host.applied == host.record.applied for host in members.values())
            says = [f"{subject} It continues with the election of a leader."]
            return replace(plan, action=ELECT, says=says, reversible=reversible)
    return replace(plan, says=[f"{subject} It may have accepted writes, so it can only be finished."])


def _catch_up(plan: Plan, hosts: Mapping[str, Host], members: Mapping[str, Host]) -> Plan:
    """Decide on a zone that has the wanted series. A node or web host may have been down during its upgrade."""
    behind = [name for name, host in hosts.items() if host.release and host.release.series != plan.target]
    if not behind:
        return replace(plan, action=NOTHING, says=[f"The cloud already runs OpenNebula {plan.source}."])
    if unrecorded := [name for name in behind if name in members]:
        reason = f"No upgrade is recorded, but the series differs on {', '.join(unrecorded)}: replace that front-end."
        return Plan(REFUSE, [reason])
    return replace(plan, action=FINISH, says=[f"The series {plan.target} is still due on {', '.join(behind)}."])


def _list_obstacles(
    hosts: Mapping[str, Host], members: Mapping[str, Host], absent: Sequence[str], current: Release
) -> Iterator[str]:
    if absent:
        yield f"Every front-end must take part: repair or remove {', '.join(absent)}."
    elif len(members) < 3:
        yield "The rehearsal stops one front-end, so the zone needs at least three."
    if late := [name for name, host in hosts.items() if host.release != current or host.is_updating]:
        yield f"The installation of {current} is incomplete on {', '.join(late)}: run nebula.ha.site with that release."
    for name, host in members.items():
        needed = DATABASE_COPIES * host.database_mb + PACKAGES_MB + host.reserved_mb
        if host.applied is None:
            yield f"The database of {name} cannot be read: see `systemctl status mariadb` there."
        elif host.free_mb < needed:
            yield f"{name} has {host.free_mb} MB free in /var, but needs {needed} MB."
    if dropped := sorted({item for host in members.values() for item in host.dropped}):
        more = f" and {len(dropped) - NAMED} more" if len(dropped) > NAMED else ""
        yield (
            f"OpenNebula's migrator would drop {', '.join(dropped[:NAMED])}{more}. Replace imported VMs with regular "
            "ones, and delete the documents."
        )
