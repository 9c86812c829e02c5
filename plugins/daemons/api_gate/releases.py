# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which calls would free or change the disks and addresses of a VM whose QEMU keeps running. No I/O.

oned acts on its record of a VM: it stops a QEMU only in a state that has one, and only on the recorded node (7.4.1,
DispatchManagerActions.cc and LifeCycleManager::clean_up_vm).
"""

from __future__ import annotations

from collections.abc import Collection
from xml.etree.ElementTree import Element

from ...module_utils._placement import lcm_states
from ...module_utils._placement.lcm_states import Kind
from ..lib.user_input.calls import Call, Refusal

ACTIVE, SUSPENDED = "3", "5"
LAST_NODE = "HISTORY_RECORDS/HISTORY[last()]/HOSTNAME"
FAILURE, SUCCESS, RETRY, DELETE, RECREATE, DELETE_DB = range(6)
_DEVICES = ("detach", "detachnic", "detachpci")
_DISKS = ("diskresize", "disksnapshotcreate", "disksnapshotdelete", "disksnapshotrevert", "snapshotrevert", "restore")
# The recoveries that complete a termination or remove a device. The others only change the record, and can correct it.
_RELEASING = {
    FAILURE: ("CLEANUP_DELETE", "HOTPLUG", "HOTPLUG_NIC", "HOTPLUG_NIC_POWEROFF"),
    SUCCESS: ("CLEANUP_DELETE", "SHUTDOWN", "EPILOG", "EPILOG_FAILURE", "HOTPLUG_EPILOG_POWEROFF"),
    RETRY: ("SHUTDOWN", "EPILOG", "EPILOG_FAILURE"),
}
# These leave the QEMU alive even where oned expects one.
_WITHOUT_STOP = ((SUCCESS, "SHUTDOWN"), (DELETE, "DISK_SNAPSHOT_DELETE"), (RECREATE, "DISK_SNAPSHOT_DELETE"))


def find_subject(call: Call) -> tuple[str, int] | None:
    """Return the VM, router or network whose VMs the call may take something from."""
    kind, _dot, verb = call.method.removeprefix("one.").partition(".")
    if (kind, verb) == ("vm", "action"):
        number = call.number(2) if call.string(1) in ("terminate", "terminate-hard") else None
    else:
        verbs = {"vm": ("recover", *_DEVICES, *_DISKS), "vrouter": ("delete", "detachnic")}.get(kind, ())
        number = call.number(1) if verb in verbs or ((kind, verb) == ("vn", "rm_ar") and call.is_true(3)) else None
    return None if number is None else (kind, number)


def list_vms(call: Call, subject: Element) -> list[int]:
    """Return the VMs of a router, or those with a lease in the address range that the call removes."""
    path = f"AR_POOL/AR[AR_ID='{call.number(2)}']/LEASES/LEASE/VM" if call.method == "one.vn.rm_ar" else "VMS/ID"
    return [int(number.text or "") for number in subject.iterfind(path)]


def judge(call: Call, vm: Element, nodes: Collection[str]) -> Refusal | None:
    """Return the refusal of a call that has a subject, for one of its VMs and the nodes that run it."""
    is_active = vm.findtext("STATE") == ACTIVE
    state = lcm_states.look_up(int(vm.findtext("LCM_STATE") or 0) if is_active else 0)
    recovery = call.number(2) if call.method == "one.vm.recover" else None
    if recovery in _RELEASING and state.name not in _RELEASING[recovery]:
        return None
    name, expected = f"VM {vm.findtext('ID')}", _list_expected_nodes(vm, state)
    if vm.findtext("STATE") == SUSPENDED and list(nodes) == [vm.findtext(LAST_NODE)]:
        # oned lists a guest that has suspended itself so, and that record needs no correction.
        return Refusal(f"{name} is suspended, but still has a QEMU on {vm.findtext(LAST_NODE)}. Resume it first.")
    if strays := [node for node in nodes if node not in expected]:
        recorded = f"it is recorded on {expected[-1]}" if expected else "it is not recorded as running"
        return Refusal(
            f"{name} runs on {' and '.join(strays)}, although {recorded}, and still uses its disks and addresses. "
            "Wait for the HA manager to correct the record, or follow `nebula-ha status`."
        )
    if nodes and (recovery == DELETE_DB or (recovery, state.name) in _WITHOUT_STOP or call.method == "one.vn.rm_ar"):
        return Refusal(
            f"{name} runs on {' and '.join(nodes)}, and this request would free its disks or addresses without "
            "stopping it. Stop the VM first."
        )
    return None


def _list_expected_nodes(vm: Element, state: lcm_states.LcmState) -> list[str]:
    """Return the nodes on which oned would stop the VM's QEMU. It needs the DEPLOY_ID for that."""
    nodes = [record.findtext("HOSTNAME", "") for record in vm.iterfind("HISTORY_RECORDS/HISTORY")]
    if state.name == "LCM_INIT" or state.has_failed or not vm.findtext("DEPLOY_ID"):
        return []
    if state.kind is Kind.MIGRATING:
        return nodes[-2:]
    has_qemu = state.kind in (Kind.UP, Kind.HOT) or state.name.startswith(("BOOT", "SAVE", "SHUTDOWN"))
    return nodes[-1:] if has_qemu else []
