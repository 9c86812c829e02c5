# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""End the VM backups and restores that died with an earlier leader. OpenNebula would leave the VMs in those states."""

from __future__ import annotations

import contextlib
import re
import sys
from pathlib import Path

from ...module_utils._api.client import MERGE
from ...module_utils._api.model import template_text
from ..lib.cloud.config import DATASTORES
from ..lib.cloud.model import Vm
from ..lib.cloud.system import CloudError, Command, remote, run
from ..lib.cloud.zone import Zone
from ..lib.journal import WARNING, log
from . import driver

# The operation codes of one.vm.recover.
FAILURE, SUCCESS = 0, 1
# A backup is abandoned if it had no driver in this many polls, which covers the gaps between its steps.
POLLS = 2
NODE_TIMEOUT_S = 60
NOT_RESTORED = "The restore was interrupted, and the disks are unchanged. Repeat it."
# Without its staging directory, an export or upload on the node stops. libvirt's backup job must then go, too.
CLEAN_UP = """
rm -rf {directory}/backup
pgrep -f '{pattern}' >/dev/null && echo busy && exit
virsh="virsh --connect qemu:///system"
LC_ALL=C $virsh domjobinfo one-{id} 2>/dev/null | grep -q 'Operation: *Backup' && $virsh domjobabort one-{id}
true
"""


def has_driver(vm: Vm) -> bool:
    """Return whether one of OpenNebula's backup or restore drivers runs on this front-end for a VM."""
    pattern = re.compile(rf"/remotes/\S*(backup\S*|/restore) \S+:\S*/{vm.id}/? ")
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if pattern.search(path.read_bytes().replace(b"\0", b" ").decode(errors="replace")):
                return True
    return False


class Recovery:
    """Watch the backups that were in progress when a term began, until each has ended."""

    def __init__(self, zone: Zone) -> None:
        self._zone = zone
        # The polls without a driver, by VM and the start of its backup.
        self._idle: dict[tuple[int, int], int] | None = None

    def poll(self) -> None:
        """Report each abandoned backup as failed, which returns its VM to its earlier state."""
        if self._idle is None:
            self._idle = {(vm.id, vm.since): 0 for vm in self._zone.vms() if vm.is_backing_up or vm.is_restoring}
        for key in list(self._idle):
            vm = self._zone.vm(key[0])
            self._idle[key] = 0 if has_driver(vm) else self._idle[key] + 1
            if vm.is_restoring and vm.since == key[1]:
                if self._idle[key] >= POLLS and self._end_restore(vm):
                    del self._idle[key]
            elif not _is_in_backup(vm, key[1]):
                del self._idle[key]
            # The cleanup waits for a dead node, and the HA manager may have restarted the VM meanwhile.
            elif self._idle[key] >= POLLS and _clean_up(vm) and _is_in_backup(self._zone.vm(vm.id), key[1]):
                log(f"The backup of VM {vm} was interrupted by a change of leader: ending it", WARNING)
                self._zone.call("one.vm.recover", vm.id, FAILURE)

    def _end_restore(self, vm: Vm) -> bool:
        """Tell oned which disks the VM has. A restore by OpenNebula's own driver is left to the operator."""
        try:
            disks = run(Command([sys.executable, "-IB", driver.LAUNCHER, "settle", str(vm.id)])).decode().strip()
        except CloudError as error:
            log(f"Cannot end the interrupted restore of VM {vm}: {error}", WARNING)
            return False
        if disks != driver.FOREIGN and self._zone.vm(vm.id) == vm:
            log(f"The restore of VM {vm} was interrupted by a change of leader: it has its {disks} disks", WARNING)
            self._zone.call("one.vm.recover", vm.id, SUCCESS if disks == driver.NEW else FAILURE)
            if disks == driver.OLD:
                # oned shows no error after a recovery, so the owner would take the VM for restored.
                self._zone.call("one.vm.update", vm.id, template_text({"ERROR": NOT_RESTORED}), MERGE)
        return True


def _is_in_backup(vm: Vm, began: int) -> bool:
    return vm.is_backing_up and vm.since == began


def _clean_up(vm: Vm) -> bool:
    """Remove a backup's remains from its node. Return False while the node is still working on it."""
    # The brackets keep the pattern from matching this script.
    script = CLEAN_UP.format(pattern=f"/{vm.id}/+[b]ackup/", id=vm.id, directory=f"{DATASTORES}/{vm.datastore}/{vm.id}")
    try:
        return b"busy" not in run(remote(vm.node, "sh -s"), given=script.encode(), timeout=NODE_TIMEOUT_S)
    except CloudError as error:
        # The VM's next backup replaces the staged files.
        log(f"Cannot clean up after the backup of VM {vm}: {error}", WARNING)
        return True
