# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the hosts' responses as nebula.ha.health does, and mark what they leave unknown. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from ...module_utils._health.probes import is_timeout
from ...module_utils._health.problems import Health, Severity
from ..lib.health import collector
from ..lib.health.config import Config
from ..lib.health.probing import INTERVAL_S, is_due
from .ports import PORT
from .protocol import Responses

UNKNOWN = "unknown"
# As in Nagios plugins.
EXIT_STATUS = {"healthy": 0, "degraded": 1, "no_service": 2, UNKNOWN: 3}
# Problems that report a missing answer, not a fault.
UNANSWERED = frozenset({"zone_unknown", "machine_unknown", "ha_status_unknown", "probe_timeout"})
# Probes whose timeout the checks report with one of those codes.
REPORTED = ("zone", "protection", "addresses")
# Outages that a poll infers if too few servers respond in time.
UNSEEN_ZONE = frozenset({"no_zone", "no_quorum", "no_leader"})
# Outages of a zone with a leader that rest on a short check, which a busy host may fail while requests only wait.
MOMENTARY = frozenset({"no_quorum", "leader_unable", "commits_stalled", "api_closed", "backend_down"})
# For the problems whose usual next step is about the controller.
NEXT_STEPS = {
    "zone_unknown": "Check the front-ends' load, and wait longer: nebula-ha status --timeout 60",
    "machine_unknown": "Check the host's load and firewall, and there: systemctl status nebula-status.socket",
}
# How long monitoring may take to replace a result that is due.
GRACE_S = 1.5 * INTERVAL_S
# Probes that run only a few times an hour, and whose age does not count as that of the status.
RARE = ("bmcs", "growth", "mail", "smart")


def list_outdated(stored: Mapping[str, Any]) -> list[str]:
    """Return the probes of a host whose stored result is missing, overdue, or older than a change of its services."""
    return [
        name
        for name, one in stored.items()
        if not one
        or is_due(name, one["age"] - GRACE_S, one["result"])
        or (one["services_changed"] and name not in RARE)
    ]


def complete(stored: Mapping[str, Any], response: Mapping[str, Any], replaced: Collection[str] = ()) -> dict[str, Any]:
    """Add a host's stored results, except those that it was asked to replace, to its response of `probe_host`."""
    if "msg" in response:
        return dict(response)
    kept = {name: one for name, one in stored.items() if one and one["result"] and name not in replaced}
    return {
        **response,
        "looks": {name: one["result"] for name, one in kept.items()} | response.get("looks", {}),
        "ages": {name: one["age"] for name, one in kept.items()} | response.get("ages", {}),
    }


def evaluate(config: Config, responses: Responses, now: float) -> dict[str, Any]:
    """Return the JSON report of nebula.ha.health, with the further state `unknown` and some more keys."""
    finished = {name: _drop_unfinished(response) for name, response in responses.items()}
    snapshot = collector.evaluate(replace(config, port=PORT), finished, now)
    health = dict(snapshot.health)
    unfinished = {name: sorted(one["unfinished"]) for name, one in responses.items() if one.get("unfinished")}
    problems = [
        {**one, "next_step": NEXT_STEPS[one["code"]]}
        if one["code"] in NEXT_STEPS and not {"effect_of", "planned"} & one.keys()
        else one
        for one in health["problems"]
    ]
    # A slow login is no outage. If the zone or all web hosts are down, their own checks say so.
    slow = {"web_timeout"}
    # Nor is a zone that was too slow for the poll, while its leader's agent confirms a quorum to a load balancer.
    if _has_missed_zone(health) and _may_route(responses):
        slow |= UNSEEN_ZONE
    problems = [{**one, "severity": "warning"} if one["code"] in slow else one for one in problems]
    faults = [one for one in problems if one["code"] not in UNANSWERED and one["severity"] != "advice"]
    doubted = {*unfinished, *(one["machine"] for one in problems if one["code"] in UNANSWERED)}
    state = UNKNOWN if doubted and not faults else Health.of(Severity(one["severity"]) for one in faults).value
    if state != health["state"]:
        health["sentence"] = f"The state of cloud {health['name']} is {state}: some checks gave no result."
        health["headline"] = state.replace("_", " ")
    unknown = doubted - {one["machine"] for one in faults}
    return {
        **health,
        "state": state,
        "healthy": state == "healthy",
        "machines": [_mark_unknown(host) if host["name"] in unknown else host for host in health["machines"]],
        "problems": problems,
        "seen_from": config.name,
        "reaches_quorum": snapshot.quorate,
        "unfinished": unfinished,
        "ages": {name: one["ages"] for name, one in responses.items() if "ages" in one},
        "ceph": _summarize_ceph(finished),
        "storage": dict(snapshot.storage),
    }


def may_be_slow(status: Mapping[str, Any]) -> bool:
    """Return whether the state is unknown, or may be the result of a short delay on hosts that are reachable."""
    fatal = {one["code"] for one in status["problems"] if one["severity"] == "fatal"}
    is_momentary = bool(fatal) and fatal <= MOMENTARY and _is_led(status["zone"])
    return status["state"] == UNKNOWN or is_momentary or _has_missed_zone(status)


def _is_led(zone: Mapping[str, Any] | None) -> bool:
    return bool(zone and zone["leader"] and zone["answering"] >= zone["quorum"])


def _has_missed_zone(health: Mapping[str, Any]) -> bool:
    """Return whether the poll found no leader or no quorum, and an oned on a reachable host timed out."""
    if not (zone := health["zone"]) or _is_led(zone):
        return False
    dead = {one["machine"] for one in health["problems"] if one["code"] == "machine_unreachable"}
    return any(is_timeout(one["failure"]) and one["name"] not in dead for one in zone["servers"])


def _may_route(responses: Responses) -> bool:
    """Return whether a load balancer routes the API to a leader. If none has responded in time, one may."""
    proxies = (one.get("looks", {}).get("haproxy") or {} for one in responses.values())
    if known := [proxy["servers"] for proxy in proxies if "servers" in proxy]:
        return any(sum((one["backend"], one["state"]) == ("api", "up") for one in servers) == 1 for servers in known)
    return any("haproxy" in one.get("unfinished", ()) for one in responses.values())


def _drop_unfinished(response: Mapping[str, Any]) -> Mapping[str, Any]:
    if dropped := set(response.get("unfinished", ())).difference(REPORTED):
        return {"looks": {name: one for name, one in response["looks"].items() if name not in dropped}}
    return response


def _mark_unknown(host: Mapping[str, Any]) -> dict[str, Any]:
    parts = [{**part, "state": UNKNOWN, "does": ""} for part in host["parts"]]
    return {**host, "state": UNKNOWN, "does": "not fully checked", "parts": parts}


def _summarize_ceph(responses: Responses) -> dict[str, Any] | None:
    for response in responses.values():
        cluster = response.get("looks", {}).get("ceph_cluster")
        if cluster and not cluster["failure"]:
            osds = [up for host in cluster["osds"].values() for up in host.values()]
            errors = [check["error"] for check in cluster["checks"].values()]
            return {
                "health": "HEALTH_ERR" if any(errors) else "HEALTH_WARN" if errors else "HEALTH_OK",
                "monitors": len(cluster["members"]),
                "monitors_up": len(cluster["running"]["mon"]),
                "osds": len(osds),
                "osds_up": sum(osds),
            }
    return None
