# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Name the link or disk that half works, and mark the problems that are only its effects."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from ..._gray.diagnosis import diagnose, find_faulty_ports
from ..._gray.model import MANAGEMENT, Part, Survey, Suspect, Symptom
from ..._gray.published import PROBE, read_published
from .. import probes
from ..causes import EFFECT_STEP, as_effect, is_stopped
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import WARNING, YOU, counted, listed, row
from ..vm_protection import FAULT_REASON, PROTECTED, UNPROTECTED

TAKE_OUT_STEP = (
    " If the link is faulty and slows the VMs, take the host out of service with "
    "`nebula.ha.maintain -e maintain_host={name} -e maintain_bad_link=true`."
)
RETURN_STEP = " After the repair, run: nebula.ha.maintain -e maintain_host={name} -e maintain_done=true"
KINDS = {
    "link_faulty": row(
        WARNING,
        YOU,
        "faulty link",
        "Check the cable, the transceiver, the NIC and the switch port of {name}, and each member of a bond.",
        "Check each member of the hosts' bonds, and the links between their switches.",
        "Check the switches, and that no firewall limits the rate of pings between the hosts.",
        "Set the MTU of the switch ports of {name} to at least {mtu}.",
        after=("bridge_mtu_wrong",),
    ),
    "disk_slow": row(
        WARNING,
        YOU,
        "slow disk",
        "On {name}, read `smartctl -x {device}` and `journalctl -k`. If the disk is at fault, follow 'Replace a "
        "failing disk' in docs/runbook.md.",
    ),
}

# What slow or unreachable storage causes on any host.
STORAGE_EFFECTS = frozenset(
    ("ceph_no_quorum", "ceph_unavailable", "ceph_degraded", "ceph_silent", "ceph_noout", "share_silent")
) | {"node_storage_lost", "probe_timeout", "web_timeout", "ha_status_unknown", "vm_unprotected", "node_error"}
# What a bad path of the management network causes on any host.
MANAGEMENT_EFFECTS = frozenset(
    """
    no_zone no_quorum no_leader leader_unable commits_stalled two_leaders server_unreachable held_back
    candidate out_of_window replication_stalled lagging no_document agent_silent zone_unknown machine_unknown
    no_holder backend_down api_closed api_double two_holders api_misled standby_closed service_closed server_down
    caches_dead web_unreachable web_session_lost web_unsteady web_without_cache web_without_zone web_session_unshared
    node_unmonitored gateway_split services_missing services_elsewhere vm_agent_down vm_filter_stale
    vm_unprotected
    """.split()  # noqa: SIM905  # a list would take a line for each
)
# What is wrong with a suspect host itself, because it is hard to reach or the HA manager has stopped its services.
STOPPED_STORAGE = frozenset(("ceph_daemon_down", "ceph_osd_down", "node_disabled"))
STOPPED_SERVICES = frozenset(
    ("machine_unreachable", "keepalived_down", "gateway_stopped", "web_down", "consoles_closed", "program_down")
)
# What the mitigations cause: on the suspect's hosts, and in the whole cloud.
OWN_SIDE_EFFECTS = STOPPED_STORAGE | STOPPED_SERVICES | {"server_unreachable", "server_down", "held_back", "lagging"}
SIDE_EFFECTS = frozenset(("ceph_degraded", "ceph_noout", "vm_unprotected"))
# The problem of each component that `maintain_bad_link` has stopped.
TAKEN_OUT = {"frontends": "server_unreachable", "balancers": "keepalived_down", "sunstones": "web_down"}
# Ceph's own health checks that report slowness.
CEPH_EFFECTS = ("SLOW_OPS", "OSD_SLOW_PING_TIME", "MDS_SLOW", "BLUESTORE_SLOW_OP")


def probe_gray(_options: probes.Options) -> probes.ProbeValues | None:
    """Read what the host has measured, and what is done there about a suspect."""
    return read_published()


class Fault(NamedTuple):
    """A suspect. One that is not `current` is still worked around, though it is repaired or cannot be measured."""

    suspect: Suspect
    current: bool = True


def find_faults(view: View) -> list[Fault]:
    """Return the faults that the surveys show, and those against which a host takes measures."""
    surveys = {host.name: one for host in view.machines if (one := Survey.parse(host.value(PROBE, "survey")))}
    found = {one.key: Fault(one) for one in diagnose(view.cloud.settings.get("networks", {}), surveys)}
    for host in view.machines:
        for suspect in map(Suspect.from_dict, host.value(PROBE, "suspects", ())):
            found.setdefault(suspect.key, Fault(suspect, current=False))
    for suspect in find_faulty_ports(surveys):
        found.setdefault(suspect.key, Fault(suspect))
    return list(found.values())


def _describe_measures(view: View, suspect: Suspect) -> tuple[str, ...]:
    hosts: dict[str, list[str]] = {}
    for host in view.machines:
        if any(Suspect.from_dict(one).key == suspect.key for one in host.value(PROBE, "suspects", ())):
            for done in host.value(PROBE, "done").values():
                hosts.setdefault(done, []).append(host.name)
    return tuple(f"On {listed(names)}, {done}." for done, names in hosts.items())


def _is_in_maintenance(host: Host, problems: Sequence[Problem]) -> bool:
    """Return whether a node or a Ceph host has the marks of `maintain`. Other hosts get none."""
    stopped = any(one.machine == host.name and one.code in STOPPED_STORAGE for one in problems)
    return stopped and ("ceph_hosts" not in host.parts or any(one.code == "ceph_noout" for one in problems))


def _advise_maintenance(view: View, host: Host, fault: Fault, problems: Sequence[Problem]) -> str:
    """Return the commands that take the host of a bad link out of service and return it, as far as they apply."""
    if _is_in_maintenance(host, problems):
        return RETURN_STEP.format(name=host.name)
    if {"nodes", "ceph_hosts"}.isdisjoint(host.parts):
        # `maintain` leaves alone a cache, and the only load balancer or web host.
        codes = {code for part, code in TAKEN_OUT.items() if part in host.parts and len(view.of(part)) > 1}
        if codes <= {one.code for one in problems if one.machine == host.name and is_stopped(view, one)}:
            return RETURN_STEP.format(name=host.name) if codes else ""
    # A host whose VMs are made to leave is out of service already. So is one behind a link that passes nothing.
    is_out = "vms" in host.value(PROBE, "done", ()) or fault.suspect.symptom is Symptom.CUT
    needless = is_out or not fault.current or fault.suspect.symptom is Symptom.COUNTERS
    return "" if needless else (TAKE_OUT_STEP + RETURN_STEP).format(name=host.name)


def _report(view: View, fault: Fault, problems: Sequence[Problem]) -> Problem:
    suspect = fault.suspect
    host = None if suspect.part is Part.NETWORK else view.by_name.get(suspect.hosts[0])
    message = suspect.describe() + ("" if fault.current or suspect.disk else " That has ceased for now.")
    if suspect.disk:
        problem = view.problem("disk_slow", host, "ceph_hosts", message, device=suspect.disk.device)
    else:
        step = 3 if suspect.symptom is Symptom.SIZE else list(Part).index(suspect.part)
        problem = view.problem("link_faulty", host, None, message, step, name=listed(suspect.hosts), mtu=suspect.mtu)
    more = _advise_maintenance(view, host, fault, problems) if host and suspect.part is Part.LINK else ""
    measures = _describe_measures(view, suspect)
    return replace(problem, fault=suspect.key, measures=measures, next_step=problem.next_step + more)


def list_hosts(key: str) -> list[str]:
    """Return both ends of a faulty path, given a problem's `fault`. The problem's `machine` is only the first."""
    part, *hosts = key.split(":")
    return hosts if part == Part.PATH.value else []


def _carries_storage(view: View, suspect: Suspect) -> bool:
    network = "storage" if "storage" in view.cloud.settings.get("networks", {}) else MANAGEMENT
    return suspect.part is Part.DISK or network in suspect.networks


def _list_measures(view: View, suspect: Suspect) -> set[str]:
    """Return the kinds of the measures in force on the hosts that act against a suspect."""
    return {
        measure.partition(" ")[0]
        for host in view.machines
        if any(Suspect.from_dict(one).key == suspect.key for one in host.value(PROBE, "suspects", ()))
        for measure in host.value(PROBE, "done")
    }


def _explains(view: View, fault: Fault, problem: Problem, problems: Sequence[Problem]) -> bool:
    suspect = fault.suspect
    own, code = problem.machine in suspect.hosts, problem.code
    host = view.by_name.get(problem.machine or "")
    # A host that is down is a second failure, unless its own link hides it right now.
    if host and not host.reached and not (own and fault.current and MANAGEMENT in suspect.networks):
        return False
    if host and is_stopped(view, problem):
        # The remedy would start what the operator has stopped because of this link.
        return own and suspect.part is Part.LINK and code in OWN_SIDE_EFFECTS and _is_in_maintenance(host, problems)
    # A fault that has ceased or is bypassed can stand for days. An MTU limit does not help clients outside the cloud.
    measures = _list_measures(view, suspect)
    bypassed = ("detour" in measures and "cut" not in measures) or ("mtu" in measures and not own)
    if (bypassed or not fault.current) and code not in SIDE_EFFECTS and not (own and code in OWN_SIDE_EFFECTS):
        return False
    if _carries_storage(view, suspect):
        slow = code == "ceph_warning" and any(name in problem.sentence for name in CEPH_EFFECTS)
        if slow or code in STORAGE_EFFECTS or (own and code in STOPPED_STORAGE):
            return True
    return MANAGEMENT in suspect.networks and (code in MANAGEMENT_EFFECTS or (own and code in STOPPED_SERVICES))


def put_causes_first(view: View, faults: Sequence[Fault], problems: Sequence[Problem]) -> Iterator[Problem]:
    """Yield each suspect with its effects, and then the other problems. An effect's own remedy could do harm."""
    found = problems
    for fault in faults:
        yield _report(view, fault, found)
        effects = [one for one in problems if _explains(view, fault, one, found)]
        yield from (as_effect(one, fault.suspect.key) for one in effects)
        problems = [one for one in problems if one not in effects]
    yield from problems


def endangers_failover(view: View, faults: Sequence[Fault]) -> bool:
    """Return whether a failover may need a link or disk that is faulty."""
    return any(MANAGEMENT in one.networks or _carries_storage(view, one) for one, _current in faults)


def discount_protection(view: View, faults: Sequence[Fault], entry: Mapping[str, Any] | None) -> Any:
    """Return the report's entry on VM protection as it is with some faults."""
    if not entry or not entry["protected"] or not endangers_failover(view, faults):
        return entry
    doubt = {"state": UNPROTECTED, "cause": "fault", "reason": FAULT_REASON, "remedy": EFFECT_STEP, "fencing": ()}
    down = f"; {entry['down']} down" if entry["down"] else ""
    return {
        **entry,
        "sentence": f"{counted(entry['total'], 'VM')} {FAULT_REASON}{down}.",
        "protected": 0,
        "vms": [{**vm, **doubt} if vm["state"] == PROTECTED else vm for vm in entry["vms"]],
    }


# The evaluation reports the suspects itself, because they precede and change the other problems.
CHECKS = Checks(KINDS, problems=(), probes=(probes.Probe(PROBE, probe_gray, in_process=True),))
