# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format the cloud's status for one screen. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils._health.checks.vms import read_mode
from ...module_utils._health.model import PARTS
from ...module_utils._health.reports.grouping import group_problems, omit_planned
from ...module_utils._health.reports.terminal import format_problems, format_table
from ...module_utils._health.vm_protection import abridge
from ...module_utils._punctuation import make_printable
from ..lib.health.config import Config
from .status import RARE, UNKNOWN

Status = Mapping[str, Any]

# In a larger cloud, the table omits the healthy hosts that are not front-ends.
LISTED_HOSTS = 12
HOLDERS = {"two_holders": "several hosts", "no_holder": "no host"}


def format_status(config: Config, status: Status) -> str:
    """Return the faults that have effects, the summary, the hosts, and each other problem with its remedy."""
    problems = _select_problems(status)
    faults = [one for one in problems if "fault" in one or "effect_of" in one]
    lines = [*format_problems(group_problems(faults))[1:], ""] if faults else []
    lines += [f"{title:<12}{text}" for title, text in _summarize(config, status)]
    lines += _format_hosts(config, status)
    lines += format_problems(group_problems([one for one in problems if one not in faults]))
    if status["unfinished"]:
        checks = sorted({check for own in status["unfinished"].values() for check in own})
        lines += ["", f" ? Checks did not finish on {abridge(list(status['unfinished']))}: {abridge(checks)}."]
        lines.append("     To tell slow from failed, wait longer: nebula-ha status --timeout 60")
    if not status["reaches_quorum"]:
        lines += ["", f" ? {config.name} reaches no quorum of the front-ends, so it may be the one that is cut off."]
        lines.append("     Run nebula-ha status on the others before you recover anything.")
    return "\n".join(map(make_printable, lines))


def _summarize(config: Config, status: Status) -> Iterator[tuple[str, str]]:
    groups = {group for host in config.hosts.values() for group in host["groups"]}
    settings, ceph = config.probes["settings"], status["ceph"]
    yield "Cloud", f"{status['name']}: {status['headline']} (seen from {config.name}, {status['at']})"
    yield from (("Planned", f"{one['sentence']} {one['next_step']}") for one in status["planned"])
    yield "Leader", _describe_leader(status)
    if address := settings.get("floating_address"):
        otherwise = next((HOLDERS[code] for code in status["codes"] if code in HOLDERS), "an unknown host")
        yield "Virtual IP", f"{address} on {status['holder'] or otherwise}"
    if "ceph_hosts" in groups:
        counts = "{health}, {monitors_up} of {monitors} monitors and {osds_up} of {osds} OSDs up"
        yield "Ceph", counts.format(**ceph) if ceph else UNKNOWN
    if config.probes["share"] or config.probes["ceph"]:
        yield "Storage", ", ".join(f"{name} {used:.0%} full" for name, used in status["storage"].items()) or UNKNOWN
    if "nodes" in groups:
        yield "VMs", "failover is off" if read_mode(settings) == "ignore" else _quote(status["protection"])
    for number, line in enumerate(status["room"]["lines"] if status["room"] else ()):
        yield "" if number else "Room", line.removesuffix(".")
    yield "Backups", "not set up" if "backups" in status["not_set_up"] else _quote(status["backups"])
    if gateways := status["gateways"]:
        public = sum(len(network["public"]) for network in gateways["networks"])
        yield "Gateways", f"{len(gateways['networks'])} on {gateways['host']}; public addresses: {public}"
    if "alerts" in status["not_set_up"]:
        yield "Alerts", "not set up"
    if ages := [age for own in status["ages"].values() for name, age in own.items() if name not in RARE]:
        yield "Checked", f"{min(ages):.0f} to {max(ages):.0f} s ago"


def _quote(entry: Mapping[str, Any] | None) -> str:
    return str(entry["sentence"]).removesuffix(".") if entry else UNKNOWN


def _describe_leader(status: Status) -> str:
    if not (zone := status["zone"]):
        return UNKNOWN
    if not status["leader"]:
        return f"none, {zone['answering']} of {len(zone['servers'])} front-ends responding"
    return f"{status['leader']}, with {zone['following']} of {len(zone['servers'])} front-ends"


def _format_hosts(config: Config, status: Status) -> list[str]:
    hosts, unreachable = status["machines"], _find_unreachable(status)
    rows = [
        {
            "HOST": host["name"],
            "ADDRESS": host["address"],
            "HEALTH": host["state"],
            "STATUS": "unreachable" if host["name"] in unreachable else _describe_host(host),
        }
        for host in hosts
        if len(hosts) <= LISTED_HOSTS or host["state"] != "healthy" or host["name"] in config.frontends
    ]
    omitted = len(hosts) - len(rows)
    return format_table(rows) + ([f"  and {omitted} more, all healthy"] if omitted else [])


def _describe_host(host: Mapping[str, Any]) -> str:
    if host["state"] != "healthy":
        return str(host["does"])
    return ", ".join(
        PARTS[one["part"]] + (f" ({one['does']})" if one["part"] == "frontends" and one["does"] else "")
        for one in host["parts"]
    )


def _find_unreachable(status: Status) -> set[str]:
    return {one["machine"] for one in omit_planned(status["problems"]) if one["code"] == "machine_unreachable"}


def _select_problems(status: Status) -> list[Mapping[str, Any]]:
    """Omit the warnings that each service of an unreachable host is down."""
    unreachable = _find_unreachable(status)
    return [
        one
        for one in omit_planned(status["problems"])
        if one["machine"] not in unreachable
        or one["code"] not in ("server_unreachable", "ceph_daemon_down", "ceph_osd_down")
    ]
