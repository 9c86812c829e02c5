"""The leader's driver actions for each VM state. They run over SSH against the real libvirt on the nodes."""

from __future__ import annotations

import subprocess
import threading
import time
from collections.abc import Callable
from functools import partial
from typing import Protocol

from . import disks, lifecycle, vlans
from .api import Refused
from .cloud import Datastore
from .guests import EPILOG, MIGRATE, PROLOG, SHUTDOWN, SHUTDOWN_POWEROFF, Change, Guest
from .lifecycle import BOOTS, BUSY
from .log import Log
from .probe import COMMAND
from .resources import ERROR, LOCKED, READY, Resource
from .store import RecordError, StoreError

LIBVIRT = "virsh --quiet --connect qemu:///system"
TIMEOUT_S = 300.0
# A guest that ignores the power button is destroyed after this time (SHUTDOWN_TIMEOUT in kvmrc).
SHUTDOWN_S = 180
# The delay before an image copy is retried because its result could not be written to the database.
PAUSE_S = 1.0


class Zone(Protocol):
    def leading(self) -> int | None: ...
    def guest(self, oid: int) -> Guest: ...
    def emulates(self, host: int) -> bool: ...
    def cpu_model(self) -> str: ...
    def change_guest(self, oid: int, change: Change) -> Guest | None:
        """Apply `change` to the VM as it is stored now, and store the result, unless it is None."""

    def datastore(self, oid: int) -> Datastore: ...
    def images(self) -> list[Resource]: ...
    def image_is(self, oid: int, state: int) -> None: ...


class DriverError(Exception):
    """A command failed, on a node or locally."""


def shell(script: str, host: str = "", given: str = "") -> None:
    """Run a script on a host, or locally if no host is given."""
    command = [*COMMAND, host, script] if host else ["sh", "-c", script]
    done = subprocess.run(command, input=given, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    if done.returncode:
        raise DriverError((done.stderr.strip().splitlines() or [f"it ended with {done.returncode}"])[-1])


class Hypervisor:
    """Runs each driver action and image copy in a thread. A new leader repeats copies, but no driver action."""

    def __init__(self, zone: Zone, log: Log) -> None:
        self._zone, self._log = zone, log
        self._busy: set[str] = set()
        self._wake = threading.Event()

    def start(self) -> None:
        threading.Thread(target=self._run, name="hypervisor", daemon=True).start()

    def wake(self) -> None:
        """Signal that the images or the leader may have changed."""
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
            except StoreError as error:
                self._log.write("VMM", "E", f"What is to be done cannot be read: {error}")

    def _begin(self, name: str, work: Callable[[], None]) -> None:
        """Start a driver action or an image copy in a thread, unless it is already running."""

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
        """Copy an image file from the leader into its datastore."""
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

    def drive(self, oid: int, hard: bool = False) -> None:
        """Start the driver action that a VM's state waits for, if any. `hard` turns a shutdown into a destroy."""
        guest = self._zone.guest(oid)
        if guest.state in BUSY:
            threading.Thread(target=self._do, args=(guest, hard), name=guest.domain, daemon=True).start()

    def _do(self, guest: Guest, hard: bool) -> None:
        outcome = lifecycle.succeeded
        try:
            self._run_commands(guest, hard)
        except (DriverError, subprocess.TimeoutExpired) as error:
            self._log.write("VMM", "E", f"{guest.domain} in state {guest.state}: {error}")
            outcome = lifecycle.failed

        def change(known: Guest) -> Guest | None:
            current = (known.state, len(known.history)) == (guest.state, len(guest.history))
            return outcome(known, int(time.time())) if current else None

        try:
            new = self._zone.change_guest(guest.oid, change)
        except (Refused, StoreError, RecordError) as error:
            self._log.write("VMM", "W", f"The driver's result for {guest.domain} is lost: {error}")
            return
        if new is not None and new.state in BUSY:
            self._do(new, False)

    def _run_commands(self, guest: Guest, hard: bool) -> None:
        """Run the commands for the VM's state. A cold migration needs none, because the disks are on shared storage."""
        last, exists = guest.history[-1], f"{LIBVIRT} domstate {guest.domain} >/dev/null 2>&1"
        if guest.state in (*BOOTS, MIGRATE) and (network := vlans.commands(guest.all_of("NIC"))):
            shell("; ".join(["set -e", *network]), last.name)
        if guest.state == PROLOG:
            copies = [disks.copy(disk, guest.folder) for disk in guest.all_of("DISK")]
            shell(" && ".join([f"mkdir -p {guest.folder}", *copies]))
        elif guest.state in BOOTS:
            contexts = [disks.write_context(context, guest.folder) for context in guest.all_of("CONTEXT")]
            start = " && ".join([*contexts, f"{LIBVIRT} create /dev/stdin"])
            shell(start, last.name, guest.libvirt(self._zone.emulates(last.host), self._zone.cpu_model()))
        elif guest.state == MIGRATE:
            shell(f"{LIBVIRT} migrate --live {guest.domain} qemu+ssh://{last.name}/system", guest.history[-2].name)
        elif guest.state in (SHUTDOWN, SHUTDOWN_POWEROFF):
            # Like OpenNebula's driver, treat the VM's domain as gone if libvirt is down.
            stop = f"{LIBVIRT} destroy {guest.domain}; ! {exists}"
            if last.action == lifecycle.POWERED_OFF and not hard:
                wait = f"timeout {SHUTDOWN_S} sh -c 'while {exists}; do sleep 1; done'"
                stop = f"{LIBVIRT} shutdown {guest.domain}; {wait} || {{ {stop}; }}"
            shell(stop, last.name)
        elif guest.state == EPILOG:
            own = [disks.remove(disk, guest.folder) for disk in guest.all_of("DISK")]
            shell("; ".join([*own, f"rm -rf {guest.folder}"]))
