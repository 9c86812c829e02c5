# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check for the transfer driver that a new disk snapshot leaves room for the snapshots of whole VMs."""

from __future__ import annotations

import sys

from ...module_utils._api.client import CallError, CredentialsError
from ..lib.disks import snapshot_quota
from ..lib.disks.rbd import DiskError
from . import driver


def main(arguments: list[str]) -> int:
    """Check the quota of a disk, given the IDs of its VM and itself. oned has already charged the disk snapshot."""
    number, disk = arguments
    try:
        vm = driver.ask("one.vm.info", int(number))
        disks = vm.iterfind(f"TEMPLATE/DISK[DISK_ID='{int(disk)}']")
        driver.check_quotas(vm, [snapshot_quota.find_quota(one) for one in disks])
    except (DiskError, CallError, CredentialsError, OSError) as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return 0
