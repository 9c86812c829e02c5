"""What the leader does for virtual machines in each state: over ssh, with the real libvirt of the nodes."""

from __future__ import annotations

import subprocess
import threading
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Protocol

from . import disks, vlans
from .api import Refused
from .cloud import Datastore
from .guests import (
    BOOT,
    BOOT_FAILED,
    BOOTS,
    BUSY,
    DONE,
    ENDING,
    MIGRATE,
    POWEROFF,
    PROLOG,
    PROLOG_MOVED,
    RUNNING,
    Change,
    Guest,
)
from .log import Log
from .probe import COMMAND
from .resources import ERROR, LOCKED, READY, Resource
from .store import RecordError, StoreError

LIBVIRT = "virsh --quiet --connect qemu:///system"
LONGEST_S = 300.0
# How soon it is tried again when the zone could not keep what was done.
PAUSE_S = 1.0


class Zone(Protocol):
    def leading(self) -> int | None: ...
    def guests(self) -> list[Guest]: ...
    def emulates(self, host: int) -> bool: ...
    def change_guest(self, oid: int, change: Change) -> None:
        """Keep what change makes of it as it is then; None leaves it alone."""

    def datastore(self, oid: int) -> Datastore: ...
    def images(self) -> list[Resource]: ...
    def image_is(self, oid: int, state: int) -> None: ...


class DriverError(Exception):
    """A command on a node, or on this machine, failed."""


def shell(script: str, host: str = "", given: str = "") -> None:
    """On a host, or here."""
    command = [*COMMAND, host, script] if host else ["sh", "-c", script]
    done = subprocess.run(command, input=given, capture_output=True, text=True, timeout=LONGEST_S, check=False)
    if done.returncode:
        raise DriverError((done.stderr.strip().splitlines() or [f"it ended with {done.returncode}"])[-1])


class Hypervisor:
    """A thread for each virtual machine and image with work to be done; a new leader does that again from its start."""

    def __init__(self, zone: Zone, log: Log) -> None:
        self._zone, self._log = zone, log
        self._busy: set[str] = set()
        self._wake = threading.Event()

    def start(self) -> None:
        threading.Thread(target=self._run, name="hypervisor", daemon=True).start()

    def wake(self) -> None:
        """Virtual machines, images, or who leads, may have changed."""
        self._wake.set()

    def _run(self) -> None:
        while True:
            self._wake.wait()
            self._wake.clear()
            try:
                if self._zone.leading() is None:
                    continue
                for image in self._zone.images():
                    if image.state == LOCKED:
                        self._begin(f"image {image.oid}", partial(self._copy, image))
                for guest in self._zone.guests():
                    if guest.state in BUSY:
                        self._begin(guest.domain, partial(self._do, guest))
            except StoreError as error:
                self._log.write("VMM", "E", f"What is to be done cannot be read: {error}")

    def _begin(self, name: str, work: Callable[[], None]) -> None:
        """Unless it is being done."""

        def whole() -> None:
            try:
                work()
            except (Refused, StoreError, RecordError) as error:
                self._log.write("VMM", "W", f"What became of {name} is not kept: {error}")
                threading.Timer(PAUSE_S, self._wake.set).start()
            finally:
                self._busy.discard(name)
                self._wake.set()

        if name not in self._busy:
            self._busy.add(name)
            threading.Thread(target=whole, name=name, daemon=True).start()

    def _copy(self, image: Resource) -> None:
        """Where the leader has the file, the datastore gets it."""
        path = str(dict(image.template).get("PATH", ""))
        try:
            store = self._zone.datastore(image.datastore)
            if disks.restricted(store, path):
                raise DriverError(f"{path} is in the datastore's RESTRICTED_DIRS and outside its SAFE_DIRS")
            shell(disks.fill(store, path, image.source))
            state = READY
        except (DriverError, subprocess.TimeoutExpired) as error:
            self._log.write("ImM", "E", f"Image {image.oid}: {error}")
            state = ERROR
        self._zone.image_is(image.oid, state)

    def _do(self, guest: Guest) -> None:
        try:
            done = self._carry_out(guest)
        except (DriverError, subprocess.TimeoutExpired) as error:
            self._log.write("VMM", "E", f"{guest.domain} in state {guest.state}: {error}")
            done = self._failed(guest)
        self._zone.change_guest(guest.oid, lambda known: done if known.state == guest.state else None)

    def _carry_out(self, guest: Guest) -> Guest:
        host = guest.stays[-1].name
        if guest.state == PROLOG:
            copies = [disks.copy(disk, guest.folder) for disk in guest.all_of("DISK")]
            shell(" && ".join([f"mkdir -p {guest.folder}", *copies]))
            return replace(guest, state=BOOT)
        if guest.state == PROLOG_MOVED:  # its disks are on the share
            return replace(guest, state=BOOT)
        if guest.state in (*BOOTS, MIGRATE) and (network := vlans.commands(guest.all_of("NIC"))):
            shell("; ".join(["set -e", *network]), host)
        if guest.state in BOOTS:
            # Whoever led before may have got as far.
            start = f"{LIBVIRT} domstate {guest.domain} 2>/dev/null | grep -q running || {LIBVIRT} create /dev/stdin"
            shell(start, host, guest.libvirt(self._zone.emulates(guest.stays[-1].host)))
            return replace(guest, state=RUNNING)
        if guest.state == MIGRATE:
            shell(f"{LIBVIRT} migrate --live {guest.domain} qemu+ssh://{host}/system", guest.stays[-2].name)
            return replace(guest, state=RUNNING)
        shell(f"{LIBVIRT} destroy {guest.domain}; ! {LIBVIRT} domstate {guest.domain} 2>/dev/null", host)
        if guest.state == ENDING:
            return replace(guest, state=POWEROFF)
        own = [disks.remove(disk, guest.folder) for disk in guest.all_of("DISK")]
        shell("; ".join([*own, f"rm -rf {guest.folder}"]))
        return replace(guest, state=DONE)

    def _failed(self, guest: Guest) -> Guest:
        if guest.state == MIGRATE:
            back = replace(guest.stays[-2], ended=0)
            return replace(guest, state=RUNNING, stays=(*guest.stays[:-2], back))
        return replace(guest, state=BOOTS.get(guest.state, BOOT_FAILED))
