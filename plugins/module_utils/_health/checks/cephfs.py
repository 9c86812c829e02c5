# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that running VMs do not depend on the cloud's CephFS, whose open files fail for good when ceph-fuse ends."""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from ..._system.domain_files import CDROM, NVRAM, list_files
from ..._system.mounts import read_mounts
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, RUN, WARNING, YOU, row

# From the role datastore.
UNIT = Path("/etc/systemd/system/nebula-cephfs.service")
DRIVERS = Path("/var/lib/one/remotes/tm")
EXTENSION = "nebula_volatile_disks.sh"
SCRIPTS = tuple(f"{driver}/{action}" for driver in ("shared", "qcow2") for action in ("mkimage", "resize", "delete"))

KINDS = {
    "vm_file_lost": row(
        WARNING,
        YOU,
        "VM lost a file in CephFS",
        "Power the VM off (onevm poweroff {vm}) and start it again (onevm resume {vm}). Add --hard to the first "
        "command if the guest hangs.",
    ),
    "vm_needs_cephfs": row(
        ADVICE,
        YOU,
        "VM depends on CephFS",
        "Attach a disk in Ceph (onevm disk-attach): an image of the Ceph datastore or, on 7.4, a new volatile disk. "
        "Copy the data inside the guest, then detach the old disk.",
        "Power the VM off, and run `onevm updateconf {vm} --append <<< 'OS=[FIRMWARE=UEFI]'`. This resets its UEFI "
        "variables.",
    ),
    "volatile_driver_missing": row(WARNING, RUN, "volatile disks cannot be created", "Run nebula.ha.site."),
}


# Probes


def probe_cephfs(options: probes.Options) -> probes.ProbeValues | None:
    """List the VMs' open files in the cloud's CephFS, and the driver's scripts that lack the extension for RBD."""
    if not UNIT.exists():
        return None
    path = options["path"]
    # A datastore's directory may be a mount of its own.
    others = tuple(f"{point}/" for point in read_mounts() if point.startswith(f"{path}/"))
    files = [file for file in list_files(path) if not os.path.normpath(file.path).startswith(others)]
    scripts = [DRIVERS / name for name in SCRIPTS if (DRIVERS / name).exists()]
    return {
        # The service nebula-cephfs inserts CDs again.
        "needed": [{"vm": file.vm, "kind": file.kind, "target": file.target} for file in files if file.kind != CDROM],
        "lost": sorted(vm for vm, pid in {(file.vm, file.pid) for file in files} if has_dead_descriptor(pid)),
        "extended": (DRIVERS / "lib" / EXTENSION).exists(),
        "plain_scripts": [str(script) for script in scripts if EXTENSION.encode() not in script.read_bytes()],
    }


def has_dead_descriptor(pid: int) -> bool:
    """Return whether a process has a file open in a FUSE mount whose daemon has ended."""
    with suppress(OSError):
        for name in os.listdir(f"/proc/{pid}/fd"):
            try:
                os.stat(f"/proc/{pid}/fd/{name}")
            except OSError as error:
                if error.errno == errno.ENOTCONN:
                    return True
    return False


# Checks


def guests(view: View) -> Iterator[Problem]:
    """Report each VM that has lost a file in CephFS, or would."""
    for host in view.of("nodes"):
        for vm in host.value("cephfs", "lost", ()):
            message = f"VM {vm} on {host.name} cannot access a file that it opened before CephFS was remounted."
            yield view.problem("vm_file_lost", host, "nodes", message, vm=vm)
        for file in host.value("cephfs", "needed", ()):
            is_nvram = file["kind"] == NVRAM
            what = "its UEFI variables" if is_nvram else f"its disk {file['target']}"
            message = f"VM {file['vm']} has {what} in CephFS, and loses access if ceph-fuse on {host.name} crashes."
            yield view.problem("vm_needs_cephfs", None, "nodes", message, int(is_nvram), vm=file["vm"])


def drivers(view: View) -> Iterator[Problem]:
    """Report the front-ends whose transfer driver lacks the extension, as after an update of OpenNebula's packages."""
    frontends = view.of("frontends")
    for host in frontends if any(one.value("cephfs", "extended") for one in frontends) else ():
        if scripts := host.value("cephfs", "plain_scripts"):
            message = f"{scripts[0]} on {host.name} lacks RBD support: new volatile disks fail while {host.name} leads."
            yield view.problem("volatile_driver_missing", host, "frontends", message)


CHECKS = Checks(KINDS, problems=(guests, drivers), probes=(probes.Probe("cephfs", probe_cephfs, of="share"),))
