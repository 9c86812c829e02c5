# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the files that running VMs have open, from libvirt's status files, which can be read while libvirt hangs."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

STATUS_DIRECTORY = Path("/run/libvirt/qemu")
CDROM, NVRAM = "cdrom", "nvram"
_DOMAIN = re.compile(r"one-([0-9]+)\.xml")


@dataclass(frozen=True)
class DomainFile:
    """A file that a VM's QEMU has open."""

    vm: int
    pid: int
    # libvirt's kind of device, or NVRAM.
    kind: str
    # The guest's device, such as vdb; empty for UEFI variables.
    target: str
    # The path as libvirt has it, which is not normalized.
    path: str


def parse_status(vm: int, text: bytes) -> Iterator[DomainFile]:
    """Return the disks, CDs and UEFI variable store of a domain that are files."""
    status = ElementTree.fromstring(text)
    pid = int(status.get("pid", "0"))
    for disk in status.iterfind("domain/devices/disk"):
        source, target = disk.find("source[@file]"), disk.find("target")
        if source is not None and target is not None:
            yield DomainFile(vm, pid, disk.get("device", "disk"), target.get("dev", ""), source.get("file", ""))
    for store in status.iterfind("domain/os/nvram"):
        source = store.find("source")
        yield DomainFile(vm, pid, NVRAM, "", (store.text or "") if source is None else source.get("file", ""))


def list_files(mount_point: str) -> list[DomainFile]:
    """Return the open files below a directory, without accessing that directory."""
    files: list[DomainFile] = []
    for path in sorted(STATUS_DIRECTORY.glob("one-*.xml")):
        # The VM may have ended meanwhile.
        with suppress(OSError, ElementTree.ParseError):
            if domain := _DOMAIN.fullmatch(path.name):
                files += parse_status(int(domain[1]), path.read_bytes())
    return [file for file in files if os.path.normpath(file.path).startswith(f"{mount_point}/")]
