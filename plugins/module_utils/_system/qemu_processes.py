# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read how this node's VMs were started, from libvirt's status files and /proc. Nothing here waits for libvirt."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

STATUS_DIRECTORY = Path("/run/libvirt/qemu")
PROCESSES = Path("/proc")
# Code from a package's file that an update has replaced. Guest memory and compiled code are deleted files too.
_REPLACED = re.compile(rb"^\S+ ..x. \S+ \S+ \S+ +/(?:usr|lib|lib64|bin)/.* \(deleted\)$", re.MULTILINE)


class Qemu(NamedTuple):
    """The process of a running VM."""

    vm: int
    # Whether it runs an executable or a library that has been replaced.
    replaced: bool
    # Whether it has disks that could use an I/O thread, but no such thread.
    lacks_io_thread: bool
    # When oned wrote its definition, which a live migration keeps; 0 if unknown.
    deployed: int


def list_processes() -> list[Qemu]:
    """Describe the running VMs. One that ends meanwhile is left out."""
    found = []
    for path in STATUS_DIRECTORY.glob("one-*.xml"):
        with suppress(FileNotFoundError, ProcessLookupError, ElementTree.ParseError, ValueError):
            status = ElementTree.fromstring(path.read_bytes())
            maps = (PROCESSES / str(int(status.get("pid", ""))) / "maps").read_bytes()
            buses = {target.get("bus") for target in status.iterfind("domain/devices/disk[@device='disk']/target")}
            lacks = bool(buses & {"virtio", "scsi"}) and status.find("domain/iothreads") is None
            deployed = int(status.findtext("domain/metadata/{*}vm/{*}deployment_time") or 0)
            found.append(Qemu(int(path.stem[len("one-") :]), bool(_REPLACED.search(maps)), lacks, deployed))
    return sorted(found)
