# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advise on running VMs: aborted migrations, and what a migration or a restart would gain."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from ..._migration import aborts
from ..._opennebula import oned_conf
from ..._system.qemu_processes import list_processes
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, YOU, row

DRIVER_CONF = Path("/etc/one/vmm_exec/vmm_exec_kvm.conf")
LISTED_VMS = 10

KINDS = {
    "migration_aborted": row(
        ADVICE,
        YOU,
        "live migration aborted",
        "Check the link between the nodes. For a busy guest, reduce its load, or raise one_migration_pause_ms or "
        "one_migration_bandwidth_mb and run nebula.ha.site.",
    ),
    "vm_qemu_outdated": row(
        ADVICE,
        YOU,
        "VMs run an outdated QEMU",
        "Migrate them live, or run: nebula.ha.maintain -e maintain_host={name} -e maintain_update=true",
    ),
    "vm_restart_advised": row(
        ADVICE,
        YOU,
        "VMs would gain from a restart",
        "A reboot or a migration is not enough. When convenient, run `onevm poweroff ID` and `onevm resume ID`.",
    ),
}


# Probes


def probe_guests(_options: probes.Options) -> probes.ProbeValues:
    """Describe the node's running VMs, and their recently aborted migrations."""
    processes, aborted = list_processes(), []
    with suppress(FileNotFoundError):
        aborted = aborts.parse_aborts(Path(aborts.FILE).read_bytes(), time.time())
    running = {process.vm for process in processes}
    return {
        "aborted": [{"vm": one.vm, "reason": one.reason} for one in aborted if one.vm in running],
        "outdated": [one.vm for one in processes if one.replaced],
        "unthreaded": [{"vm": one.vm, "deployed": one.deployed} for one in processes if one.lacks_io_thread],
    }


def probe_defaults(_options: probes.Options) -> probes.ProbeValues | None:
    """Read since when the KVM driver gives a VM an I/O thread, if it does."""
    try:
        entries = oned_conf.parse(DRIVER_CONF.read_text(encoding="utf-8", errors="replace"))
    except (FileNotFoundError, oned_conf.ConfError):
        return None
    count = next((entry.get("IOTHREADS") or "" for entry in entries if entry.name == "FEATURES"), "")
    return {"io_thread_since": int(DRIVER_CONF.stat().st_mtime)} if count.isdecimal() and int(count) else None


# Checks


def migrations(view: View) -> Iterator[Problem]:
    """Report each VM that is still on the node from which it failed to migrate."""
    for host in view.of("nodes"):
        for one in host.value("guests", "aborted", ()):
            message = f"The live migration of VM {one['vm']} from {host.name} was aborted, because it {one['reason']}."
            yield view.problem("migration_aborted", host, "nodes", message)


def restarts(view: View) -> Iterator[Problem]:
    """Report the VMs that lack an update or a default. One that has started since then declines the I/O thread."""
    since = min((host.value("kvm_defaults", "io_thread_since", 0) for host in view.of("frontends")), default=0)
    for host in view.of("nodes"):
        if vms := host.value("guests", "outdated", ()):
            message = f"An update of QEMU or its libraries on {host.name} has not reached {_name_vms(vms)}."
            yield view.problem("vm_qemu_outdated", host, "nodes", message)
        if vms := [one["vm"] for one in host.value("guests", "unthreaded", ()) if one["deployed"] < since]:
            message = (
                f"A restart would give {_name_vms(vms)} on {host.name} an I/O thread, so that disk load no longer "
                "stalls the guest, unless its template sets IOTHREADS to 0."
            )
            yield view.problem("vm_restart_advised", host, "nodes", message)


def _name_vms(vms: Sequence[int]) -> str:
    more = f" and {len(vms) - LISTED_VMS} more" if len(vms) > LISTED_VMS else ""
    return f"{'VMs' if len(vms) > 1 else 'VM'} {', '.join(map(str, vms[:LISTED_VMS]))}{more}"


CHECKS = Checks(
    KINDS,
    problems=(migrations, restarts),
    probes=(
        probes.Probe("guests", probe_guests, of="node"),
        probes.Probe("kvm_defaults", probe_defaults, of="frontend"),
    ),
)
