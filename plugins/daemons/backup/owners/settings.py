# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a VM's backup configuration back to its owner, after a job has overwritten it with its own.

The zone holds the values meanwhile, so that they survive a change of leader.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Collection, Iterable, Mapping

from ....module_utils._api.client import MERGE, CallError
from ....module_utils._api.model import serialize_template
from ...lib.cloud.model import DONE, FULL, INCREMENT, Vm
from ...lib.cloud.zone import Zone
from ...lib.journal import WARNING, log

ATTRIBUTE = "NEBULA_HA_BACKUP_SETTINGS"
CONFIG = "BACKUPS/BACKUP_CONFIG"
# The owner's value and the job's, by VM and key.
Replaced = dict[tuple[int, str], tuple[str, str]]

_LOCK = threading.Lock()


def remember(zone: Zone, vm: int, imposed: Mapping[str, str]) -> None:
    """Record the settings that a job is about to replace."""
    own = {"MODE": FULL, **{one.tag: one.text or "" for one in zone.record(vm).findall(f"{CONFIG}/*")}}
    # These are implied: backup_job.py selects all disks, and oned gives a job its default kind of increments.
    imposed = {"DISK_IDS": "", **({"INCREMENT_MODE": "CBT"} if imposed["MODE"] == INCREMENT else {}), **imposed}
    with _LOCK:
        replaced = _read(zone)
        for key, value in imposed.items():
            if own.get(key, value) != value:
                earlier = replaced.get((vm, key))
                replaced[vm, key] = earlier[0] if earlier and earlier[1] == own[key] else own[key], value
        _write(zone, replaced)


def remember_chains(zone: Zone, vms: Iterable[int]) -> None:
    """Record that these VMs have their mode from a job, which an earlier release did not. It prevents snapshots."""
    with _LOCK:
        _write(zone, {**{(vm, "MODE"): (FULL, INCREMENT) for vm in vms}, **_read(zone)})


def give_back(zone: Zone, vms: Collection[int] | None = None) -> None:
    """Restore the settings of some or all VMs. Those that have to wait stay recorded for the next call."""
    with _LOCK:
        replaced = _read(zone)
        for (vm, key), values in list(replaced.items()):
            if (vms is None or vm in vms) and _restore(zone, vm, key, *values):
                del replaced[vm, key]
        _write(zone, replaced)


def _restore(zone: Zone, vm_id: int, key: str, own: str, imposed: str) -> bool:
    """Return whether a setting needs no further attention, as when the owner has changed it since."""
    record = zone.record(vm_id)
    vm = Vm.parse(record)
    # A VM stays in its job for a chain of increments, which a change of the other keys would end.
    if vm.state != DONE and vm.job >= 0 and key != "KEEP_LAST":
        return False
    if vm.state != DONE and record.findtext(f"{CONFIG}/{key}", "") == imposed:
        # Even when it appends, oned 7.4.0 rejects a volatile disk in DISK_IDS unless the request enables such disks.
        values = {"BACKUP_VOLATILE": record.findtext(f"{CONFIG}/BACKUP_VOLATILE", "NO"), key: own}
        try:
            zone.call("one.vm.updateconf", vm_id, serialize_template([("BACKUP_CONFIG", values)]), MERGE)
        except CallError as error:
            if not error.refused:
                raise
            log(f"VM {vm} gets its {key} back with a later run: {error}", WARNING)
            return False
    return True


def _read(zone: Zone) -> Replaced:
    found = re.findall(r"(\d+):(\w+):([\w,]*):(\w*)", zone.attributes().get(ATTRIBUTE, ""))
    return {(int(vm), key): (own, imposed) for vm, key, own, imposed in found}


def _write(zone: Zone, replaced: Replaced) -> None:
    if replaced != _read(zone):
        words = (f"{vm}:{key}:{own}:{imposed}" for (vm, key), (own, imposed) in replaced.items())
        zone.set_attributes({ATTRIBUTE: " ".join(words)})
