# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cloud health checks, one file per component.

Each file contains, in order: its problem catalog, the probes that run on the hosts, the functions that detect problems
in the results, and CHECKS, which registers all of these.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from ..probes import InProcess, Probes, confirm_timeout
from . import (
    acme,
    api_gate,
    backup,
    balancer,
    bmc_access,
    cache,
    ceph,
    ceph_cluster,
    ceph_crashes,
    ceph_rotation,
    cephfs,
    certificate,
    clock,
    conntrack,
    frontend,
    gateway,
    gray,
    guests,
    hardware,
    host,
    images,
    isolation,
    ldap,
    memory,
    monitoring,
    node,
    patches,
    processes,
    room,
    runtime,
    scheduler,
    storage,
    upgrade,
    vm_networks,
    vms,
    web,
    zone,
)

# Problems of equal severity are reported in this order, which puts causes before their effects.
CHECKS = (
    upgrade.CHECKS,
    gray.CHECKS,
    zone.CHECKS,
    host.CHECKS,
    hardware.CHECKS,
    memory.CHECKS,
    clock.CHECKS,
    processes.CHECKS,
    runtime.CHECKS,
    api_gate.CHECKS,
    balancer.CHECKS,
    certificate.CHECKS,
    acme.CHECKS,
    cache.CHECKS,
    web.CHECKS,
    ceph_cluster.CHECKS,
    ceph_crashes.CHECKS,
    ceph_rotation.CHECKS,
    storage.CHECKS,
    cephfs.CHECKS,
    ceph.CHECKS,
    node.CHECKS,
    conntrack.CHECKS,
    scheduler.CHECKS,
    isolation.CHECKS,
    vm_networks.CHECKS,
    gateway.CHECKS,
    bmc_access.CHECKS,
    frontend.CHECKS,
    images.CHECKS,
    patches.CHECKS,
    ldap.CHECKS,
    vms.CHECKS,
    guests.CHECKS,
    backup.CHECKS,
    monitoring.CHECKS,
    room.CHECKS,
)

# The catalog of all cloud and zone problems, by code.
KINDS = {code: kind for checks in CHECKS for code, kind in checks.kinds.items()}


def probes(params: Mapping[str, Any]) -> Probes:
    """Return the probes that the machine_info options select, each with its time limit."""
    asked: Probes = {}
    timeout: float = params["timeout"]
    for probe in (probe for checks in CHECKS for probe in checks.probes):
        own = params[probe.of] if probe.of else params
        if own is not None:
            options = {"names": params.get("names", ()), **params["settings"], **own, "timeout": timeout}
            ask, seconds = partial(probe.ask, options), timeout * probe.times
            if probe.confirm:
                ask, seconds = partial(confirm_timeout, ask), 2 * seconds
            # Allow a little extra time, because a probe's own timeout error is more specific than being killed.
            asked[probe.name] = (InProcess(ask) if probe.in_process else ask, seconds + 0.5)
    return asked
