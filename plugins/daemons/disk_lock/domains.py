# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the RBD images that this node's QEMUs have open, without asking libvirt, which waits for its hook."""

from __future__ import annotations

import os
import re
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from xml.etree.ElementTree import Element

from .pool import Access

SECRETS = Path("/etc/libvirt/secrets")
PROCESSES = Path("/proc")
# QEMU's options double a comma within a value.
_NAME = re.compile(rb"\0-name\0guest=((?:[^,\0]|,,)+)")


@dataclass(frozen=True, order=True)
class Disk:
    """An image that a domain writes to."""

    domain: str
    image: str
    access: Access


def list_disks(domain: Element) -> set[Disk]:
    """Return the RBD images in a domain's definition, except those that several QEMUs may open."""
    found = set()
    for disk in domain.iterfind("devices/disk"):
        source = disk.find("source[@protocol='rbd']")
        if source is None or any(disk.find(mark) is not None for mark in ("readonly", "shareable")):
            continue
        pool, _slash, image = source.get("name", "").rpartition("/")
        conf = _read(source, "config", "file")
        secret = SECRETS / f"{_read(disk, './/auth/secret', 'uuid')}.base64"
        # A configuration file stays current when monitors are replaced, unlike a running domain's list.
        monitors = "" if conf else ",".join(map(_format_monitor, source.iterfind("host")))
        access = Access(
            pool, _read(disk, ".//auth", "username"), conf, str(secret) if secret.exists() else "", monitors
        )
        found.add(Disk(domain.findtext("name", ""), image, access))
    return found


def _read(parent: Element, path: str, attribute: str) -> str:
    element = parent.find(path)
    return "" if element is None else element.get(attribute, "")


def _format_monitor(host: Element) -> str:
    name, port = host.get("name", ""), host.get("port")
    return (f"[{name}]" if ":" in name else name) + (f":{port}" if port else "")


def list_running() -> set[str]:
    """Return the names of the domains that have a QEMU process."""
    found = set()
    for pid in filter(str.isdigit, os.listdir(PROCESSES)):
        with suppress(OSError):
            # Reading the arguments of a process that hangs on a mount can hang too, so the name comes first.
            is_qemu = (PROCESSES / pid / "comm").read_bytes().startswith((b"qemu", b"kvm"))
            if is_qemu and (match := _NAME.search((PROCESSES / pid / "cmdline").read_bytes())):
                found.add(match[1].replace(b",,", b",").decode(errors="replace"))
    return found
