# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate cloud health from the inventory, the zone's health and the hosts' probe results. No I/O.

The files in checks/ detect problems, and this module combines them into one result. A problem is fatal if it locks
users out: the zone cannot commit, no host holds the virtual IP, or web logins fail. A problem caused by another one on
the same host is not reported separately.
"""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .causes import put_lost_quorum_first
from .checks import CHECKS, KINDS, backup, gateway, gray, room
from .checks.host import separate_timeouts
from .checks.vms import protection
from .cloud_view import Problem, View, url
from .model import Cloud, Host
from .planned import choose_headline, list_work, mark_planned
from .problems import ADVICE, RUN, Health, Severity, counted, summarize

STATE_SUMMARIES = {group: does for checks in CHECKS for group, does in checks.does.items()}
# Problems that no playbook repairs, but that a busy cloud can show for a while after its services have started.
TRANSIENT = frozenset(
    ("probe_timeout", "web_timeout", "machine_unknown", "ha_status_unknown", "candidate", "lagging", "held_back")
) | {"share_silent", "ceph_silent", "ceph_no_quorum", "ceph_unavailable", "ceph_degraded", *gray.KINDS}
# What the report says if the cloud's setting `has_NAME` is false. That is the operator's choice, and so no problem.
NOT_SET_UP = {
    "backups": "Backups are not set up: set one_backup_repository (docs/backup.md).",
    "alerts": "Alerts are not set up: set one_alert_email or one_alert_webhook (docs/monitoring.md).",
}


@dataclass(frozen=True)
class Part:
    """One component of a host: its state (healthy, degraded, down or unknown) and a summary of its activity."""

    part: str
    state: str
    does: str
    marked: bool  # it is the leader, or holds the virtual IP

    def as_dict(self) -> dict[str, Any]:
        """Return the component's status as a JSON-serializable dict."""
        return {"part": self.part, "state": self.state, "does": self.does, "marked": self.marked}


@dataclass(frozen=True)
class HostHealth:
    """The status of one host. `does` summarizes its activity or its problems."""

    name: str
    address: str
    state: str
    does: str
    parts: tuple[Part, ...]

    def as_dict(self) -> dict[str, Any]:
        """Return the host's status as a JSON-serializable dict."""
        return {**vars(self), "parts": [part.as_dict() for part in self.parts]}


@dataclass(frozen=True)
class CloudHealth:
    """The health of a cloud, as far as the probe results show it."""

    state: Health
    sentence: str
    name: str
    web: str | None
    api: str | None
    reads: str | None
    flow: str | None
    gate: str | None
    address: str | None
    host: str | None
    leader: str | None
    holder: str | None
    share: str
    ports: Mapping[str, int]
    package: str | None
    bare: bool
    at: float
    asked: int
    answered: int
    machines: tuple[HostHealth, ...]
    zone: Mapping[str, Any] | None
    problems: tuple[Problem, ...]
    protection: Mapping[str, Any] | None = None
    backups: Mapping[str, Any] | None = None
    not_set_up: tuple[str, ...] = ()
    # The hosts that the run has left out, and does not wait for.
    absent: tuple[str, ...] = ()
    gateways: Mapping[str, Any] | None = None
    room: Mapping[str, Any] | None = None
    planned: tuple[Mapping[str, Any], ...] = ()
    # The state in words for people, which allow for planned work.
    headline: str = ""

    @property
    def may_settle(self) -> bool:
        """Whether waiting after a deployment can help: all hosts respond, and a problem may end without an operator."""
        serious = (one for one in self.problems if one.kind.severity is not ADVICE and one.machine not in self.absent)
        complete = self.answered + len(self.absent) >= len(self.machines)
        return complete and any(problem.kind.repair is RUN or problem.code in TRANSIENT for problem in serious)

    def codes(self) -> tuple[str, ...]:
        """Return the distinct problem codes in report order."""
        return tuple(dict.fromkeys(problem.code for problem in self.problems))

    def as_dict(self) -> dict[str, Any]:
        """Return the cloud's status as a JSON-serializable dict."""
        return {
            "healthy": self.state is Health.HEALTHY,
            "state": self.state.value,
            "headline": self.headline,
            "sentence": self.sentence,
            "name": self.name,
            "web": self.web,
            "api": self.api,
            "reads": self.reads,
            "flow": self.flow,
            "gate": self.gate,
            "address": self.address,
            "host": self.host,
            "leader": self.leader,
            "holder": self.holder,
            "share": self.share,
            "ports": dict(self.ports),
            "package": self.package,
            "bare": self.bare,
            "at": time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(self.at)),
            "asked": self.asked,
            "answered": self.answered,
            "machines": [host.as_dict() for host in self.machines],
            "zone": self.zone,
            "protection": self.protection,
            "room": self.room,
            "planned": list(self.planned),
            "backups": self.backups,
            "gateways": self.gateways,
            "problems": [problem.as_dict() for problem in self.problems],
            "codes": list(self.codes()),
            "not_set_up": {name: NOT_SET_UP[name] for name in self.not_set_up},
            "may_settle": self.may_settle,
        }


def best_zone(verdicts: Sequence[Mapping[str, Any]]) -> Mapping[str, Any] | None:
    """Select the best-informed of the front-ends' zone evaluations. An isolated front-end sees few servers."""
    known = [health for health in verdicts if "sentence" in health]
    return max(known, key=lambda health: (bool(health["serving"]), int(health["answering"])), default=None)


def evaluate_cloud(
    cloud: Cloud, machines: Sequence[Host], zone: Mapping[str, Any] | None, now: float, zone_failure: str = ""
) -> CloudHealth:
    """Evaluate cloud health from all hosts' probe results.

    `zone` is the zone's health result. If there is none, `zone_failure` gives the reason. `now` is a Unix time.
    """
    machines = [separate_timeouts(host) for host in machines]
    view = View(cloud, machines, zone, now, zone_failure, KINDS)
    found = [problem for checks in CHECKS for check in checks.problems for problem in check(view)]
    faults = gray.find_faults(view)
    attributed = list(gray.put_causes_first(view, faults, _in_order(_drop_secondary(found))))
    ordered = put_lost_quorum_first(view, attributed)
    work = tuple(list_work(view, ordered))
    problems = tuple(mark_planned(view, work, ordered))
    state = Health.of(problem.kind.severity for problem in problems)
    headline = choose_headline(state, work, problems)
    # None means that the package is not installed. An empty string means that there is no probe result.
    versions = [host.value("package", "version", "") for host in view.of("frontends")]
    return CloudHealth(
        state=state,
        sentence=_summary(view, state.words if state is Health.NO_SERVICE else f"is {headline}", problems),
        name=cloud.name,
        web=view.web,
        api=_api(view),
        # These services are available only through the load balancers.
        reads=url("https", view.host, cloud.api_read_port) + "RPC2" if view.host else None,
        flow=url("https", view.host, cloud.flow_port) if view.host else None,
        gate=url("http", view.host, cloud.gate_port) if view.host else None,
        address=view.address if view.of("balancers") else None,
        host=view.host,
        leader=view.leader,
        holder=view.holders[0].name if len(view.holders) == 1 else None,
        share=cloud.share,
        ports={"oned": cloud.rpc_port, "sunstone": cloud.sunstone_port, "memcached": cloud.memcached_port},
        package=next(filter(None, versions), None),
        bare=None in versions and not any(versions),
        at=now,
        asked=sum(host.asked for host in machines),
        answered=sum(host.answered for host in machines),
        machines=tuple(_evaluate_host(view, host, problems) for host in machines),
        zone=zone,
        problems=problems,
        protection=gray.discount_protection(view, faults, protection(view)),
        backups=backup.summary(view),
        gateways=gateway.summary(view),
        room=room.summary(view, gray.endangers_failover(view, faults)),
        planned=work,
        headline=headline,
        not_set_up=tuple(name for name in NOT_SET_UP if not cloud.settings.get(f"has_{name}", True)),
    )


def _api(view: View) -> str | None:
    if view.host is not None:
        return url("https", view.host, view.cloud.api_port) + "RPC2"
    leader = view.by_name.get(view.leader or "") or next(iter(view.of("frontends")), None)
    return None if leader is None else url("http", leader.address, view.cloud.rpc_port) + "RPC2"


def _summary(view: View, state: str, problems: Sequence[Problem]) -> str:
    facts = [counted(len(view.machines), "host")]
    if view.zone is not None and view.leader is not None:
        facts.append(f"{view.leader} leads {view.zone['following']} of {len(view.zone['servers'])} servers")
    if view.cloud.floating_address and len(view.holders) == 1:
        facts.append(f"{view.holders[0].name} holds {view.address}")
    text = f"Cloud {view.cloud.name} {state}: {', '.join(facts)}."
    reasons = [
        one.sentence for one in problems if one.kind.severity is not ADVICE and not (one.effect_of or one.planned)
    ]
    if reasons:
        text += f" {summarize(reasons)}"
    asked = sum(host.asked for host in view.machines)
    if asked < len(view.machines):
        text += f" This status covers only the {asked} of {len(view.machines)} hosts that were checked."
    return text


def _evaluate_host(view: View, host: Host, problems: Sequence[Problem]) -> HostHealth:
    own = (item for item in problems if host.name in (item.machine, *gray.list_hosts(item.fault)))
    serious = [item for item in own if item.kind.severity is not ADVICE]
    parts = tuple(_part(view, host, part, serious) for part in host.parts)
    meanings = ["in maintenance" if problem.planned else problem.kind.meaning for problem in serious]
    summary = dict.fromkeys(meanings or (part.does for part in parts))
    state = _worst([part.state for part in parts])
    return HostHealth(host.name, host.address, state, ", ".join(item for item in summary if item), parts)


def _part(view: View, host: Host, part: str, serious: Sequence[Problem]) -> Part:
    own = [problem for problem in serious if problem.part in (None, part)]
    marked = (part == "balancers" and host in view.holders and bool(view.cloud.floating_address)) or (
        part == "frontends" and host.name == view.leader
    )
    if not host.asked:
        return Part(part, "unknown", "not checked", marked)
    if own:
        down = not host.reached or any(problem.kind.down for problem in own)
        return Part(part, "down" if down else "degraded", own[0].kind.meaning, marked)
    return Part(part, "healthy", STATE_SUMMARIES[part](view, host), marked)


def _worst(states: Sequence[str]) -> str:
    """Combine component states: a host is down if all components are, and degraded if any is down or degraded."""
    kinds = set(states)
    if len(kinds) == 1:
        return states[0]
    return "degraded" if kinds & {"down", "degraded"} else "healthy"


def _drop_secondary(problems: Sequence[Problem]) -> list[Problem]:
    had: dict[str | None, set[str]] = {}
    for problem in problems:
        had.setdefault(problem.machine, set()).add(problem.code)
    return [
        problem for problem in problems if problem.machine is None or not had[problem.machine] & {*problem.kind.after}
    ]


def _in_order(problems: Sequence[Problem]) -> tuple[Problem, ...]:
    weights, codes = list(Severity), list(KINDS)
    return tuple(
        sorted(problems, key=lambda problem: (weights.index(problem.kind.severity), codes.index(problem.code)))
    )
