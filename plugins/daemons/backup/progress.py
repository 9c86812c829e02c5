# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the progress of a VM's running backup from the files that the patched drivers write on its node."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..lib.cloud.config import DATASTORES
from ..lib.cloud.model import Vm
from ..lib.cloud.system import CloudError, remote, run

# The disks are first staged in the system datastore, and then sent to the repository.
EXPORT, UPLOAD = "export", "upload"
NODE_TIMEOUT_S = 60
# OpenNebula's own exports write no progress file, so the staged files' sizes stand for it.
PROBE = """
cd {directory} 2>/dev/null || exit 0
echo begun
pgrep -f '[r]estic .* backup {directory}/' >/dev/null && echo uploading
stat --format='size %n %s' disk.* 2>/dev/null
grep -H '' progress.* 2>/dev/null
true
"""


@dataclass(frozen=True)
class Sample:
    """The bytes done in a phase. During an export, `total` covers only the disks that have been begun.

    An upload counts the bytes that restic has read, including those that the repository already has.
    """

    phase: str
    done: int
    total: int


def read(vm: Vm) -> Sample | None:
    """Return the progress of a VM's backup, or None if it is unknown, as between the phases."""
    script = PROBE.format(directory=f"{DATASTORES}/{vm.datastore}/{vm.id}/backup")
    try:
        return parse(run(remote(vm.node, "sh -s"), given=script.encode(), timeout=NODE_TIMEOUT_S).decode("latin-1"))
    except CloudError:
        return None


def parse(output: str) -> Sample | None:
    """Parse the output of PROBE."""
    sizes = {name: int(size) for name, size in re.findall(r"^size (\S+) ([0-9]+)$", output, re.MULTILINE)}
    if upload := re.search(r'^progress\.upload:(\{"message_type":"status".*\})$', output, re.MULTILINE):
        # restic omits a counter that is zero.
        done = re.search(r'"bytes_done":([0-9]+)', upload[1])
        return Sample(UPLOAD, int(done[1]) if done else 0, sum(sizes.values()))
    # A backup can stall before its first file, as when a guest does not freeze.
    if "begun" not in output.splitlines() or "uploading" in output.splitlines():
        return None
    disks = {name: (size, size) for name, size in sizes.items()}
    for name, copied, total in re.findall(r"^progress\.(disk\S+):([0-9]+) ([0-9]+)$", output, re.MULTILINE):
        disks[name] = int(copied), int(total)
    return Sample(EXPORT, sum(one[0] for one in disks.values()), sum(one[1] for one in disks.values()))
