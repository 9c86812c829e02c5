"""Watch which QEMUs can write to each disk, from the test host's /proc. This needs no sshd, libvirtd or OpenNebula."""

from __future__ import annotations

import contextlib
import itertools
import json
import re
import threading
import time
from collections.abc import Collection, Sequence
from dataclasses import replace
from pathlib import Path

from lab.hosts.cgroups import groups
from tests.support.guests import qemu
from tests.support.guests.cloud import Site
from tests.support.pace import in_background
from tests.support.random_faults.history import ENDED, FROZEN, MIGRATING, Copy, Sighting
from tests.support.random_faults.observe import ERRORS, run_inside


def list_writable_disks(command: Sequence[str]) -> set[str]:
    """Return the RBD images and files that libvirt's command line gives a QEMU alone. Hot-plugged disks are missing."""

    def read(option: str) -> list[dict[str, object]]:
        return [json.loads(value) for name, value in itertools.pairwise(command) if name == option and value[0] == "{"]

    nodes, found = {node["node-name"]: node for node in read("-blockdev")}, set()
    for device in read("-device"):
        node = nodes.get(device.get("drive"))
        if node and not node.get("read-only") and device.get("share-rw") != "on":
            while "file" in node:
                node = nodes[node["file"]]
            found.add(f"{node['pool']}/{node['image']}" if node["driver"] == "rbd" else str(node["filename"]))
    return found


def parse_state(status: str, command: Sequence[str]) -> str:
    """Return a QEMU's state from libvirt's status file, which outlasts libvirtd."""
    found = re.search(r"<domstatus state='([^']*)' reason='([^']*)'", status)
    state, reason = found.groups() if found else ("unknown", "")
    receives = reason == "starting up" and "-incoming" in command
    return MIGRATING if state == "paused" and (receives or reason in ("migration", "post-copy")) else state


def read_copy(site: Site, vm: int, process: qemu.Process) -> Copy:
    status, folder = "", Path(f"/proc/{process.pid}")
    with contextlib.suppress(OSError):
        status = (folder / f"root/run/libvirt/qemu/one-{vm}.xml").read_text()
    with contextlib.suppress(OSError):
        if (folder / "cmdline").read_bytes():  # it is empty once the process exits
            is_frozen = process.is_frozen() or groups().frozen(site.lab.host(process.node))
            return Copy(vm, process.node, FROZEN if is_frozen else parse_state(status, process.command))
    return Copy(vm, process.node, ENDED)


def list_fenced(site: Site) -> Collection[str]:
    """Return the hosts in Ceph's blocklist, or all while no host reaches the monitors, when no QEMU can open a disk."""
    for host in (one for one in site.lab.hosts if not groups().frozen(one)):
        with contextlib.suppress(*ERRORS):
            blocklist = run_inside(host, "ceph osd blocklist ls", 5)
            return [one.name for one in site.lab.hosts if f"{one.address}:0/0 " in blocklist]
    return [host.name for host in site.lab.hosts]


def find_shared_disks(site: Site) -> list[Sighting]:
    """Describe each writable disk that several QEMUs have.

    A second reading must confirm each writer, or a live migration's source and target could both seem to run.
    """
    holders: dict[str, list[tuple[int, qemu.Process]]] = {}
    for vm, processes in qemu.list_processes(site).items():
        for process in processes:
            for disk in list_writable_disks(process.command):
                holders.setdefault(disk, []).append((vm, process))
    found = []
    for disk, several in (item for item in holders.items() if len(item[1]) > 1):
        at, copies = time.monotonic(), [read_copy(site, *one) for one in several]
        if sum(copy.can_write for copy in copies) > 1:
            fenced = () if disk.startswith("/") else list_fenced(site)
            again = [read_copy(site, *one) if old.can_write else old for one, old in zip(several, copies, strict=True)]
            copies = [replace(copy, fenced=copy.host in fenced) for copy in again]
        found.append(Sighting(at, disk, copies))
    return found


def watching(site: Site, sightings: list[Sighting], pause_s: float) -> contextlib.AbstractContextManager[None]:
    """Collect sightings during the block. An error of the watcher is raised at its end."""

    def watch(ends: threading.Event) -> None:
        while True:
            sightings.extend(find_shared_disks(site))
            if ends.wait(pause_s):
                return

    return in_background(watch)
