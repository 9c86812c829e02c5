# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell dead hosts and stopped units from the services that only wait for them. No I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from .._ceph.layout import CEPHFS_SOURCE
from .cloud_view import Problem, View

EFFECT_STEP = "Repair that fault first, and check again."
# The `fault` of the problems that have cost the zone or Ceph its quorum.
QUORUM = "quorum"

# The units whose stop a problem can report. NAME@* stands for all instances of a template.
UNITS = {
    "server_unreachable": ("opennebula",),
    "agent_silent": ("nebula-health-agent",),
    "keepalived_down": ("keepalived",),
    "web_down": ("opennebula-fireedge", "opennebula-sunstone"),
    "consoles_closed": ("opennebula-guacd", "opennebula-novnc"),
    "gateway_stopped": ("nebula-gateway", "nebula-gateway-vrrp"),
    "program_down": ("nebula-vm-filter-sync", "nebula-vm-guard", "nebula-vm-logs"),
    "ha_manager_down": ("nebula-vm-failover",),
    "vm_agent_down": ("nebula-vm-agent",),
    "backup_service_down": ("nebula-backup",),
    "ceph_no_quorum": ("ceph-mon@*",),
    "ceph_daemon_down": ("ceph-mon@*", "ceph-mgr@*", "ceph-mds@*"),
    "ceph_osd_down": ("ceph-osd@*",),
    "share_missing": ("nebula-cephfs",),
}
# What waits for the zone's quorum. After a boot, that includes the units that are ordered after oned.
ZONE_EFFECTS = frozenset(
    """
    no_zone no_leader server_unreachable held_back candidate backend_down api_closed api_misled
    standby_closed service_closed server_down web_unreachable web_login_refused web_timeout web_unsteady web_down
    web_without_zone program_down ha_manager_down ha_status_unknown backup_service_down scheduler_stalled
    services_missing node_unmonitored gateway_none gateway_failed vm_filter_stale
    """.split()  # noqa: SIM905  # a list would take a line for each
)
CEPH_OUTAGES = frozenset(("ceph_no_quorum", "ceph_unavailable"))
CEPH_EFFECTS = CEPH_OUTAGES | {"ceph_degraded", "ceph_silent", "node_storage_lost"}
CEPHFS_EFFECTS = frozenset(("share_silent", "share_missing"))


def reports(code: str, unit: str) -> bool:
    """Return whether a problem with this code can be due to the stop of a unit."""
    name, separator, _instance = unit.partition("@")
    return (f"{name}@*" if separator else name) in UNITS.get(code, ())


def is_stopped(view: View, problem: Problem) -> bool:
    """Return whether a problem's unit is stopped, neither as a mitigation nor in wait for another unit."""
    host = view.by_name.get(problem.machine or "")
    return host is not None and any(reports(problem.code, unit) for unit in host.value("processes", "abandoned", ()))


def as_effect(problem: Problem, fault: str) -> Problem:
    """Mark a problem as the effect of a fault. Its own remedy could do harm while that lasts."""
    return replace(problem, effect_of=fault, next_step=EFFECT_STEP, own_step=problem.own_step or problem.next_step)


def _find_losses(view: View, problems: Sequence[Problem], group: str, *codes: str) -> list[Problem]:
    """Return the problems by which hosts of a group are dead, or their units for some codes are stopped."""
    members = {host.name for host in view.of(group)}
    return [
        one
        for one in problems
        if one.machine in members and not one.effect_of
        if one.code == "machine_unreachable" or (one.code in codes and is_stopped(view, one))
    ]


def put_lost_quorum_first(view: View, problems: Sequence[Problem]) -> list[Problem]:
    """Begin with the hosts and units without which the zone or Ceph cannot serve, and then list their effects."""
    causes: list[Problem] = []
    codes: set[str] = set()
    servers = _find_losses(view, problems, "frontends", "server_unreachable")
    if servers and 2 * len(servers) >= len(view.of("frontends")) and not (view.zone and view.zone["serving"]):
        causes += servers
        codes |= ZONE_EFFECTS
    daemons = _find_losses(view, problems, "ceph_hosts", "ceph_no_quorum", "ceph_osd_down")
    # Ceph carries on without any one host.
    if len({one.machine for one in daemons}) > 1 and any(one.code in CEPH_OUTAGES for one in problems):
        causes += daemons
        codes |= CEPH_EFFECTS | (CEPHFS_EFFECTS if view.cloud.share == CEPHFS_SOURCE else set())
    effects = [one for one in problems if one.code in codes and not is_stopped(view, one)]
    return [
        *(replace(one, fault=QUORUM) for one in problems if one in causes),
        *(as_effect(one, QUORUM) for one in effects),
        *(one for one in problems if one not in causes and one not in effects),
    ]
