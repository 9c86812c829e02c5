# SPDX-License-Identifier: Apache-2.0
"""The hosts, their network and Raft. Each of the three front-ends runs the real HA manager."""

from __future__ import annotations

from collections import Counter
from functools import partial
from pathlib import Path
from random import Random

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import DEPLOY_SCRIPT, Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.holds import ZONE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.service import HaManager

from .agent import Agent, Device
from .api import Api
from .cloud import BOOT_S, TICK_S, Cloud, Host
from .frontend import Frontend
from .tasks import Clock, Signal

SESSION = "oneadmin:secret"
# A fencing that has begun may still hit a host that has worked for this long. A watchdog takes longer.
LATE_S, LATE_RESET_S = 16, 50
# Faults that together last no longer than this justify no fencing.
BRIEF_S = 4


class Manager(HaManager):
    """Lets the world see the manager's actions, and why it says that VMs are down."""

    def __init__(self, world, config):
        super().__init__(config, lambda: SESSION)
        self._world = world

    def _decide(self, state):
        found = super()._decide(state)
        self._world.down = {guest.id: why for guest, why in found.down}
        return found

    def _prepare(self, step, state):
        self._world.actions[step.action] += 1
        return super()._prepare(step, state)


class IdlePause(Signal):
    """The pause between two polls, which lasts longer while nothing happens. That saves most of the CPU time."""

    def wait(self, timeout):
        world, cloud = self._process.world, self._process.world.cloud
        end = cloud.now + min((cloud.now - cloud.changed) * world.laziness, 16)
        while not super().wait(timeout) and cloud.changed + TICK_S < cloud.now < end:
            timeout = TICK_S


class World:
    """`setup` names the fencing methods (bmc, ceph, watchdog) and the options that differ from the defaults."""

    def __init__(self, seed, setup):
        self.random, self.setup = Random(seed), setup
        random, shared = self.random, "shared hosts" in setup
        self.cloud = cloud = Cloud(random, 3 if shared else random.choice((3, 3, 4)), random.choice((4, 6)), setup)
        self.frontends = [cloud.hosts[n] if shared else Host(10 + n, f"fe{n}") for n in range(3)]
        self.hosts = list(dict.fromkeys([*cloud.hosts.values(), *self.frontends]))
        self.by_address = {key: host for host in self.hosts for key in (host.name, *host.addresses)}
        self.clock, self.api = Clock(cloud.now), Api(cloud)
        self.policy = Policy(reports="report" in setup, boot_timeout=240)
        self.latency, self.laziness = random.choice((0.004, 0.02, 0.1)), random.choice((0, *[0.5] * 4, *[1] * 11))
        self.leader, self.term, self.elected = None, 0, 0
        # The end of each fault of the whole cloud, and the events that wait for a number of moments around writes.
        self.faults, self.armed = {}, []
        # The last report of each host that the leader has received, and the hosts whose last packet was lost.
        self.heard, self._dropped = {}, set()
        self.actions, self.down = Counter(), {}
        for host in self.hosts:
            host.device = Device(self.clock)
        for host in self.frontends:
            host.files = {self.configure(host).agent_keys / node.name: node.key for node in cloud.hosts.values()}
            host.files[Path(DEPLOY_SCRIPT)] = b"nebula_repeated_deploy.sh"

    def configure(self, host):
        nodes = {node.name: node.addresses[0] for node in self.cloud.hosts.values()}
        peers = {peer.name: peer.addresses[0] for peer in self.frontends if peer is not host}
        return Config(
            *(f"http://{host.name}:2633/RPC2", Path("leads"), nodes),
            {name: {"ip": name} for name in nodes if "bmc" in self.setup},
            *(tuple(peers), "program", self.policy, Ceph("ceph.conf", "one", "one") if self.cloud.has_ceph else None),
            frontends=peers,
            name=host.name,
            share="/share",
            watchdog="watchdog" in self.setup,
            own_ceph=self.cloud.has_ceph and "shared hosts" in self.setup,
            networks={"management": nodes},
            relieves="mitigation" in self.setup,
        )

    def has(self, fault):
        return self.faults.get(fault, 0) > self.cloud.now

    def connects(self, one, other):
        """Return whether two hosts' kernels exchange packets."""
        if one is other:
            return one.up
        cut = "link" in one.faults or "link" in other.faults or one.cut_from is other or other.cut_from is one
        return one.up and other.up and not cut

    def drops(self, host):
        """Return whether a bad link loses an exchange. It never loses two in a row, so the host counts as healthy."""
        if "loss" in host.faults and host not in self._dropped and self.random.random() < 0.5:
            self._dropped.add(host)
            return True
        self._dropped.discard(host)
        return False

    def lag(self, host):
        """Return how long a host takes to respond."""
        if "slow" in host.faults:
            return self.random.uniform(0, 4)
        return 4 * self.drops(host) if "loss" in host.faults else 0

    def delay(self, host):
        """Return how long a call to oned takes."""
        return self.random.random() * (1.0 if "slow" in host.faults else self.latency)

    def at_write(self):
        self.armed = [(left - 1, event) for left, event in self.armed]
        due = [event for left, event in self.armed if left == 0]
        for event in due:
            event()
            self.refresh()
        return bool(due)

    def check_fencing(self, host, how, late=LATE_S):
        self.cloud.note(f"  {host.name} is {how}")
        # A fencing that has taken effect is completed in any case. The zone records a blocklisting in advance.
        if host.mark != "off" and not host.blocklisted:
            assert self.cloud.now - host.last_bad <= late, f"the healthy {host.name} is {how}"
            assert host.last_fault - host.first_fault >= BRIEF_S, f"{host.name} is {how} for a brief fault"

    def kill_oned(self, host, seconds):
        host.faults["oned"], host.serves = self.cloud.now + seconds, False

    def _advance(self, host):
        """Let a host's faults end, its watchdog fire, and its reboot proceed."""
        now = self.cloud.now
        if host.up and host is not self.leader and "hang" not in host.faults:
            host.leads = None
        if host.faults:
            had_power = "power" not in host.faults
            host.faults = {fault: end for fault, end in host.faults.items() if end > now}
            host.cut_from = host.cut_from if "route" in host.faults else None
            if not had_power:
                host.power_on(now + BOOT_S)
        for vm in sorted(host.domains)[:1] if host.reboots_at and "hang" not in host.faults else ():
            host.end(vm, "stopped")
        # A watchdog rightly resets a host that has lost both its storage and the leader.
        kept = host.storage_changed if host.has_storage else now, host.last_unled
        if host.device.has_fired() and now - min(kept) > LATE_RESET_S:
            self.check_fencing(host, "reset by its watchdog", LATE_RESET_S)
        if 0 < host.reboots_at <= now or host.device.has_fired():
            self.cloud.note(f"  {host.name} resets")
            host.power_off()
            host.power_on(now + self.random.choice((12, BOOT_S)))
        was_up, host.up = host.up, host.powered and now >= host.booted
        # libvirt starts after the agent, and may follow it at once.
        if host.up and not was_up and (delay := self.random.choice((0, 0, 2, 4, 12))):
            host.faults.setdefault("libvirt", now + delay)
        has_storage = host.up and "storage" not in host.faults and "nas" not in host.faults
        if has_storage != host.has_storage or not host.up:
            host.has_storage, host.storage_changed = has_storage, now
        host.held &= not has_storage or host.blocklisted
        if host.up and "hang" not in host.faults:
            self._run_programs(host)

    def _run_programs(self, host):
        if host.id in self.cloud.hosts:
            # The unit starts a killed agent again even if it is being stopped.
            if not (host.agent and host.agent.is_alive()) and (host.device.deadline or "agent" not in host.faults):
                host.faults.pop("agent", None)
                host.agent = Agent(self, host)
            if host.agent and host.agent.is_alive():
                host.agent.tick()
        if host in self.frontends and not (host.manager and host.manager.is_alive()) and "manager" not in host.faults:
            host.manager = Frontend(self, host)
            host.manager.finished = IdlePause(host.manager)
            host.manager.start(partial(lambda config: Manager(self, config).run(), self.configure(host)))
            self.heard = {} if host is self.leader else self.heard

    def _has_quorum(self, host):
        return host.serves and any(one.serves and self.connects(host, one) for one in self.frontends if one is not host)

    def refresh(self):
        """Derive what the faults imply, and elect a leader."""
        cloud = self.cloud
        for host in self.frontends:
            host.serves = host.up and not ("oned" in host.faults or "hang" in host.faults or host.is_stopped(ZONE))
        if self.leader and not self._has_quorum(self.leader):
            cloud.note(f"  {self.leader.name} loses the leadership")
            cloud.kill_drivers()
            self.leader, self.heard, self.elected = None, {}, cloud.now + self.random.choice((2, 2, 6, 20))
        if not self.leader and cloud.now >= self.elected and (fit := list(filter(self._has_quorum, self.frontends))):
            self.leader, self.term = self.random.choice(fit), self.term + 1
            self.leader.leads = str(self.term)
            cloud.note(f"  {self.leader.name} leads")
        for host in self.hosts:
            host.reachable = bool(self.leader) and self.connects(self.leader, host) and "hang" not in host.faults
            if not host.reachable or "manager" in self.leader.faults or host.key != b"key":
                host.last_unled = cloud.now
            host.blocklisted = f"{host.client.partition(':')[0]}:0/0" in cloud.blocklist
            cuts = sum(one.cut_from is host or host.cut_from is one for one in self.frontends)
            is_cut = cuts > 1 or not host.faults.keys().isdisjoint(("link", "hang", "storage"))
            if is_cut or not host.up or host.disk_failed:
                host.last_bad = cloud.now
            if host.faults or cuts or host.last_bad == cloud.now:
                host.first_fault = host.first_fault if cloud.now - host.last_fault <= LATE_S else cloud.now
                host.last_fault = cloud.now

    def tick(self):
        cloud = self.cloud
        self.clock.run(cloud.now + TICK_S)
        cloud.now += TICK_S
        for host in self.hosts:
            self._advance(host)
        self.refresh()
        if self.leader:
            cloud.schedule()
            cloud.run_drivers()
            for host in cloud.hosts.values():
                if host.status != 2 and (
                    host.probe_due <= cloud.now if host.probe_due else self.random.random() < 0.06
                ):
                    cloud.probe(host)
