"""Large amounts of data on the Ceph disks of test VMs."""

from __future__ import annotations

import dataclasses
import json
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Any

from tests.support.guests.cloud import IMAGE, Guest, Site

MIB, GIB, TIB = 2**20, 2**30, 2**40
PROGRAM = Path(__file__).with_name("rbd_data.py")
TIMEOUT_S = 1200


def declare_disk(size: int) -> str:
    """Return the template of a thin disk."""
    return f"DISK=[IMAGE={IMAGE},SIZE={size // MIB}]"


@dataclasses.dataclass(frozen=True)
class Disk:
    """An RBD image, and the host from which it is accessed."""

    site: Site
    host: str
    name: str

    @classmethod
    def of(cls, site: Site, guest: Guest, index: int = 0) -> Disk:
        """Return a disk that a running VM's QEMU uses."""
        domain = ET.fromstring(site.shell(guest.node, f"virsh dumpxml one-{guest.number}"))
        return cls(site, guest.node, domain.findall("devices/disk/source[@protocol='rbd']")[index].attrib["name"])

    @classmethod
    def of_held(cls, site: Site, guest: Guest, index: int = 0) -> Disk:
        """Return a disk of a VM that is on hold."""
        sources = site.read("vm", guest.number).findall("TEMPLATE/DISK/SOURCE")
        return cls(site, site.leader().name, sources[index].text or "")

    def _run(self, command: str, argument: object = "") -> Any:
        script = f"python3 - {command} {self.name} {argument} <<'END'\n{PROGRAM.read_text()}END\n"
        return json.loads(self.site.shell(self.host, script, TIMEOUT_S))

    def write(self, pattern: str, data: int) -> int:
        """Write random bytes in one of the PATTERNS of rbd_data.py, for a disk with this much data. Return how many."""
        return int(self._run(pattern, data))

    def summarize(self) -> dict[str, Any]:
        """Return the size, and the amount and checksum of the data."""
        return dict(self._run("summarize"))

    def read_head(self) -> bytes:
        """Return the first 4 MiB."""
        return bytes.fromhex(self._run("head"))
