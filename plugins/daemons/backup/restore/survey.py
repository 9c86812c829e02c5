# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which VMs really exist: on the nodes, in their directories and in Ceph."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from xml.etree.ElementTree import Element

from ...lib.cloud.ceph import is_in_ceph
from ...lib.cloud.config import DATASTORES
from ...lib.cloud.model import WITHOUT_DATA, number
from ...lib.cloud.system import CloudError, remote, run
from ..database import parse_body
from ..images import list_rbd

# OpenNebula's drivers write a VM's record to vm.xml in its directory whenever they start it.
SCRIPT = f"""
set -e
domains=$(virsh --connect qemu:///system list --uuid --name)
echo "$domains" | sed 's/^/domain /'
cd {DATASTORES}
for directory in [0-9]*/[0-9]*/; do echo "directory $directory $(base64 -w0 "$directory/vm.xml" 2>/dev/null)"; done
for disk in [0-9]*/[0-9]*/disk.[0-9]*; do [ ! -e "$disk" ] || echo "disk $disk"; done
"""
_DOMAIN = re.compile(r"domain (?P<uuid>[0-9a-f-]{36}) +one-(?P<vm>\d+)")
_DIRECTORY = re.compile(r"directory \d+/(?P<vm>\d+)/(?: (?P<record>[A-Za-z0-9+/]+=*))?")
_DISK = re.compile(r"disk \d+/(?P<vm>\d+)/disk\.(?P<disk>\d+)")
# The names of an image, of a VM's clone of an image, and of a VM's volatile disk.
_RBD = re.compile(r".*/one-(?:(?P<image>\d+)|sys)(?:-(?P<vm>\d+)-\w+)?")
PARALLEL = 16


@dataclass
class Survey:
    """What exists, by VM ID."""

    # The node on which a VM runs, and the UUID of its libvirt domain.
    running: dict[int, tuple[str, str]] = field(default_factory=dict)
    # The VMs that have a directory or an RBD image.
    stored: set[int] = field(default_factory=set)
    records: dict[int, Element] = field(default_factory=dict)
    images: set[int] = field(default_factory=set)
    # The disks that are files, as VM and disk ID, and the names of all RBD images.
    files: set[tuple[int, int]] = field(default_factory=set)
    rbd: set[str] = field(default_factory=set)

    def has_disks(self, record: Element) -> bool:
        """Return whether any of a VM's data exists. A VM may lose its directory and keep its disks, or the reverse."""
        vm = number(record, "ID")

        def exists(disk: Element) -> bool:
            own, source = f"{vm}-{number(disk, 'DISK_ID')}", disk.findtext("SOURCE", "")
            if disk.findtext("DISK_TYPE", "").upper() != "RBD":
                return (vm, number(disk, "DISK_ID")) in self.files
            if disk.findtext("CLONE") == "NO":
                return source in self.rbd
            return f"{source or (disk.findtext('POOL_NAME') or 'one') + '/one-sys'}-{own}" in self.rbd

        disks = [one for one in record.findall("TEMPLATE/DISK") if one.findtext("TYPE", "").upper() not in WITHOUT_DATA]
        # Other storage, such as LVM, is not surveyed.
        surveyed = all(disk.findtext("DISK_TYPE", "FILE").upper() in ("FILE", "RBD") for disk in disks)
        return any(map(exists, disks)) if disks and surveyed else vm in self.stored

    def add_node(self, node: str, output: str) -> None:
        """Add the output of SCRIPT."""
        for line in map(str.strip, output.splitlines()):
            if domain := _DOMAIN.fullmatch(line):
                vm = int(domain["vm"])
                if vm in self.running:
                    raise CloudError(
                        f"VM {vm} is on both {self.running[vm][0]} and {node}. Wait until its migration ends"
                    )
                self.running[vm] = node, domain["uuid"]
            elif directory := _DIRECTORY.fullmatch(line):
                self._add_directory(int(directory["vm"]), directory["record"] or "")
            elif disk := _DISK.fullmatch(line):
                self.files.add((int(disk["vm"]), int(disk["disk"])))

    def _add_directory(self, vm: int, encoded: str) -> None:
        self.stored.add(vm)
        record = parse_body({"body": base64.b64decode(encoded)})
        if record is not None and number(record, "ID") == vm and sequence(record) > sequence(self.records.get(vm)):
            self.records[vm] = record

    def add_rbd(self, names: Iterable[str]) -> None:
        """Add the RBD images of a pool."""
        self.rbd.update(names)
        for match in filter(None, map(_RBD.fullmatch, self.rbd)):
            self.stored.update(int(vm) for vm in [match["vm"]] if vm)
            self.images.update(int(image) for image in [match["image"]] if image)


def sequence(record: Element | None) -> int:
    """Return the number of a VM's last history record, which tells the newer of two records; -1 without one."""
    found = [] if record is None else record.findall("HISTORY_RECORDS/HISTORY")
    return max((number(one, "SEQ") for one in found), default=-1)


def take_survey(nodes: Sequence[str], datastores: Mapping[int, Element]) -> Survey:
    """Query all nodes and Ceph. Fail if a node does not respond, because any VM may run there."""

    def query(node: str) -> str:
        try:
            return run(remote(node, "sh -s"), given=SCRIPT.encode()).decode()
        except CloudError as error:
            raise CloudError(
                f"The VMs on {node} are unknown: {error}. Repair it, or power it off and remove it from the inventory"
            ) from None

    survey = Survey()
    with ThreadPoolExecutor(PARALLEL) as pool:
        for node, output in zip(nodes, pool.map(query, nodes), strict=False):
            survey.add_node(node, output)
    for datastore in filter(is_in_ceph, datastores.values()):
        survey.add_rbd(list_rbd(datastore))
    return survey
