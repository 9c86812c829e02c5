# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The LCM states of an ACTIVE VM, and how the VM leaves each if its operation is interrupted. No I/O.

In most states oned waits for a driver's result. A new leader neither repeats the action nor receives that result, and
monitoring ends only the boots and shutdowns, minutes later. The VM then rejects all commands but `onevm recover`.
oned also starts a driver before it has stored the new state, so a node may be one step ahead of the zone.

The table follows LifeCycleManager::recover and ::retry and the triggers in LifeCycleStates.cc. OpenNebula 6.10.5 and
7.4.0 have the same states and the same recoveries.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum


class Kind(Enum):
    """What a state means for the VM."""

    UP = "up"
    # An operation on a running VM, and one on a VM that is off or suspended.
    HOT = "hot"
    COLD = "cold"
    # The VM is listed on its target, and may still run on its source.
    MIGRATING = "migrating"
    STARTING = "starting"
    STOPPING = "stopping"
    # The failure states, in which no driver works.
    START_FAILED = "start failed"
    COLD_FAILED = "cold failed"


class Recovery(Enum):
    """How to end an interrupted operation."""

    # There is no operation, the VM waits for its node, or another rule of the HA manager ends it.
    NONE = "none"
    # The options of `onevm recover`.
    FAILURE = "failure"
    SUCCESS = "success"
    RETRY = "retry"
    # --recreate, which deletes the VM's disks and returns it to the scheduler. Only for a VM that has never run.
    RECREATE = "recreate"
    SUCCESS_IF_NEW = "success if new"
    # --success for a VM that QEMU runs. That leaves a new VM without a DEPLOY_ID, so that a stop would miss its QEMU.
    # It gets --retry instead, which the patch `repeated_deploy` lets succeed.
    ADOPT = "adopt"
    # Stop a VM that still runs. --retry destroys it unless it is being terminated, so a graceful stop is sent anew.
    STOP_AGAIN = "stop again"
    # Destroy the QEMU of a terminated VM. The driver takes an error of libvirt for the end of the domain.
    DESTROY = "destroy"
    # Whether the device was being attached or detached, --success keeps it in the VM and --failure removes it and
    # releases its image or address. The VM keeps the device if its QEMU has it.
    BY_DEVICE = "by device"
    # --success if libvirt has completed the checkpoint or the shutdown, and otherwise --failure.
    SUCCESS_IF_SAVED = "success if saved"
    # A VM that has run since its checkpoint must boot instead, because its disks no longer match that memory.
    RETRY_UNLESS_CRASHED = "retry unless crashed"
    # The same for a VM that its user has stopped. QEMU also ends if it cannot load the memory, which a boot discards.
    RETRY_OR_MANUAL = "retry or manual"
    # Any recovery could lose data, so an operator has to decide.
    MANUAL = "manual"


@dataclass(frozen=True)
class LcmState:
    """A state, its recovery in each situation, and the remedy for an operator, in which {id} is the VM's ID."""

    name: str
    kind: Kind
    # The node is fenced.
    fenced: Recovery
    # The driver's action has failed or is lost, as after a leader change, and QEMU runs.
    running: Recovery
    # The same if QEMU does not run, as after a power cut or a crash.
    gone: Recovery
    remedy: str = ""
    # Whether the driver moves the VM's files. A repeated move first deletes the target, possibly the only copy.
    moves_files: bool = False

    @property
    def has_failed(self) -> bool:
        """Whether the VM stays in the state until somebody recovers it."""
        return self.kind in (Kind.START_FAILED, Kind.COLD_FAILED)

    @property
    def has_driver(self) -> bool:
        """Whether oned waits for a driver, so that a leader change interrupts the operation."""
        return self.kind is not Kind.UP and not self.has_failed


_NONE, _FAILURE, _SUCCESS, _RETRY = Recovery.NONE, Recovery.FAILURE, Recovery.SUCCESS, Recovery.RETRY
_MANUAL, _SAVED, _ADOPT = Recovery.MANUAL, Recovery.SUCCESS_IF_SAVED, Recovery.ADOPT
_UNLESS_CRASHED, _IF_NEW, _RECREATE = Recovery.RETRY_UNLESS_CRASHED, Recovery.SUCCESS_IF_NEW, Recovery.RECREATE

_GIVE_UP = "Wait for the operation to end, or give it up: onevm recover --failure {id}"
_STOP_ANEW = "If the VM does not stop, run `onevm recover --failure {id}`, and repeat the command."
_COMPLETE = "If the operation makes no progress, complete it: onevm recover --success {id}"
_REPEAT = "If the operation makes no progress, repeat it: onevm recover --retry {id}"
_FIX = "Fix the cause (onevm show {id}), and run: onevm recover --retry {id}"
_FIX_OR_BOOT = (
    "Fix the cause (onevm show {id}), and run `onevm recover --retry {id}`. If the saved memory is lost, boot the "
    "VM: `onevm recover --success {id}`, `onevm poweroff --hard {id}`, `onevm resume {id}`."
)
_CHECK_FILES = (
    "If no copy is in progress and the VM's files and persistent images are complete at their destination, run "
    "`onevm recover --success {id}`. If they are still complete at their origin, run: onevm recover --retry {id}"
)
_CHECK_DISK = (
    "Wait for the operation to end. If it was interrupted, the VM's disk may be incomplete: run `onevm recover "
    "--failure {id}`, and repeat the operation before the VM starts."
)
_CHECK_DEVICE = (
    "Wait for the operation to end. Otherwise `onevm recover --success {id}` keeps the device in the VM, and "
    "`--failure` removes it."
)
_CHECK_SIZE = (
    "Wait for the operation to end, or run `onevm recover --success {id}`. If the disk has not grown then, resize it "
    "again to a slightly larger size."
)
_CANCEL = (
    "Wait for the backup to end, or run `onevm backup-cancel {id}`. If the VM stays in that state, run: "
    "onevm recover --failure {id}"
)

_UP = LcmState("", Kind.UP, _NONE, _NONE, _NONE)
_HOT = LcmState("", Kind.HOT, _FAILURE, _FAILURE, _FAILURE, _GIVE_UP)
_HOTPLUG = replace(_HOT, running=Recovery.BY_DEVICE, remedy=_CHECK_DEVICE)
_COLD = replace(_HOT, kind=Kind.COLD)
# The driver of an undeployed or stopped VM does not work on the VM's last node.
_UNDEPLOYED = replace(_COLD, fenced=_NONE)
# A disk may have grown already. If oned recorded the old size, a later resize to a size between the two would truncate
# it, because the driver's `virsh blockresize` also shrinks.
_GROW = LcmState("", Kind.COLD, _SUCCESS, _SUCCESS, _SUCCESS, _CHECK_SIZE)
_REWRITE = LcmState("", Kind.COLD, _MANUAL, _MANUAL, _MANUAL, _CHECK_DISK)
_COLD_MOVE = LcmState("", Kind.COLD, _SUCCESS, _MANUAL, _RETRY, _REPEAT, moves_files=True)
# On a fenced node, --success makes a VM RUNNING, from where it fails over like the node's other VMs.
_BOOT = LcmState("", Kind.STARTING, _SUCCESS, _ADOPT, _RETRY, _REPEAT)
_RESTORE = replace(_BOOT, gone=_UNLESS_CRASHED)
# QEMU starts only after a complete prolog, whose repetition would rewrite its disks.
_PROLOG = replace(_COLD_MOVE, kind=Kind.STARTING, running=_SUCCESS)
# A stop that fails leaves the VM RUNNING. If QEMU is gone, the HA manager then powers the VM off for its user.
_SAVE = LcmState("", Kind.STOPPING, _FAILURE, _FAILURE, _SAVED, _GIVE_UP)
_SHUTDOWN = LcmState("", Kind.STOPPING, _SUCCESS, Recovery.STOP_AGAIN, _SUCCESS, _STOP_ANEW)
_EPILOG = LcmState("", Kind.STOPPING, _NONE, _MANUAL, _RETRY, _REPEAT, moves_files=True)
# oned itself ignores the errors of a cleanup.
_CLEANUP = LcmState("", Kind.STOPPING, _NONE, _MANUAL, _SUCCESS, _COMPLETE)
_BOOT_FAILED = LcmState("", Kind.START_FAILED, _SUCCESS, _ADOPT, _RETRY, _FIX)
_PROLOG_FAILED = replace(_BOOT_FAILED, running=_SUCCESS)
_RESTORE_FAILED = replace(_BOOT_FAILED, gone=_UNLESS_CRASHED, remedy=_FIX_OR_BOOT)
_MOVE_FAILED = LcmState("", Kind.COLD_FAILED, _SUCCESS, _MANUAL, _RETRY, _FIX, moves_files=True)
_EPILOG_FAILED = replace(_MOVE_FAILED, fenced=_NONE)

STATES = {
    number: replace(row, name=name)
    for number, name, row in (
        # An ACTIVE VM has this state between the two writes of its deployment. Only --recreate has an effect.
        (0, "LCM_INIT", replace(_UP, gone=_RECREATE)),
        (1, "PROLOG", replace(_BOOT, fenced=_FAILURE, running=_SUCCESS)),
        (2, "BOOT", _BOOT),
        (3, "RUNNING", _UP),
        # The HA manager ends a live migration by where the VM runs.
        (4, "MIGRATE", LcmState("", Kind.MIGRATING, _NONE, _NONE, _NONE, _GIVE_UP)),
        (5, "SAVE_STOP", _SAVE),
        (6, "SAVE_SUSPEND", _SAVE),
        (7, "SAVE_MIGRATE", replace(_SAVE, kind=Kind.MIGRATING, fenced=_SAVED)),
        (8, "PROLOG_MIGRATE", _PROLOG),
        (9, "PROLOG_RESUME", replace(_PROLOG, fenced=_FAILURE)),
        (10, "EPILOG_STOP", _EPILOG),
        # A repeated copy of a persistent image drops the snapshots that the driver has already deleted on the node.
        (11, "EPILOG", replace(_EPILOG, running=Recovery.DESTROY)),
        (12, "SHUTDOWN", _SHUTDOWN),
        (15, "CLEANUP_RESUBMIT", replace(_CLEANUP, fenced=_IF_NEW, gone=_IF_NEW)),
        (16, "UNKNOWN", _UP),
        (17, "HOTPLUG", _HOTPLUG),
        (18, "SHUTDOWN_POWEROFF", _SHUTDOWN),
        (19, "BOOT_UNKNOWN", _BOOT),
        (20, "BOOT_POWEROFF", _BOOT),
        (21, "BOOT_SUSPENDED", _RESTORE),
        (22, "BOOT_STOPPED", _RESTORE),
        (23, "CLEANUP_DELETE", _CLEANUP),
        (24, "HOTPLUG_SNAPSHOT", _HOT),
        (25, "HOTPLUG_NIC", _HOTPLUG),
        (26, "HOTPLUG_SAVEAS", _HOT),
        (27, "HOTPLUG_SAVEAS_POWEROFF", _COLD),
        (28, "HOTPLUG_SAVEAS_SUSPENDED", _COLD),
        (29, "SHUTDOWN_UNDEPLOY", _SHUTDOWN),
        (30, "EPILOG_UNDEPLOY", _EPILOG),
        (31, "PROLOG_UNDEPLOY", replace(_PROLOG, fenced=_FAILURE)),
        # Here --retry would restore a checkpoint that does not exist. From the failure state, it boots the VM.
        (32, "BOOT_UNDEPLOY", LcmState("", Kind.STARTING, _FAILURE, _ADOPT, _FAILURE, _GIVE_UP)),
        (33, "HOTPLUG_PROLOG_POWEROFF", _COLD),
        # Here --failure would keep a disk that the driver may have deleted.
        (34, "HOTPLUG_EPILOG_POWEROFF", LcmState("", Kind.COLD, _SUCCESS, _MANUAL, _SUCCESS, _COMPLETE)),
        (35, "BOOT_MIGRATE", _RESTORE),
        (36, "BOOT_FAILURE", _BOOT_FAILED),
        (37, "BOOT_MIGRATE_FAILURE", _RESTORE_FAILED),
        (38, "PROLOG_MIGRATE_FAILURE", replace(_PROLOG_FAILED, moves_files=True)),
        (39, "PROLOG_FAILURE", replace(_PROLOG_FAILED, fenced=_RECREATE)),
        (40, "EPILOG_FAILURE", replace(_EPILOG_FAILED, running=Recovery.DESTROY)),
        (41, "EPILOG_STOP_FAILURE", _EPILOG_FAILED),
        (42, "EPILOG_UNDEPLOY_FAILURE", _EPILOG_FAILED),
        (43, "PROLOG_MIGRATE_POWEROFF", _COLD_MOVE),
        (44, "PROLOG_MIGRATE_POWEROFF_FAILURE", _MOVE_FAILED),
        (45, "PROLOG_MIGRATE_SUSPEND", _COLD_MOVE),
        (46, "PROLOG_MIGRATE_SUSPEND_FAILURE", _MOVE_FAILED),
        (47, "BOOT_UNDEPLOY_FAILURE", _BOOT_FAILED),
        (48, "BOOT_STOPPED_FAILURE", replace(_RESTORE_FAILED, fenced=_NONE, gone=Recovery.RETRY_OR_MANUAL)),
        (49, "PROLOG_RESUME_FAILURE", replace(_PROLOG_FAILED, fenced=_NONE, moves_files=True)),
        (50, "PROLOG_UNDEPLOY_FAILURE", replace(_PROLOG_FAILED, fenced=_NONE, moves_files=True)),
        (51, "DISK_SNAPSHOT_POWEROFF", _COLD),
        (52, "DISK_SNAPSHOT_REVERT_POWEROFF", _REWRITE),
        (53, "DISK_SNAPSHOT_DELETE_POWEROFF", _COLD),
        (54, "DISK_SNAPSHOT_SUSPENDED", _COLD),
        (56, "DISK_SNAPSHOT_DELETE_SUSPENDED", _COLD),
        (57, "DISK_SNAPSHOT", _HOT),
        (59, "DISK_SNAPSHOT_DELETE", _HOT),
        # In this state the drivers move no files.
        (60, "PROLOG_MIGRATE_UNKNOWN", replace(_BOOT, running=_SUCCESS)),
        (61, "PROLOG_MIGRATE_UNKNOWN_FAILURE", _PROLOG_FAILED),
        (62, "DISK_RESIZE", replace(_GROW, kind=Kind.HOT)),
        (63, "DISK_RESIZE_POWEROFF", _GROW),
        (64, "DISK_RESIZE_UNDEPLOYED", replace(_GROW, fenced=_NONE)),
        (65, "HOTPLUG_NIC_POWEROFF", _COLD),
        (66, "HOTPLUG_RESIZE", _HOT),
        (67, "HOTPLUG_SAVEAS_UNDEPLOYED", _UNDEPLOYED),
        (68, "HOTPLUG_SAVEAS_STOPPED", _UNDEPLOYED),
        (69, "BACKUP", replace(_HOT, remedy=_CANCEL)),
        (70, "BACKUP_POWEROFF", replace(_COLD, remedy=_CANCEL)),
        (71, "RESTORE", _REWRITE),
    )
}


def look_up(number: int) -> LcmState:
    """Return a state. A VM in a state of a later release is counted and reported, but left alone."""
    return STATES.get(number) or LcmState(f"LCM state {number}", Kind.HOT, _MANUAL, _MANUAL, _MANUAL, _GIVE_UP)


def describe_remedy(state: LcmState, vm: object, copies_files: bool, recovery: Recovery = Recovery.NONE) -> str:
    """Return what an operator can do for a VM that stays in a state. `recovery` suits what its node shows."""
    if recovery is Recovery.DESTROY:
        text = "On the node that runs the VM, run `virsh destroy one-{id}`. Then run: onevm recover --retry {id}"
    elif recovery is Recovery.SUCCESS and state.kind not in (Kind.HOT, Kind.COLD):
        text = _COMPLETE
    elif recovery is Recovery.RECREATE:
        text = "If the VM stays in that state, schedule it again: onevm recover --recreate {id}"
    else:
        text = _CHECK_FILES if state.moves_files and copies_files else state.remedy
    return text.format(id=vm)
