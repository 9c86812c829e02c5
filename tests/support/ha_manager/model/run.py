# SPDX-License-Identifier: Apache-2.0
"""One run of the model: random faults and commands, then recovery, with the invariants checked at every tick."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from random import Random

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.admission import select_to_close, select_to_open
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import DESIRED_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.notes import plan_notes
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    Action,
    ClusterState,
    Decision,
    Policy,
)
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import DOWN, RECORD

from .cloud import (
    BOOT_POWEROFF,
    BUSY,
    EPILOG_FAILURE,
    LONG,
    MIGRATE,
    MIGRATIONS,
    MONITORED,
    OFF,
    RESUMED,
    RUNNING,
    STOPS,
    TERMINATED,
    TICK_S,
    UNDEPLOYED,
    UP,
    USER,
    Cloud,
    Host,
    Vm,
)
from .leader import BOOT_S, WATCHDOG_S, Leader

POLICY = Policy(reports=False)
FENCING = (("bmc",), ("ceph",), ("watchdog",), ("bmc", "ceph"), ("bmc", "watchdog"))
# The fault "link" cuts a host off from all front-ends, and "route" from the leader only.
HOST_FAULTS = ("power", "link", "route", "hang", "storage", "bmc", "libvirt", "agent")
EVENTS = (*HOST_FAULTS, "disk", "reboot", "site", "nas", "pause", *["leader", "crash", "shutdown", "poweroff"] * 2)
EVENTS += ("resume", "resume", "resume", "migrate", "migrate", "backup", "backup")
EVENTS += ("operation", "operation", "operation", "cold migration")
EVENTS += ("create", "create", "create", "terminate", "terminate", "driver", "ssh")
# The ways in which a VM and its record part, and an owner who resumes whatever is listed as off.
SEPARATIONS = ("virsh", "unbegun", "recover", "undeploy")
EVENTS += (*SEPARATIONS, "blind resume", "blind resume")
MAX_VMS = 9
# The time after which the status must name a VM that has stopped running.
REPORT_S = 12
FAULT_TICKS = 90
# Long enough for a node that never boots to be fenced again.
RECOVERY_S = 2400


class Run:
    """The cloud, its leader and the faults of one seed."""

    def __init__(self, seed: int) -> None:
        self.random = random = Random(seed)
        self.fencing = FENCING[seed % len(FENCING)]
        self.cloud = Cloud(random, random.choice((3, 3, 4)), 6, random.choice((2, 3, 6)))
        self.leader = Leader(self.cloud, self.fencing)
        # When the next leader takes over, and when the pause ends.
        self.elected = self.resumed = 0
        self.actions: Counter[Action] = Counter()
        self._down: dict[int, str] = {}
        # The VMs that were off at the HA manager's last decision, and for which it planned no step.
        self._waited: set[int] = set()
        # Since when the leader has seen each VM that should run without a working QEMU.
        self._absent: dict[int, int] = {}

    def play(self) -> None:
        """Inject faults, end them except perhaps one power loss, and wait for the VMs."""
        cloud, random = self.cloud, self.random
        # Each run uses only some kinds of events, so that the same kinds coincide more often.
        events, rate = random.sample(EVENTS, random.randint(4, 14)), random.choice((0.1, 0.25, 0.5))
        for _tick in range(random.randint(10, FAULT_TICKS)):
            while random.random() < rate:
                self._inject(random.choice(events))
            self._tick("leader" in events)
        dead = random.choice([None, *cloud.hosts.values()])
        for host in cloud.hosts.values():
            host.faults.clear()
            if host is dead:
                cloud.note(f"{host.name} fails permanently")
                host.faults["power"] = 2 * cloud.now
            if host is dead or host.disk_failed:
                host.power_off()
            host.power_on(cloud.now + BOOT_S)
        self.resumed, deadline, healthy_ticks = 0, cloud.now + RECOVERY_S, 0
        while healthy_ticks < 15:
            self._tick(False)
            missing = [vm for vm in cloud.placed if self._is_missing(vm, dead) or self._is_stuck(vm, dead)]
            missing += [vm for vm in cloud.vms if self._is_misrecorded(vm)]
            healthy_ticks = 0 if missing else healthy_ticks + 1
            assert not missing or cloud.now < deadline, f"stays down ({self._down.get(missing[0].id)}): {missing[0]}"

    def _is_misrecorded(self, vm: Vm) -> bool:
        writers = self.cloud.writers(vm)
        return vm.astray and bool(writers) and (writers != [self.cloud.host(vm)] or vm.state not in (*UP, *LONG))

    def _is_stuck(self, vm: Vm, dead: Host | None) -> bool:
        hosts = (self.cloud.site(vm), self.cloud.host(vm))
        return vm.state in (*LONG, *BUSY, EPILOG_FAILURE) and vm.state != MIGRATE and dead not in hosts

    def _is_missing(self, vm: Vm, dead: Host | None) -> bool:
        cloud = self.cloud
        if not vm.protected or vm.stopped or vm.may_stay_off or cloud.writers(vm):
            return False
        if vm.boots >= POLICY.restarts and "times in a row" in self._down.get(vm.id, ""):
            return False
        return cloud.host(vm) is not dead or any(cloud.free(one) > 0 for one in cloud.hosts.values() if one is not dead)

    def _change_leader(self, seconds: int) -> None:
        self.cloud.note("the leader dies")
        self.cloud.kill_drivers()
        self.leader, self.elected = Leader(self.cloud, self.fencing), self.cloud.now + seconds

    def _inject(self, event: str) -> None:
        cloud, random, now = self.cloud, self.random, self.cloud.now
        host, vm = random.choice(list(cloud.hosts.values())), random.choice(cloud.vms)
        end = now + random.choice((4, 12, 40, 120, 400))
        cloud.note(f"{event} ({host.name}, vm{vm.id}, until {end})")
        if event in HOST_FAULTS:
            host.faults[event] = end
            if event == "power":
                host.power_off()
        elif event == "disk" and host.powered:
            host.disk_failed = host.disk_failed or now
        elif event == "reboot" and host.reachable:
            host.reboots_at = now + random.choice((4, 12, 40))
        elif event in ("site", "nas"):
            for one in cloud.hosts.values():
                # A host's NFS client that has backed off reconnects late, by at most the length of the outage.
                late = random.choice((0, 60, 200))
                one.faults["nas"] = end + (late if event == "site" else min(late, end - now))
                if event == "site":
                    one.faults["power"] = end + random.choice((0, 0, 40))
                    one.power_off()
            if event == "site":
                self._change_leader(end - now + random.choice((20, 60)))
        elif event == "leader":
            self._change_leader(random.choice((0, 8, 40)))
        elif event == "driver":
            cloud.kill_drivers()
        elif event == "ssh":
            cloud.cut_connections()
        elif event == "pause":
            self.resumed = end
        else:
            self._affect_vm(event, vm, host)

    def _affect_vm(self, event: str, vm: Vm, target: Host) -> None:
        cloud, writers = self.cloud, self.cloud.writers(vm)
        if event == "crash" and writers:
            writers[0].end(vm.id, "failed")
        elif event == "shutdown" and writers and not writers[0].reboots_at:
            writers[0].end(vm.id, "stopped")
            vm.stopped, vm.stopped_on = True, writers[0]
            # Until oned has seen a start succeed, the manager takes the guest's shutdown for an earlier one.
            vm.may_start |= vm.state not in (*UP, MIGRATE, *LONG)
        elif cloud.now < self.elected:
            return
        elif event == "poweroff" and cloud.poweroff(vm, USER, self.random.random() < 0.5):
            vm.want(stopped=True)
        elif event == "create" and len(cloud.vms) < MAX_VMS:
            cloud.create()
        elif event == "terminate" and vm.state in UP:
            cloud.terminate(vm)
            vm.want(stopped=True)
        elif event == "resume" and vm.state == OFF and not writers:
            vm.want(stopped=False)
            cloud.resume(vm, USER)
        elif event == "blind resume":
            for one in (one for one in cloud.vms if one.astray and one.state in (OFF, UNDEPLOYED)):
                cloud.resume(one, USER)
        elif event in SEPARATIONS and vm.state == RUNNING and writers == [cloud.host(vm)] != [target]:
            both = (target, *writers)
            if cloud.free(target) > 0 and all(one.reachable and not one.faults and not one.mark for one in both):
                cloud.separate(vm, target, event)
        elif event in ("backup", "operation") and vm.state in (OFF, RUNNING):
            # The manager stores the desired state only for a VM that it has seen waiting for a restart.
            vm.may_stay_off |= vm.state == OFF and vm.id not in self._waited
            (cloud.back_up if event == "backup" else cloud.begin_operation)(vm)
        elif event in ("migrate", "cold migration") and vm.state == RUNNING and not target.error:
            cloud.migrate(vm, target, USER, live=event == "migrate")
            # A migration supersedes a stop that has failed.
            vm.may_start |= vm.stop_failed and vm.state in MIGRATIONS

    def _advance(self, host: Host) -> None:
        """Let a host's faults end, its watchdog fire, and its reboot proceed."""
        now = self.cloud.now
        had_power = "power" not in host.faults
        host.faults = {fault: end for fault, end in host.faults.items() if end > now}
        if host.reboots_at:
            for vm in sorted(host.domains)[:1]:
                host.end(vm, "stopped")
        starved = "watchdog" in self.fencing and host.armed and (host.revoked or "hang" in host.faults)
        host.resets_at = (host.resets_at or now + self.random.randint(8, WATCHDOG_S)) if starved else 0
        if 0 < host.reboots_at <= now or 0 < host.resets_at <= now:
            self.cloud.note(f"{host.name} resets")
            host.power_off()
            host.power_on(now + self.random.choice((12, BOOT_S)))
        if not had_power:
            host.power_on(now + BOOT_S)
        up = host.powered and now >= host.booted
        host.reachable = up and host.faults.keys().isdisjoint(("link", "route", "hang"))
        host.armed |= host.reachable and not host.revoked and now >= self.elected
        has_storage = up and host.faults.keys().isdisjoint(("storage", "nas"))
        if has_storage != host.has_storage or not up:
            host.has_storage, host.storage_changed = has_storage, now

    def _tick(self, leader_may_die: bool) -> None:
        cloud = self.cloud
        cloud.now += TICK_S
        for host in cloud.hosts.values():
            self._advance(host)
        for vm in (vm for vm in cloud.vms if vm.astray):
            # Neither the record nor the recorded node shows how such a VM ends.
            vm.may_start = vm.may_stay_off = True
        if cloud.now >= self.elected:
            self.leader.collect_reports()
            cloud.schedule()
            cloud.run_drivers()
            for host in cloud.hosts.values():
                if self.random.random() < 0.12:
                    cloud.probe(host)
            for vm in cloud.placed:
                vm.new &= vm.state != RUNNING
                self._exempt(vm)
            self._manage(leader_may_die)
        for vm in cloud.vms:
            copies = [host for host in cloud.hosts.values() if vm.id in host.domains]
            assert len(cloud.writers(vm) if "ceph" in self.fencing else copies) < 2, f"vm{vm.id} runs twice"

    def _exempt(self, vm: Vm) -> None:
        """Exempt a VM from the invariants if only an unreachable node knows how it ended."""
        host = vm.stopped_on or self.cloud.host(vm)
        if host.name in self.leader.reports:
            runs = vm.id in self.leader.reports[host.name].running and vm.state in UP
            if vm.stop_failed and runs and host.mark in ("", "on"):
                # The VM still runs after its failed stop. The leader may need another report to confirm that.
                vm.want(stopped=False)
                vm.may_stay_off = True
            return
        report = self.leader.last_reports.get(host.name, Report())
        if (
            vm.stopped_on
            and vm.state in (*UP, *MIGRATIONS, *LONG)
            and vm.id not in report.stopped
            and not host.reachable
        ):
            vm.may_start = True
        action = next(one.action for one in reversed(vm.history) if one.action != RESUMED)
        crashed = LONG.get(vm.state, vm.state) == OFF and action == MONITORED and vm.id not in report.failed
        restarted = vm.state in UP and vm.id in report.stopped
        vm.may_stay_off |= not vm.stopped and not host.reachable and (crashed or restarted)

    def _check_reported(self, state: ClusterState) -> None:
        """Check that the status names each VM that should run and does not, even one whose failover is disabled."""
        cloud = self.cloud
        absent = [vm for vm in cloud.placed if not (vm.new or vm.stopped or vm.may_stay_off or cloud.writers(vm))]
        self._absent = {vm.id: self._absent.get(vm.id, cloud.now) for vm in absent if self._is_observable(vm, state)}
        overdue = {vm for vm, since in self._absent.items() if cloud.now - since >= REPORT_S} - set(self._down)
        if overdue:
            setup = Setup(frozenset(node.name for node in state.nodes))
            # The command `status` asks the agents again instead of waiting for their next reports.
            overdue -= {
                vm.id for vm in evaluate(replace(state, unverified=frozenset()), POLICY, setup).vms if vm.state == DOWN
            }
        assert not overdue, f"is down, but not reported: {[cloud.vms[vm] for vm in overdue]}"

    def _check_astray(self, state: ClusterState, decision: Decision) -> None:
        """Check that a VM that is seen on another node is neither started nor counted as protected."""
        cloud = self.cloud
        for vm in (vm for vm in cloud.vms if vm.astray):
            seen = [one for one in cloud.writers(vm) if not one.mark and one.name in state.running.get(vm.id, ())]
            if seen == [cloud.host(vm)] and vm.state == RUNNING and vm.id not in state.unverified:
                vm.astray = False
                vm.want(stopped=False)
            elif seen and seen != [cloud.host(vm)] and vm.state not in (*MIGRATIONS, *TERMINATED):
                actions = {step.action for step in decision.steps if step.guest and step.guest.id == vm.id}
                assert not actions & {Action.RESUME, Action.MOVE, Action.DESTROY}, f"{actions} beside vm{vm.id}'s QEMU"
                assert Action.RETRY not in actions or vm.state in STOPS, f"the start of vm{vm.id} is repeated"
                found = evaluate(state, POLICY, Setup(frozenset(node.name for node in state.nodes))).vms
                assert [one.cause for one in found if one.id == vm.id] == [RECORD], f"vm{vm.id} is not reported"

    def _is_observable(self, vm: Vm, state: ClusterState) -> bool:
        """Return whether the leader can know that a VM is down. Otherwise the status names the node's agent."""
        site = self.cloud.site(vm)
        user_starts = vm.state == BOOT_POWEROFF and vm.sender == USER and vm.id not in state.orphaned
        return (site.name in state.reports or not site.reachable) and not user_starts

    def _manage(self, leader_may_die: bool) -> None:
        cloud, leader = self.cloud, self.leader
        state = leader.observe(paused=cloud.now < self.resumed)
        for node in select_to_open(state, [host.name for host in cloud.hosts.values() if host.closed]):
            cloud.hosts[node.id].closed = False
        for node in select_to_close(state, POLICY):
            cloud.hosts[node.id].closed = True
        decision = decide(state, POLICY)
        self._down = {guest.id: why for guest, why in decision.down}
        self._check_reported(state)
        self._check_astray(state, decision)
        self._waited = {vm.id for vm in cloud.vms if vm.state == OFF} - {s.guest.id for s in decision.steps if s.guest}
        for guest, value in plan_notes(state, POLICY, decision.steps):
            cloud.vms[guest.id].template[DESIRED_ATTRIBUTE] = value
        for step in decision.steps:
            host = cloud.hosts[step.node.id]
            cloud.note(f"{step.action.name} {step.guest or ''} {host.name} {step.target.name if step.target else ''}")
            self.actions[step.action] += 1
            if step.action in (Action.FENCE, Action.BLOCKLIST, Action.REVOKE):
                unresponsive = not host.reachable and ("route" not in host.faults or host.mark)
                assert unresponsive or host.disk_failed or "storage" in host.faults, (
                    f"the healthy {host.name} is fenced"
                )
            if step.action in (Action.FENCE, Action.BLOCKLIST, Action.REVOKE, Action.RESUME, Action.MOVE):
                assert not state.paused, f"{step.action.name} while HA is paused"
            dies = leader_may_die and self.random.random() < 0.08
            leader.execute(step, state, completes=not dies)
            if dies:
                self._change_leader(self.random.choice((0, 8)))
                return
