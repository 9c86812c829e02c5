# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Insert the CDs of running VMs again after CephFS was remounted.

A descriptor of an earlier ceph-fuse fails for good. QEMU reports a CD's read errors to the guest and keeps running, but
a guest that reboots would find no context.
"""

from __future__ import annotations

import os
import time
from collections.abc import Collection

from ...module_utils._system.domain_files import CDROM, DomainFile, list_files
from ..lib.journal import WARNING, log
from ..lib.process import run

POLL_S, RETRY_S = 1.0, 30.0
VIRSH_TIMEOUT_S = 60.0


def list_cds(mount_point: str) -> list[DomainFile]:
    """Return the CDs that running VMs read from the shared storage."""
    return [file for file in list_files(mount_point) if file.kind == CDROM]


def respell(path: str) -> str:
    """Return another spelling of a path.

    libvirt changes a medium only if its path differs. Ejecting it first would leave the drive empty after a failure.
    """
    directory, name = os.path.split(path)
    return f"{directory[:-2]}/{name}" if directory.endswith("/.") else f"{directory}/./{name}"


def is_readable(path: str) -> bool:
    """Return whether a file can be read. This waits for CephFS, so that QEMU does not, which would stall its guest."""
    try:
        with open(path, "rb") as file:
            file.read(1)
    except OSError:
        return False
    return True


def reinsert(cd: DomainFile) -> bool:
    """Have QEMU open a CD again, and return whether it did."""
    command = ["virsh", "--connect=qemu:///system", "change-media", f"one-{cd.vm}", cd.target, respell(cd.path)]
    try:
        run(*command, "--update", "--live", "--force", timeout=VIRSH_TIMEOUT_S)
    except OSError as error:
        log(f"Cannot insert the CD {cd.target} of VM {cd.vm} again: {error}", WARNING)
        return False
    log(f"Inserted the CD {cd.target} of VM {cd.vm} again, because the shared storage was remounted.")
    return True


def reinsert_all(mount_point: str, cds: Collection[DomainFile]) -> None:
    """Insert each CD again once it is readable. Return when none is left that is still in the same QEMU's drive."""
    due = dict.fromkeys(cds, 0.0)
    while due:
        due = {cd: due[cd] for cd in list_cds(mount_point) if cd in due}
        for cd in [cd for cd, moment in due.items() if moment <= time.monotonic()]:
            if not is_readable(cd.path):
                continue
            # The VM may have ended or changed its CD while the read was waiting.
            if cd not in list_cds(mount_point) or reinsert(cd):
                del due[cd]
            else:
                due[cd] = time.monotonic() + RETRY_S
        time.sleep(POLL_S)
