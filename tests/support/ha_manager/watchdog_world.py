# SPDX-License-Identifier: Apache-2.0
"""The real Watchdog, Leases and StorageLease in a simulated cloud of one node and three front-ends.

The clocks, the device, the network and the zone are fakes. The storage is a directory that can be made unreachable.
"""

from __future__ import annotations

from concurrent.futures import Future, wait
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Lock
from types import SimpleNamespace
from urllib.parse import urlsplit

from ansible_collections.nebula.ha.plugins.daemons.lib.attributes import PAUSE_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import leases
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import watchdog
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.lease import DIRECTORY, StorageLease
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.service import RELEASE_TIMEOUT_S
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment, env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.hosts import LEASE_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.monitor import Link, Sample
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState

from .model.agent import Device
from .model.tasks import installed

NODE = "node1"
FRONTENDS = ("fe1", "fe2", "fe3")
UNRESPONSIVE_S = 8
BOOT_S = 15


class NoResponseError(CallError):
    def __init__(self):
        Exception.__init__(self, "no response")


class Executor:
    """A synchronous executor. Storage calls hang while the storage is down, and finish when it returns."""

    def __init__(self, world):
        self.world = world

    def __enter__(self):
        return SimpleNamespace(map=map)

    def __exit__(self, *_failure):
        return None

    def submit(self, work, lease):
        future = Future()
        self.world.pending.append((future, partial(work, lease)))
        self.world.serve_storage()
        return future


class Frontend(Environment):
    """A simulated oned, and the part of the HA manager that drives Leases as fencing.py does."""

    def __init__(self, world, name):
        super().__init__()
        self.world, self.name = world, name
        self.term, self.leads, self.session = 1, False, ""
        self.isolated = False
        self.restart()

    def now(self):
        return self.world.now

    def wait(self, futures, _timeout):
        return wait(futures, 0)

    def pool(self, _workers):
        return Executor(self.world)

    def read_text(self, _leads):
        return "1" if self.leads else None

    def client(self, endpoint, *_more):
        return self.world.frontends[urlsplit(endpoint).hostname]

    def restart(self, enabled=True):
        peers = {name: name for name in FRONTENDS if name != self.name}
        settings = {"frontends": peers, "share": str(self.world.share), "watchdog": enabled}
        config = Config(f"http://{self.name}:2633/RPC2", self.name, {NODE: NODE}, {}, (), "", Policy(), **settings)
        self.links = {NODE: Link()}
        with installed(self):
            self.leases = leases.Leases(config, self, self)
        self.sample, self.contact = None, self.world.now

    def raft_status(self):
        if env() is not self and (self.isolated or env().isolated):
            raise NoResponseError
        return SimpleNamespace(state=ServerState.LEADER if self.leads else ServerState.FOLLOWER, term=self.term)

    def call(self, method, *_arguments):
        if method == "one.zone.info":
            pause = "operator 1" if self.world.paused else ""
            return f"<ZONE><TEMPLATE><{PAUSE_ATTRIBUTE}>{pause}</{PAUSE_ATTRIBUTE}></TEMPLATE></ZONE>"
        template = f"<TEMPLATE><{LEASE_ATTRIBUTE}>{self.world.record}</{LEASE_ATTRIBUTE}></TEMPLATE>"
        host = f"<ID>0</ID><NAME>{NODE}</NAME><STATE>2</STATE><CLUSTER_ID>0</CLUSTER_ID><HOST_SHARE/>{template}"
        return f"<HOST_POOL><HOST>{host}</HOST></HOST_POOL>"

    def update_host(self, _number, attributes):
        if self.isolated:
            raise NoResponseError
        self.world.record = attributes[LEASE_ATTRIBUTE]
        if self.world.loses_responses:
            raise NoResponseError

    def converse(self):
        world, link = self.world, self.links[NODE]
        if not world.up or self.name in world.cut:
            self.sample = None
            return
        self.contact = world.now
        if world.agent is None:
            self.sample, link.absent = None, link.absent or world.now
            return
        world.agent.obey(self.leases.order(NODE, self.sample))
        report = world.agent.describe(Report(clock=world.uptime()))
        self.sample = link.sample = Sample(report, world.now, world.now)
        link.absent = None

    def manage(self):
        world, lease = self.world, self.leases.current().get(NODE)
        silence = world.now - self.contact
        if lease and lease.revoked and not silence:
            self.leases.request(NODE, False)
        elif lease and silence >= UNRESPONSIVE_S and not world.paused:
            if lease.expired:
                assert not world.has_vms, f"{self.name} considers the node reset while it runs a VM"
                world.fenced.append(world.now)
            elif not lease.revoked:
                self.leases.request(NODE, True)

    def update(self):
        with installed(self), suppress(CallError):
            self.leases.update()


class World:
    """The simulated node, front-ends and storage. Time passes in steps of one second."""

    def __init__(self, directory: Path):
        self.now = 1000.0
        self.share, self.state = directory / "share", directory / "watchdog.json"
        (self.share / DIRECTORY).mkdir(parents=True)
        # The host attribute in which OpenNebula stores the node's watchdog lease.
        self.record = ""
        self.paused = self.loses_responses = False
        self.managers = self.storage = self.node_storage = True
        # The front-ends that cannot reach the node.
        self.cut = set()
        self.pending = []
        # The times at which the watchdog reset the node, and at which a leader concluded that it had.
        self.resets, self.fenced = [], []
        self.shuffle = lambda _parts: None
        # The node's environment, which a test installs.
        self.node = SimpleNamespace(
            now=self.uptime, lock=Lock, write_durably=Path.write_bytes, read_bytes=Path.read_bytes
        )
        self.frontends = {name: Frontend(self, name) for name in FRONTENDS}
        self.leader = self.frontends["fe1"]
        self.leader.leads = True
        self.lose_power(boot_s=0)

    def uptime(self):
        return self.now - self.booted + 5

    @property
    def up(self):
        return self.now >= self.booted

    def lose_power(self, boot_s=BOOT_S):
        self.device, self.agent, self.has_vms = Device(self), None, False
        self.booted = self.starts = self.now + boot_s
        self.stopping = None

    def start_agent(self, enabled=True):
        self.agent = watchdog.Watchdog(self.state, StorageLease(self.share, NODE, ""), enabled, self.device)
        self.starts = self.stopping = None
        self.agent.feed(self.has_vms)
        for frontend in self.frontends.values():
            frontend.sample = None

    def kill_agent(self, restart_s=2):
        if self.agent:
            self.device.abandon()
            self.agent, self.starts = None, self.now + restart_s

    def stop_agent(self):
        if self.agent and not self.stopping:
            self.agent.disable()
            self.stopping = self.now

    def elect(self, name, deposed=False):
        """Change the leader. A deposed one is cut off from its peers, and believes that it still leads."""
        term = max(frontend.term for frontend in self.frontends.values()) + 1
        for frontend in self.frontends.values():
            frontend.isolated = deposed and frontend is self.leader and frontend.name != name
            if not frontend.isolated:
                frontend.term, frontend.leads = term, frontend.name == name
                frontend.links, frontend.sample, frontend.contact = {NODE: Link()}, None, self.now
        self.leader = self.frontends[name]

    def serve_storage(self):
        while self.storage and self.pending:
            future, work = self.pending.pop(0)
            try:
                future.set_result(work())
            except OSError as error:
                future.set_exception(error)

    def _feed(self):
        if self.agent:
            self.agent.feed(self.has_vms)
        if self.agent and self.stopping and not self.agent.armed:
            self.agent.stop_device()
            self.agent.store()
            self.agent = None
        elif self.agent and self.stopping and self.now - self.stopping >= RELEASE_TIMEOUT_S:
            self.kill_agent()

    def _renew(self):
        if self.agent and self.storage and self.node_storage:
            self.agent.renew()

    def _store(self):
        if self.agent:
            self.agent.store()

    def run(self, seconds):
        for _second in range(seconds):
            self.now += 1
            if self.device.has_fired():
                self.resets.append(self.now)
                self.lose_power()
            if self.starts is not None and self.now >= self.starts:
                self.start_agent()
            parts = [self._feed, self._renew, self._store, self.serve_storage]
            for frontend in self.frontends.values():
                if self.managers and frontend.leads:
                    parts += [frontend.converse, frontend.update] if self.now % 2 else [frontend.converse]
            self.shuffle(parts)
            for part in parts:
                part()
            for frontend in self.frontends.values():
                if self.managers and frontend.leads:
                    frontend.manage()

    def set_managers(self, running):
        if running and not self.managers:
            for frontend in self.frontends.values():
                frontend.restart()
        self.managers = running
