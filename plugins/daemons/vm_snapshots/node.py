# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The actions on a VM's node: `node ACTION VM_DIRECTORY`, with their input on stdin."""

from __future__ import annotations

import shlex
import shutil
import sys
import syslog
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from xml.etree.ElementTree import Element, fromstring

from ..lib.disks import store, switch
from ..lib.disks.rbd import DiskError, Image, run
from ..lib.disks.snapshot_quota import list_disks
from ..lib.libvirt import STATUS_DIRECTORY, list_vms
from . import rules
from .domain import Domain

# The longest time for which a paused guest waits for Ceph.
PAUSE_S = 20
MIB = 2**20


def _find_snapshot(directory: Path, vm: Element) -> store.Snapshot:
    return store.Snapshot(directory / rules.name_snapshot(vm, rules.find_active(vm)))


def _find_images(vm: Element, domain: Domain) -> dict[str, Image]:
    images = {key: Image.of_disk(int(vm.findtext("ID", "")), disk) for key, disk in list_disks(vm).items()}
    if {one.name for one in images.values()} != domain.list_images():
        raise DiskError("The guest has other disks than OpenNebula lists. Power the VM off and resume it.")
    return images


def finish(directory: Path) -> None:
    """Complete an interrupted switch, but never under a guest that was started without the driver."""
    if switch.is_pending(directory) and int(directory.name) in list_vms(STATUS_DIRECTORY):
        raise DiskError("An earlier revert or restore is incomplete. Power the VM off and resume it.")
    switch.finish(directory)


def delete(directory: Path, vm: Element) -> str:
    """Remove the active snapshot, and those that oned has forgotten."""
    # An interrupted revert still needs its snapshot.
    finish(directory)
    others = (one for one in vm.findall("TEMPLATE/SNAPSHOT") if one is not rules.find_active(vm))
    store.prune(directory, keep={rules.name_snapshot(vm, one) for one in others})
    return ""


def create(directory: Path, vm: Element) -> str:
    """Take the active snapshot, and return its name."""
    domain, snapshot = Domain.read(int(directory.name)), _find_snapshot(directory, vm)
    images = _find_images(vm, domain)
    delete(directory, vm)
    snapshot.begin(images)
    try:
        # Each snapshot waits up to a second for Ceph's monitors, which commit simultaneous requests together.
        with domain.paused(), ThreadPoolExecutor(len(images)) as pool:
            taken = pool.map(lambda image: image.create_snapshot(snapshot.path.name, PAUSE_S), images.values())
            firmware = {kind: file.read_bytes() for kind, (file, _copy) in domain.list_firmware().items()}
            list(taken)
        snapshot.complete(firmware)
    except (DiskError, OSError):
        with suppress(DiskError, OSError):
            snapshot.remove()
        raise
    return snapshot.path.name


def capture(directory: Path, commands: list[str], freeze: bool) -> None:
    """Run the commands that take a backup's snapshots, all within one pause."""
    syslog.openlog("nebula-backup")
    with Domain.read(int(directory.name)).paused(freeze), ThreadPoolExecutor(len(commands)) as pool:
        list(pool.map(lambda command: run(*shlex.split(command), timeout=PAUSE_S), commands))


def _plan_rollbacks(snapshot: store.Snapshot, vm: Element, domain: Domain) -> list[switch.Rollback]:
    if not snapshot.is_complete():
        raise DiskError("The snapshot is incomplete or lost, so nothing was reverted. Delete it.")
    images, disks, name = _find_images(vm, domain), list_disks(vm), snapshot.path.name
    rollbacks = []
    for key in snapshot.read_images():
        if key not in images or name not in images[key].list_snapshots():
            raise DiskError(f"Disk {key} was detached or replaced after the snapshot, so nothing was reverted.")
        qcow2_mib = int(float(disks[key].findtext("SIZE", ""))) if disks[key].findtext("DRIVER") == "qcow2" else 0
        rollbacks.append(switch.Rollback(images[key], name, images[key].read_size(), qcow2_mib * MIB))
    return rollbacks


def revert(directory: Path, vm: Element) -> str:
    """Stop the guest and return it to the active snapshot. Return the definition from which it can boot again."""
    domain = Domain.read(int(directory.name), "--migratable", "--security-info")
    snapshot = _find_snapshot(directory, vm)
    finish(directory)
    rollbacks = _plan_rollbacks(snapshot, vm, domain)
    files, obsolete = {}, []
    for kind, (file, copy) in domain.list_firmware().items():
        if (snapshot.path / kind).exists():
            files[copy] = f"{snapshot.path.name}/{kind}.staged"
            shutil.copy(snapshot.path / kind, directory / files[copy])
            # The hook restore-uefi-variables would prefer the node's variables to a copy that it already knows.
            obsolete += [str(file)] if copy.startswith("nvram/") else []
    domain.destroy()
    switch.commit(directory, switch.Plan(files=files, obsolete=obsolete, rollbacks=rollbacks))
    return domain.text


def _list_holders(directory: Path, disk: str) -> dict[str, Image]:
    """Return the snapshots that cover a disk, each with the disk's image."""
    images = {one.path.name: one.read_images().get(disk) for one in store.list_snapshots(directory)}
    return {name: image for name, image in images.items() if image and name in image.list_snapshots()}


def release(directory: Path, disk: str) -> None:
    """Remove the snapshots from a persistent image that leaves its VM."""
    finish(directory)
    for name, image in _list_holders(directory, disk).items():
        image.remove_snapshot(name)


def permit_disk_revert(directory: Path, disk: str) -> None:
    """Refuse to revert a disk snapshot while the disk has snapshots of the VM: the driver would replace their image."""
    finish(directory)
    if _list_holders(directory, disk):
        raise DiskError(f"Disk {disk} cannot be reverted alone while the VM has snapshots. Delete those first.")


def main(arguments: list[str]) -> int:
    """Carry out an action. Those for a single disk take the disk's path instead of the VM's directory."""
    action, path = arguments[0], Path(arguments[1])
    try:
        if action == "finish":
            finish(path)
        elif action in ("pause", "freeze"):
            capture(path, arguments[2:], freeze=action == "freeze")
        elif action == "boot":
            Domain(sys.stdin.read()).boot(path)
        elif on_disk := {"mvds": release, "snap_revert": permit_disk_revert}.get(action):
            on_disk(path.parent, path.suffix[1:])
        else:
            on_vm = {"create": create, "revert": revert, "delete": delete}[action]
            sys.stdout.write(on_vm(path, fromstring(sys.stdin.read())))
    except (DiskError, OSError) as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return 0
