# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the recovery of a zone that has permanently lost quorum or is stalled on a rejected log record. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from .steps import Name, Restore, Skip, Step, Stop


@dataclass
class Recovery:
    """A recovery plan: messages for the operator, any confirmation still required, and the steps to run."""

    says: list[str] = field(default_factory=list)
    refuse: str = ""
    steps: list[dict[str, Any]] = field(default_factory=list)

    def to_dict(self) -> dict[str, Any]:
        return asdict(self)


def plan_recovery(
    plan: Mapping[str, Any],
    looks: Mapping[str, Mapping[str, Any]],
    survivor: str = "",
    missing: Collection[str] = (),
    check_mode: bool = False,
) -> Recovery:
    """Plan the recovery steps that are needed in addition to the result of zone_plan.

    `looks` maps each front-end to the check-mode result of zone_survivor if quorum is lost, otherwise to that of
    zone_log. `survivor` is the front-end from which to recover a zone without a quorum.
    """
    zone = {"seed": plan["seed"], "seed_address": plan["seed_address"]}
    if plan["lost"]:
        return _plan_restore(zone, looks, survivor, missing, check_mode)
    rejected = {name: result["records"] for name, result in looks.items() if result.get("records")}
    recovery = Recovery()
    steps: list[Step] = []
    if rejected:
        changes = dict.fromkeys(str(record["change"]) for records in rejected.values() for record in records)
        recovery.says = [
            (
                "The following rejected writes are skipped, and their objects stay unchanged. All other writes are "
                "applied."
            ),
            *changes,
        ]
        # Followers go first, and again after the leader, because a stalled leader still appends to the log.
        followers = [name for name in looks if name != plan["leader"]]
        leaders = [name for name in looks if name == plan["leader"]]
        if not check_mode:
            steps += [Skip([name], **zone) for name in [*followers, *leaders, *followers]]
    if not (plan["bootstrap"] or plan["refuse"] or plan["start"] or plan["move"]):
        steps.append(Name([plan["seed"]], **zone, name=plan["zone_name"], endpoint="", enable=True))
    # site.yml also starts stopped servers, but its preflight may refuse a run with unreachable hosts.
    starts = [step for step in plan["steps"] if step["do"] == "start"] if missing and plan["start"] else []
    recovery.steps = [*starts, *(step.to_dict() for step in steps)]
    return recovery


def _plan_restore(
    zone: Mapping[str, str],
    logs: Mapping[str, Mapping[str, Any]],
    survivor: str,
    missing: Collection[str],
    check_mode: bool,
) -> Recovery:
    """Plan the recovery from a permanent loss of quorum.

    Data held only by the lost servers is gone, so the operator must choose the survivor.
    """
    known = {name: log for name, log in logs.items() if "sentence" in log}
    gone = [*missing, *(name for name in logs if name not in known)]
    ordered = sorted(known, key=lambda name: (known[name]["term"], known[name]["index"]))
    longest = ordered[-1] if ordered else "NAME"
    hint = (
        "If the other servers are permanently lost, choose the server to recover the zone from: -e "
        f"recover_survivor={longest}"
    )
    recovery = Recovery(
        says=[
            (
                f"Writes that reached only {' and '.join(gone)} would be lost: all that are newer than the survivor's "
                "last record."
            ),
            *(str(known[name]["sentence"]) for name in ordered),
            hint,
        ]
    )
    if check_mode:
        return recovery
    if survivor not in known:
        recovery.refuse = hint
        return recovery
    lost = [{"name": str(server["name"]), "endpoint": str(server["endpoint"])} for server in known[survivor]["lost"]]
    steps = (Stop(list(known), **zone), Restore([survivor], **zone, lost=lost, missing=list(missing)))
    recovery.steps = [step.to_dict() for step in steps]
    return recovery
