"""Host monitoring on the leader: when each node is probed, and how the result changes its state."""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Protocol

from .api import Refused
from .cloud import DISABLED, ERROR, INIT, MONITORED, OFFLINE, Host
from .guests import Change, Guest
from .lifecycle import apply_probe
from .log import Log
from .probe import ProbeError, Report
from .store import RecordError, StoreError
from .template import merge

DRIVERS = ("kvm", "qemu")
MAX_SAMPLES = 360
# Every third probe synchronizes the state of all VMs (SYNC_STATE_VM in monitord.conf).
FULL_EVERY = 3
IDLE_S = 3600.0


@dataclass(frozen=True)
class Times:
    """The monitoring intervals measured on the real oned, in seconds.

    A node is lost after `lost` without a response, is retried `retry` after an error, and has its document renewed
    every `renew`. Between renewals only the monitoring data changes, which creates no log record.
    """

    interval: float
    lost: float
    retry: float
    renew: float

    @classmethod
    def of(cls, interval: float) -> Times:
        return cls(interval, 3 * interval, 3.25 * interval, 10 * interval)


class Zone(Protocol):
    def leading(self) -> int | None:
        """Return the term in which this server is the leader, or None."""

    def hosts(self) -> list[Host]: ...
    def change_host(self, oid: int, change: Callable[[Host], Host | None]) -> None:
        """Apply `change` to the host as it is stored now, and store the result, unless it is None."""

    def guests(self) -> list[Guest]: ...
    def change_guest(self, oid: int, change: Change) -> Guest | None:
        """Apply `change` to the VM as it is stored now, and store the result, unless it is None."""


@dataclass
class _Watch:
    due: float
    heard: float
    renewed: float
    busy: bool = False
    reports: int = 0


def _in_thread(interval: Callable[[], None]) -> None:
    threading.Thread(target=interval, name="look", daemon=True).start()


class Monitor:
    """Runs each probe in its own thread, so that an unresponsive node does not delay the others."""

    def __init__(
        self,
        zone: Zone,
        log: Log,
        probe_node: Callable[[str], Report],
        times: Times,
        now: Callable[[], float] = time.monotonic,
        begin: Callable[[Callable[[], None]], None] = _in_thread,
    ) -> None:
        self._zone, self._log, self._probe_node, self._times, self._now, self._begin = (
            zone,
            log,
            probe_node,
            times,
            now,
            begin,
        )
        self._term: int | None = None
        self._watches: dict[int, _Watch] = {}
        self._measured: dict[int, deque[str]] = {}
        self._wake = threading.Event()

    def start(self) -> None:
        threading.Thread(target=self._run, name="monitor", daemon=True).start()

    def wake(self) -> None:
        """Signal that the hosts or the leader may have changed."""
        self._wake.set()

    def measured(self, oid: int) -> list[str]:
        return list(self._measured.get(oid, ()))

    def _run(self) -> None:
        while True:
            self._wake.clear()
            try:
                wait = self.round()
            except StoreError as error:
                self._log.write("InM", "E", f"The hosts cannot be read: {error}")
                wait = 1.0
            self._wake.wait(wait)

    def round(self) -> float:
        """Start the probes that are due. Return the seconds until the next one."""
        now, term = self._now(), self._zone.leading()
        if term != self._term:
            self._term, self._watches = term, {}
        if term is None:
            return IDLE_S
        hosts = {host.oid: host for host in self._zone.hosts()}
        for gone in set(self._measured) - set(hosts):
            self._measured.pop(gone)
        watched = [oid for oid, host in hosts.items() if host.im_mad in DRIVERS and host.state != OFFLINE]
        new = _Watch(now, now, now - self._times.renew)
        self._watches = {oid: self._watches.get(oid) or replace(new) for oid in watched}
        for oid, watch in self._watches.items():
            if watch.due <= now and not watch.busy:
                watch.busy = True
                self._begin(partial(self._monitor_host, hosts[oid], watch))
        return min((watch.due - now for watch in self._watches.values() if not watch.busy), default=IDLE_S)

    def _monitor_host(self, host: Host, watch: _Watch) -> None:
        try:
            before = self._zone.guests()
            try:
                report = self._probe_node(host.name)
            except ProbeError as error:
                if self._record_failure(host, watch, str(error)):
                    self._update_vms(host, before, None)
            else:
                self._record_success(host, watch, report)
                self._update_vms(host, before, report.domains, watch.reports % FULL_EVERY == 0)
                watch.reports += 1
        except (Refused, StoreError, RecordError) as error:
            self._log.write("InM", "W", f"What was found on host {host.name} ({host.oid}) is not kept: {error}")
        finally:
            watch.busy = False
            self._wake.set()

    def _record_success(self, host: Host, watch: _Watch, report: Report) -> None:
        now = self._now()
        watch.heard, watch.due = now, now + self._times.interval
        self._measured.setdefault(host.oid, deque(maxlen=MAX_SAMPLES)).append(
            report.measured(host.oid, int(time.time()))
        )
        stale = now - watch.renewed >= self._times.renew

        def change(known: Host) -> Host | None:
            if known.state == OFFLINE or (known.state in {MONITORED, DISABLED} and not stale):
                return None
            return report.into(known)

        self._zone.change_host(host.oid, change)
        if stale:
            watch.renewed = now

    def _update_vms(self, host: Host, before: list[Guest], domains: tuple[str, ...] | None, full: bool = False) -> None:
        """Apply a probe's result to the VMs that did not change during the probe."""
        for guest in before:
            new = apply_probe(guest, host.oid, domains, int(time.time()), full)
            if new is not None:
                self._zone.change_guest(guest.oid, lambda now, old=guest, new=new: new if now == old else None)  # type: ignore[misc]

    def _record_failure(self, host: Host, watch: _Watch, why: str) -> bool:
        """Record a failed probe. Return whether the host is now lost."""
        now = self._now()
        if host.state not in {INIT, ERROR} and now - watch.heard < self._times.lost:
            watch.due = now + self._times.interval
            return False
        watch.due = now + self._times.retry
        self._log.write("InM", "E", f"Host {host.name} ({host.oid}) cannot be monitored: {why}")
        text = f"{time.strftime('%a %b %d %H:%M:%S %Y')} : Error monitoring Host {host.name} ({host.oid}): "

        def change(known: Host) -> Host | None:
            if known.state in {ERROR, DISABLED, OFFLINE}:
                return None
            return replace(known, state=ERROR, template=merge(known.template, [("ERROR", text)]))

        self._zone.change_host(host.oid, change)
        return True
