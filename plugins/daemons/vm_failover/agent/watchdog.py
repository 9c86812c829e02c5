# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Feed the watchdog while the leader or the shared storage renews this node's lease. See docs/watchdog.md."""

from __future__ import annotations

import errno
import json
import secrets
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ...lib.journal import ERROR, NOTICE, log
from ..env import env
from .device import Device
from .lease import LEASE_S, WATCHDOG_S, StorageLease
from .protocol import Order, Report


class Watchdog:
    """The node's side of watchdog fencing.

    Separate threads call `feed`, `renew`, `store` and `obey`, so that neither hung storage nor a slow disk delays the
    feeding.
    """

    def __init__(self, path: Path, lease: StorageLease, enabled: bool, devices: type[Device] = Device) -> None:
        self._path = path
        self._storage = lease
        self._enabled = enabled
        self._devices = devices
        self._lock = env().lock()
        self._file_lock = env().lock()
        self._device: Device | None = None
        self._device_name = self._error = ""
        # The lease that a leader may rely on, and its successor after a revocation, until the zone records that.
        self._active = self._offered = ""
        with suppress(OSError, ValueError, TypeError):
            self._active, self._device_name = json.loads(env().read_bytes(path))
        self._stored = self._active, self._device_name
        # Whether a killed agent without a lease may have left the device running.
        self._orphaned = bool(self._device_name) and not self._active
        # The lease whose predecessors have been removed from the storage.
        self._sole = ""
        # Whether the leader wants the watchdog armed, and when the release of the lease began.
        self._wanted = bool(self._active)
        self._releasing: float | None = None
        self._renewed = -LEASE_S
        self._expired = False

    @property
    def armed(self) -> bool:
        """Whether the node holds a lease."""
        return bool(self._active)

    def disable(self) -> None:
        """Begin to release the lease for good."""
        self._enabled = False

    def describe(self, report: Report) -> Report:
        """Add the watchdog's fields to a report."""
        with self._lock:
            timeout = self._device.timeout if self._device else 0
            lease = "" if self._releasing is not None else self._offered or self._active
            return replace(report, lease=lease, watchdog_timeout=timeout, watchdog_error=self._error)

    def obey(self, order: Order) -> None:
        """Take the leader's renewal, and its acknowledgement of a new or released lease."""
        with self._lock:
            if not 0 < order.confirmed <= env().now():
                return
            self._renewed = max(self._renewed, order.confirmed)
            # A lease that this agent does not know must leave the zone first: revoking it would not stop the feeding.
            self._wanted = order.arm and bool(self._active or not order.lease)
            if self._releasing is not None:
                if not order.lease and self._releasing < order.seen <= env().now():
                    self._released()
            elif self._offered and order.lease == self._offered:
                self._active, self._offered = self._offered, ""

    def feed(self, has_vms: bool) -> None:
        """Feed, start or stop the device. A node without VMs needs no lease, so it survives any outage."""
        with self._lock:
            wanted = self._enabled and self._wanted
            if self._active and (self._error or not wanted) and self._releasing is None:
                self._releasing = env().now()
            if self._orphaned and self._devices.is_running(self._device_name):
                self._feed_device()
            self._orphaned = False
            if not self._active and not wanted:
                self.stop_device()
                self._error = ""
            elif not self._active or not has_vms or env().now() - self._renewed < LEASE_S:
                self._expired = False
                self._feed_device()
            elif self._device is None and not self._devices.is_running(self._device_name):
                # The lease has outlasted a reboot, and a VM has started before the agent.
                self._feed_device()
            elif self._device is not None and not self._expired:
                self._expired = True
                log("Neither the leader nor the storage renews the lease: the watchdog will reset this node.", ERROR)

    def stop_device(self) -> None:
        """Stop the device, whatever the state of the lease."""
        if self._device is not None:
            self._device.stop()
            self._device = None

    def renew(self) -> None:
        """Create, renew or release the lease on the storage. Blocks while the storage hangs."""
        with self._lock:
            active, offered, began = self._active, self._offered, env().now()
        lease = replace(self._storage, name=active)
        try:
            if not active:
                if self._device is not None and self._enabled and self._wanted:
                    self._acquire()
            elif offered:
                # The active lease is revoked, and the zone may record its successor by now.
                return
            elif self._releasing is not None or lease.is_released():
                lease.release()
                with self._lock:
                    if self._active == active:
                        self._released()
            else:
                if self._sole != active:
                    # An outdated record in the zone must not name a lease that can still be revoked.
                    lease.remove_others()
                    self._sole = active
                lease.renew()
                with self._lock:
                    self._renewed = max(self._renewed, began)
        except OSError as error:
            if active and error.errno in (errno.ENOENT, errno.ESTALE):
                self._offer(lease)

    def store(self) -> None:
        """Record the lease and the device, so that the next agent continues with them."""
        with self._file_lock:
            active = self._active
            if (active, self._device_name) != self._stored:
                self._write(active)

    def _feed_device(self) -> None:
        # Opening the device feeds it, so a restarted agent opens it only once it may.
        if self._device is None:
            try:
                self._device = self._devices.open(WATCHDOG_S, self._device_name)
            except OSError as error:
                self._error = str(error)
                return
            self._device_name, self._error = self._device.name, ""
        self._device.feed()

    def _create(self) -> StorageLease:
        lease = replace(self._storage, name=secrets.token_hex(8))
        lease.create()
        return lease

    def _acquire(self) -> None:
        began, lease = env().now(), self._create()
        lease.remove_others()
        with self._file_lock:
            self._write(lease.name)
            with self._lock:
                if self._device is None or not self._enabled:
                    return
                self._active, self._renewed = lease.name, max(self._renewed, began)
        log(f"The watchdog {self._device_name} is armed.", NOTICE)

    def _offer(self, revoked: StorageLease) -> None:
        """Prepare a successor for a revoked lease. Renewing it before the leader agrees would undo the revocation."""
        with suppress(OSError):
            lease = self._create()
            # The lease may only have seemed revoked, while the storage was not mounted.
            revoked.invalidate()
            with self._lock:
                if self._active == revoked.name:
                    self._offered = lease.name

    def _released(self) -> None:
        self._active, self._offered, self._releasing = "", "", None
        log("The watchdog is disarmed.", NOTICE)

    def _write(self, lease: str) -> None:
        state = lease, self._device_name
        env().write_durably(self._path, json.dumps(state).encode())
        self._stored = state
