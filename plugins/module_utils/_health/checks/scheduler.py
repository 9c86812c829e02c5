# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notice a scheduler that has stopped placing VMs.

In each round it either places a pending VM, or gives it a message with the time (6.10.5 and 7.4.0). oned does not store
since when a VM is pending, but writes each change of state to the VM's log.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator
from contextlib import suppress
from xml.etree.ElementTree import Element, ParseError, fromstring

from ..._api.client import ALL_OWNERS, CallError, Client, CredentialsError, endpoint_url, read_session
from ..._opennebula.paths import LEADER_MARKER
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import WARNING, YOU, row
from ..vm_protection import abridge

PENDING, ACTIVE = 1, 3
LOGS = "/var/log/one"
# Ten rounds, and twice the time for which a slow deployment can hold up the others (ACTION_TIMEOUT).
LIMIT_S = 600
# The reasons that apply to every VM. Others, such as a lack of capacity, can be the owner's mistake.
GENERAL = re.compile(r"[\w :]{24}: Cannot dispatch VM: (No hosts enabled|No system datastores found)")

KINDS = {
    "scheduler_stalled": row(
        WARNING,
        YOU,
        "no VMs are placed",
        "On {name}, read /var/log/one/oned.log and the scheduler's log beside it. If the other front-ends are healthy, "
        "run there: systemctl restart opennebula",
        "Check `onehost list` and `onedatastore list`. If nodes stay in INIT, run on {name}: "
        "systemctl restart opennebula",
    ),
}


def probe_scheduler(options: probes.Options) -> probes.ProbeValues | None:
    """On the leader, list the VMs that wait in vain. Other checks report an oned that does not respond."""
    cutoff = time.time() - LIMIT_S
    if not 0 < _read_mtime(LEADER_MARKER) < cutoff:
        return None
    with suppress(CallError, CredentialsError, ParseError):
        session = read_session(options["auth_file"])
        client = Client(endpoint_url(options["address"], options["port"]), session, options["timeout"])
        pending = client.info(fromstring, "one.vmpool.info", ALL_OWNERS, -1, -1, PENDING)
        if stuck := [vm for vm in pending if _is_stuck(vm, cutoff)]:
            # A long queue that moves is no stall.
            active = client.info(fromstring, "one.vmpool.infoextended", ALL_OWNERS, -1, -1, ACTIVE)
            if all(int(one.text or 0) < cutoff for one in active.iterfind("VM/HISTORY_RECORDS/HISTORY/PSTIME")):
                ids = sorted(int(vm.findtext("ID", "")) for vm in stuck)
                return {"vms": ids, "reason": max(_find_general_reason(vm, cutoff) for vm in stuck)}
    return None


def _is_stuck(vm: Element, cutoff: float) -> bool:
    # The scheduler skips locked VMs.
    if vm.find("LOCK") is not None or int(vm.findtext("STIME") or 0) >= cutoff:
        return False
    logged = _read_mtime(f"{LOGS}/{int(vm.findtext('ID', ''))}.log")
    handled = max(logged, _parse_time(vm, "SCHED_MESSAGE"), _parse_time(vm, "ERROR"))
    return handled < cutoff or bool(_find_general_reason(vm, cutoff))


def _find_general_reason(vm: Element, cutoff: float) -> str:
    found = GENERAL.match(vm.findtext("USER_TEMPLATE/SCHED_MESSAGE", ""))
    return found[1].lower() if found and _parse_time(vm, "SCHED_MESSAGE") >= cutoff else ""


def _parse_time(vm: Element, name: str) -> float:
    """Return the local time with which a message begins, or 0. The VM's owner can write anything there."""
    with suppress(ValueError, OverflowError):
        return time.mktime(time.strptime(vm.findtext(f"USER_TEMPLATE/{name}", "")[:24]))
    return 0


def _read_mtime(path: str) -> float:
    with suppress(OSError):
        return os.path.getmtime(path)
    return 0


def stalls(view: View) -> Iterator[Problem]:
    """Report the leader's finding."""
    leader = view.by_name.get(view.leader or "")
    if leader and view.of("nodes") and (vms := leader.value("scheduler", "vms")):
        reason = leader.value("scheduler", "reason")
        message = (
            f"The scheduler on {leader.name} has placed no VM for {LIMIT_S // 60} minutes: "
            f"{reason or 'it gives no reason'}. Pending VMs: {abridge([str(one) for one in vms])}."
        )
        yield view.problem("scheduler_stalled", leader, "frontends", message, int(bool(reason)))


CHECKS = Checks(KINDS, problems=(stalls,), probes=(probes.Probe("scheduler", probe_scheduler, of="frontend", times=2),))
