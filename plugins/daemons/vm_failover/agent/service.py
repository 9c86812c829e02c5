# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The agent's process: its threads, its TCP server and its graceful stop."""

from __future__ import annotations

import ctypes
import json
import os
import resource
import secrets
import socket
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ....module_utils._gray.meter import Meter
from ....module_utils._gray.published import AGENT_SURVEY
from ....module_utils._opennebula import driver_processes
from ....module_utils._system.atomic_file import write_atomically
from ...lib import process, resident
from ...lib.files import write_durably
from ...lib.journal import ERROR, WARNING, log
from ..config import Config
from ..decide.faults import STORAGE_NAMES
from ..guard import HELD
from . import checks, disks, leftovers, migrations, protocol, relief, stale_domains
from .ceph_check import CephCheck
from .domains import Domains, system_is_stopping
from .firmware import FirmwareCopier
from .lease import StorageLease
from .protocol import CEPH, SHARE, Channel, Order, ProtocolError, Report
from .watchdog import Watchdog

TICK_S = 0.5
DISK_CHECK_S = 5.0
SHUTDOWN_CHECK_S = 3.0
IDLE_TIMEOUT_S = 10.0
# A node that no front-end has asked for this long was probably cut off. An election takes less.
CUT_OFF_S = 30.0
MAX_CONNECTIONS = 32
# The kernel goes on accepting this many connections for a hung node, which tells the leader that it is not merely off.
BACKLOG = 4096
RELEASE_TIMEOUT_S = 30.0
# How long the host's shutdown waits for the leader's next request.
ANNOUNCE_TIMEOUT_S = 2.0
# MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT: lock pages once they are used.
LOCK_MEMORY = 7
CLONE_FILES = 0x400


def read_key(path: Path) -> bytes:
    """Return the agent's key, and create it at the first start."""
    if not path.exists() or not path.stat().st_size:
        write_durably(path, secrets.token_hex(32).encode())
    return path.read_bytes()


def _unshare_descriptors() -> None:
    """Give the calling thread a descriptor table of its own, with only the standard streams.

    A child process closes the descriptors that it inherits. On NFS and FUSE that waits for the file's pending writes,
    so one hung write would keep all other threads from starting a program, and Ceph would seem lost too.
    """
    if ctypes.CDLL(None).unshare(CLONE_FILES):
        log("Cannot unshare a thread's file descriptors.", WARNING)
    else:
        os.closerange(3, os.sysconf("SC_OPEN_MAX"))


def repeat(work: Callable[[], None], interval: float, opens_shared_files: bool = False) -> None:
    """Call a function in a thread, again and again. An I/O error is logged once and stops nothing."""

    def loop() -> None:
        if opens_shared_files:
            _unshare_descriptors()
        last_error = ""
        while True:
            try:
                work()
                last_error = ""
            except OSError as error:
                if str(error) != last_error:
                    log(str(error), WARNING)
                last_error = str(error)
            time.sleep(interval)

    threading.Thread(target=loop, daemon=True).start()


class Agent:
    """Answer the front-ends from memory, so that a slow node still responds and only a hung one does not."""

    def __init__(self, config: Config, directory: Path) -> None:
        self._key = read_key(directory / Path(protocol.KEY_FILE).name)
        self._domains = Domains(directory / "vms.json")
        self._meter = Meter(config.name, config.networks, AGENT_SURVEY)
        self._disk = checks.DiskCheck(directory / "alive")
        self._share = checks.SharedStorage(Path(config.share), config.name)
        self._storage: dict[str, checks.StorageCheck] = {}
        if config.share:
            self._storage[SHARE] = checks.StorageCheck(STORAGE_NAMES[SHARE], self._share.works)
        if config.ceph:
            self._storage[CEPH] = checks.StorageCheck(STORAGE_NAMES[CEPH], CephCheck(config.ceph).works)
        self._disks = disks.DiskMonitor(config.share, self._storage)
        self._firmware = FirmwareCopier(config.ceph)
        self._migrations = migrations.Supervisor(directory, config.migration_pause_ms, config.migration_stall_s)
        lease = StorageLease(Path(config.share), config.name, "")
        self._watchdog = Watchdog(directory / "watchdog.json", lease, config.watchdog)
        self._relief = relief.Relief(config)
        self._slots = threading.BoundedSemaphore(MAX_CONNECTIONS)
        self._publishing = threading.Lock()
        self._server = socket.create_server((config.addresses[config.name], config.agent_port), backlog=BACKLOG)
        self._shutdown_reported = self._drivers_idle = False
        self._stale_domains = stale_domains.StaleDomains(directory) if config.removes_stale_domains else None
        self._asked = time.monotonic()

    def report(self) -> Report:
        """Describe the node now."""
        if time.monotonic() - self._asked >= CUT_OFF_S:
            # The storage's clients need longer to reconnect than the leader, so an outage counts from now.
            for check in self._storage.values():
                check.note_progress()
        self._asked = time.monotonic()
        return self._describe()

    def _describe(self) -> Report:
        known = {kind: check for kind, check in self._storage.items() if check.is_known}
        found = replace(
            self._domains.describe(),
            clock=time.monotonic(),
            drivers_idle=self._drivers_idle,
            disk_failed=self._disk.seconds(),
            storage={kind: round(check.seconds(), 1) for kind, check in known.items()},
            progress={kind: round(check.since_progress(), 1) for kind, check in known.items()},
            survey=self._meter.survey,
            disk_faults=self._disks.faults,
            held=HELD.exists(),
            relief=self._relief.describe(),
        )
        return self._watchdog.describe(found)

    def watch_progress(self) -> None:
        """Look for signs that a storage whose check fails is only slow, and log an outage."""
        if SHARE in self._storage and self._storage[SHARE].is_failing() and self._share.has_progressed():
            self._storage[SHARE].note_progress()
        # The check of Ceph runs a program from the root disk, so it proves nothing while that disk is saturated.
        if CEPH in self._storage and self._disk.is_slow():
            self._storage[CEPH].note_progress()
        for check in self._storage.values():
            check.log_change()

    def watch_shutdown(self) -> None:
        """Notice the host's shutdown at its start. sshd stops at once, but a guest may take minutes."""
        if self._domains.shutting_down or system_is_stopping():
            self._domains.shutting_down, self._drivers_idle = True, False
            listing = process.run(*driver_processes.COMMAND.split(), timeout=IDLE_TIMEOUT_S).stdout
            self._drivers_idle = driver_processes.are_shells_idle(driver_processes.parse_processes(listing))

    def run(self, stop: threading.Event) -> None:
        """Run until `stop` is set."""
        self._meter.start()
        repeat(self._domains.update, TICK_S)
        repeat(self.watch_shutdown, SHUTDOWN_CHECK_S)
        repeat(self._disk.update, DISK_CHECK_S)
        for kind, check in self._storage.items():
            repeat(check.update, checks.CEPH_INTERVAL_S if kind == CEPH else checks.INTERVAL_S, kind == SHARE)
        repeat(self.watch_progress, checks.INTERVAL_S)
        repeat(self._disks.update, disks.INTERVAL_S)
        repeat(self._disks.count, disks.COUNT_INTERVAL_S)
        repeat(self._disks.listen, disks.COUNT_INTERVAL_S)
        repeat(self._watchdog.renew, 1.0)
        repeat(self._watchdog.store, TICK_S)
        repeat(self._firmware.update, 1.0, opens_shared_files=True)
        repeat(leftovers.delete_old, leftovers.INTERVAL_S)
        if self._stale_domains:
            repeat(self._stale_domains.update, stale_domains.INTERVAL_S)
        repeat(self._migrations.update, migrations.INTERVAL_S)
        repeat(self._relief.update, relief.INTERVAL_S)
        repeat(self._relief.check_detours, 2 * relief.INTERVAL_S)
        repeat(self._relief.check_units, relief.UNITS_INTERVAL_S)
        repeat(self._accept, 0.0)
        # At boot, libvirt starts only after this, so no VM runs under a recorded lease without the watchdog.
        self._tick()
        resident.notify("READY=1")
        # Event.wait holds a lock that the signal handler needs, in the same thread.
        while not stop.is_set():
            self._tick()
            time.sleep(TICK_S)
        self._stop()

    def _tick(self) -> None:
        self._watchdog.feed(bool(self._domains.describe().running))
        resident.beat()

    def _wait(self, finished: Callable[[], bool], seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while not finished() and time.monotonic() < deadline:
            self._tick()
            time.sleep(TICK_S / 5)
        return finished()

    def _stop(self) -> None:
        """Record the last VMs, and stop the watchdog once no leader can rely on it."""
        # systemd may take as long to respond as the watchdog to expire.
        stopping = ThreadPoolExecutor(1).submit(system_is_stopping)
        self._wait(stopping.done, RELEASE_TIMEOUT_S)
        if stopping.result():
            # The leader lets a node reboot if it knows of the shutdown, even if no VM has ended.
            self._domains.shutting_down = True
            self._wait(lambda: self._shutdown_reported, ANNOUNCE_TIMEOUT_S)
        if stopping.result() and self._wait(lambda: not self._domains.describe().running, 2 * TICK_S):
            # The lease stays on record for the next boot.
            self._wait(self._domains.is_stored, RELEASE_TIMEOUT_S)
            self._watchdog.stop_device()
            return
        self._watchdog.disable()
        if self._wait(lambda: not self._watchdog.armed, RELEASE_TIMEOUT_S):
            self._watchdog.stop_device()
            self._watchdog.store()
        else:
            log("Neither the leader nor the storage accepts the release: the watchdog will reset this node.", ERROR)

    def _accept(self) -> None:
        try:
            connection, _address = self._server.accept()
        except OSError:
            time.sleep(TICK_S)
            raise
        if self._slots.acquire(blocking=False):
            threading.Thread(target=self._serve, args=(connection,), daemon=True).start()
        else:
            connection.close()

    def _serve(self, connection: socket.socket) -> None:
        try:
            with connection, suppress(OSError, ProtocolError):
                connection.settimeout(IDLE_TIMEOUT_S)
                channel = Channel(connection, self._key, is_agent=True)
                while True:
                    order = channel.receive(Order)
                    if order.advice:
                        # This host's own front-end may be the sender, which shows no contact with the leader.
                        self._relief.follow(order.advice)
                        channel.send(self._describe())
                        continue
                    self._watchdog.obey(order)
                    if order.leads:
                        self._publish_fenced(order.fenced)
                    report = self.report()
                    channel.send(report)
                    self._shutdown_reported = report.shutting_down
        finally:
            self._slots.release()

    def _publish_fenced(self, names: frozenset[str]) -> None:
        # A full /run must not keep the agent from responding.
        with self._publishing, suppress(OSError):
            document = {"clock": time.monotonic(), "nodes": sorted(names)}
            write_atomically(protocol.FENCED_FILE, json.dumps(document).encode(), mode=0o644)

    def close(self) -> None:
        """Stop listening, even if a thread that is blocked on the storage outlives the process."""
        self._server.shutdown(socket.SHUT_RDWR)


def main(config: Config) -> None:
    """Run the agent as a systemd service."""
    stop = threading.Event()
    resident.on_stop(stop.set)
    # The agent must keep running while the host swaps, or after its root disk has failed.
    # Under a finite limit, locking would make the start of a thread fail.
    unlimited = resource.getrlimit(resource.RLIMIT_MEMLOCK)[0] == resource.RLIM_INFINITY
    if not unlimited or ctypes.CDLL(None).mlockall(LOCK_MEMORY):
        log("Cannot lock the agent's memory.", WARNING)
    # Python 3.11.2 holds the GIL from vfork to exec (gh-104372), so a slow root disk would stop every thread.
    vars(subprocess)["_USE_VFORK"] = False
    agent = Agent(config, Path(os.environ.get("STATE_DIRECTORY", protocol.STATE_DIRECTORY)))
    resident.start(limit_s=30, watchdog=resident.Watchdog.LOOP)
    agent.run(stop)
    agent.close()
