# SPDX-License-Identifier: Apache-2.0
"""A node agent: its real watchdog and its real leases on mitigations, with reports from the modelled host."""

from __future__ import annotations

import errno
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.lease import WATCHDOG_S, StorageLease
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import CEPH, SHARE, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.watchdog import Watchdog
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide import holds
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import install
from ansible_collections.nebula.ha.plugins.module_utils._gray import model as gray

from .tasks import Process, installed


class Files(Process):
    """A program that keeps its files in its host's `files`."""

    def read_bytes(self, path):
        if path not in self.host.files:
            raise FileNotFoundError(path)
        return self.host.files[path]

    def write_durably(self, path, content):
        self.host.files[path] = content


class Device:
    """The kernel's watchdog. Opening feeds it, and so does a close without the magic character."""

    name, timeout = "watchdog0", WATCHDOG_S

    def __init__(self, clock):
        self._clock, self.deadline, self.held = clock, None, False

    def open(self, _timeout, _preferred):
        assert not self.held
        self.held = True
        self.feed()
        return self

    def is_running(self, name):
        return name == self.name and self.deadline is not None

    def has_fired(self):
        return self.deadline is not None and self.deadline <= self._clock.now

    def feed(self):
        self.deadline = self._clock.now + self.timeout

    def stop(self):
        self.deadline, self.held = None, False

    def abandon(self):
        if self.held:
            self.feed()
        self.held = False


@dataclass(frozen=True)
class MemoryLease(StorageLease):
    """A lease in the dict `share`, as valid, revoked or released."""

    def create(self):
        self.share[self.name] = "valid"

    def renew(self):
        if self.share.get(self.name) != "valid":
            raise OSError(errno.ENOENT, "revoked")

    def release(self):
        if not self.is_released():
            self.renew()
            self.share[self.name] = "released"

    def is_released(self):
        return self.share.get(self.name) == "released"

    def invalidate(self):
        if self.is_released():
            raise OSError(errno.ENOTEMPTY, "released")
        if self.name in self.share:
            self.share[self.name] = "revoked"

    def revoke(self):
        self.invalidate()
        if self.name not in self.share:
            raise OSError(errno.ENOENT, "replaced")

    def remove_others(self):
        for name in self.share.keys() - {self.name}:
            del self.share[name]


class Agent(Files):
    def __init__(self, world, host):
        super().__init__(world.clock, host)
        self._world, self._kind, self.watchdog = world, CEPH if world.cloud.has_ceph else SHARE, None
        if "watchdog" in world.setup:
            install(self)
            lease = MemoryLease(host.leases, host.name, "")
            self.watchdog = Watchdog(Path("watchdog.json"), lease, True, host.device)

    def tick(self):
        """Feed the watchdog. An agent that is told to stop first releases its lease."""
        host, watchdog = self.host, self.watchdog
        host.holds = holds.expire(host.holds, self.now()) if host.holds else {}
        if watchdog:
            install(self)
            if "agent" in host.faults:
                watchdog.disable()
            if host.has_storage and not host.disk_failed:
                watchdog.renew()
                watchdog.store()
            watchdog.feed(bool(host.domains))
        self.killed = "agent" in host.faults and not (watchdog and watchdog.armed)

    def answer(self, order):
        host, now = self.host, self.clock.now
        if order.advice:
            host.holds = holds.follow(host.holds, holds.Advice(**order.advice), self.now())
            for measure in holds.list_in_force(host.holds):
                is_route = holds.kind_of(measure) in holds.ROUTING
                assert is_route or host.was_gray, f"the healthy {host.name} has the mitigation {measure}"
        seconds = now - host.storage_changed + 0.1
        report = Report(
            self.now(),
            frozenset(host.domains),
            frozenset([vm for vm, outcome in host.outcomes.items() if outcome == "stopped"]),
            frozenset([vm for vm, outcome in host.outcomes.items() if outcome == "failed"]),
            settled="slow" not in host.faults or self._world.random.random() < 0.7,
            shutting_down=bool(host.reboots_at),
            drivers_idle=bool(host.reboots_at),
            disk_failed=host.disk_failed and now - host.disk_failed,
            storage={self._kind: seconds if host.has_storage else -seconds},
            held=host.held,
            survey=self._survey() if order.advice else {},
            relief=holds.list_in_force(host.holds),
        )
        if self.watchdog:
            with installed(self):
                self.watchdog.obey(order)
                report = self.watchdog.describe(report)
        return report

    def _survey(self):
        host, paths = self.host, {}
        for peer in self._world.cloud.hosts.values():
            if not self._world.connects(host, peer) or "hang" in peer.faults:
                paths[peer.name] = vars(gray.Path(silent_s=10, outages=1))
            elif peer is not host and "loss" in host.faults | peer.faults:
                paths[peer.name] = vars(gray.Path(loss=0.36, lossy_seconds=8, lost=23))
        ports = [{"name": "eth0", "errors": 0.2 * ("loss" in host.faults)}]
        link = {"interface": "eth0", "mtu": 1500, "paths": paths, "hosts": 0, "ports": ports}
        disk = {"osd": host.id, "latency_ms": 900 if "slow disk" in host.faults else 5, "samples": 10, "iops": 5}
        disks = [disk] * (not host.is_stopped(holds.OSD, holds.DISK))
        return {"time": self.clock.now, "links": {gray.MANAGEMENT: link}, "disks": disks}
