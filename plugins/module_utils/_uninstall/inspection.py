# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what can prevent the uninstallation of a host."""

from __future__ import annotations

import re
from dataclasses import replace

from .._system.facts import can_write, read
from . import database, pools, watchdog
from .host import DATASTORES, HOME, ONEADMIN, Host, is_opennebula
from .refusals import HostState

STORAGE_TIMEOUT_S = 10
_GUEST = re.compile(r"[^\0]*(?:qemu|kvm)[^\0/]*\0(?:.*\0)?-name\0guest=([^,\0]+)", re.DOTALL)


def list_running_domains(host: Host) -> list[str]:
    """Return the domains that libvirt has started. Their QEMU processes show them even while libvirtd is down."""
    matches = (_GUEST.match(read(str(path / "cmdline"))) for path in host.glob("proc/[0-9]*"))
    return sorted({match[1] for match in matches if match})


def inspect(host: Host, zone_database: str, ceph_pool: str = "") -> HostState:
    """Inspect a host without changing it. Ceph's pools are listed if `ceph_pool` names the cloud's own."""
    running, mounts, storage = list_running_domains(host), host.read_mounts(), host.locate(DATASTORES)
    installed = any(is_opennebula(name) and state[1] != "c" for name, state in host.list_packages().items())
    in_home = [point for point in mounts if point.startswith(f"{(host.root / HOME).resolve()}/")]
    state = HostState(
        foreign=installed and not host.deployed,
        running=running,
        stopped=[path.stem for path in host.glob("etc/libvirt/qemu/one-[0-9]*.xml") if path.stem not in running],
        other_mounts=[point for point in in_home if not (host.shared and point == storage)],
        # An agent that is blocked on the storage would keep the device open after it has stopped feeding it.
        watchdog_at_risk=bool(watchdog.find_running(host))
        and storage in mounts
        and can_write(storage, ONEADMIN, STORAGE_TIMEOUT_S) is None,
        network_unconfirmed=bool(host.glob("var/lib/nebula-ha-network/pending", "var/lib/nebula-ha-network/reverting")),
    )
    if ceph_pool and pools.has_monitor(host):
        state = replace(state, ceph_monitor=True, other_pools=pools.list_others(host, ceph_pool))
    if not database.is_own(host):
        return state
    try:
        index, vms = database.read_vms(host, zone_database)
    except OSError as error:
        # An earlier run has checked the database, and has then stopped MariaDB.
        checked = host.begun and not (installed and _is_oned_enabled(host))
        return state if checked else replace(state, database_error=str(error))
    return replace(state, log_index=index, vms=vms)


def _is_oned_enabled(host: Host) -> bool:
    return bool(host.glob("etc/systemd/system/*.wants/opennebula.service"))
