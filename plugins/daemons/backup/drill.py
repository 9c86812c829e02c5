# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step `restore` of nebula.ha.drill, whose role installs it."""

from __future__ import annotations

import time

from ..lib.cloud.ceph import is_in_ceph, rbd
from ..lib.cloud.guest import CONTENTS, TIMEOUT_S, Guest, report_step
from ..lib.cloud.model import number
from ..lib.cloud.system import CloudError, Command, run
from ..lib.cloud.zone import Zone, wait_for
from .config import Config
from .restore.control_plane import open_datastore
from .restore.vm import VmRestore, list_backups


def restore_guest(config: Config) -> float:
    """Back the VM up, delete it, restore it and compare its disk. Return the duration of the restore."""
    zone, guest = Zone.of_leader(config), Guest(config)
    target, vm = open_datastore(config, zone), guest.find() or guest.create()
    zone.call("one.vm.backup", vm.id, target, False)
    wait_for(lambda: not zone.vm(vm.id).is_backing_up, "the test VM's backup", TIMEOUT_S)
    backups = list_backups(zone.images()).get(vm.id)
    if not backups:
        raise CloudError(f"The test VM was not backed up: see /var/log/one/{vm.id}.log on {zone.frontend}")
    guest.terminate(vm)
    began = time.monotonic()
    restore = VmRestore(config, zone, backups[-1])
    restore.execute()
    guest.await_running(restore.result)
    seconds = time.monotonic() - began
    if _read_disk(zone, restore.result) != CONTENTS:
        raise CloudError("The restored disk differs from the original")
    return seconds


def _read_disk(zone: Zone, vm: int) -> bytes:
    image = zone.image(number(zone.read("one.vm.info", vm), "TEMPLATE/DISK/IMAGE_ID"))
    datastore = zone.datastores()[image.datastore]
    if is_in_ceph(datastore):
        return run(rbd(datastore, "export", "--no-progress", image.source, "-"))
    script = 'copy=$(mktemp); trap \'rm "$copy"\' EXIT; qemu-img convert -U -f "$1" -O raw "$0" "$copy"; cat "$copy"'
    return run(Command(["sh", "-ec", script, image.source, image.format or "raw"], as_oneadmin=True, title="qemu-img"))


def main(_arguments: list[str]) -> int:
    """Run the step."""
    return report_step(lambda: restore_guest(Config.read()))
