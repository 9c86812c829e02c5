# SPDX-License-Identifier: Apache-2.0
"""A model of the HA manager's service around `decide`: one leader's observations, memory and actions."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.vm_steps import CLAIMS
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import CEPH, SHARE, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide import state as ha
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import FAILOVER_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.retries import RETRIES_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action, ClusterState, Lease, Step
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.stops import StopTracker
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.orphans import OWN_OPERATION_S
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import ACTIVE, POWEROFF, Guest, Node

from .cloud import (
    BOOT,
    BOOT_FAILURE,
    BOOT_POWEROFF,
    BUSY,
    DONE,
    LONG,
    MANAGER,
    MIGRATE,
    OFF,
    ONEADMIN,
    PENDING,
    RESTORE,
    RESTORE_FAILURE,
    RETRIES,
    TERMINATED,
    UNDEPLOYED,
    Cloud,
    Host,
    Vm,
)

# A node resets within WATCHDOG_S of its last renewal, and the leader waits for EXPIRY_S.
WATCHDOG_S, EXPIRY_S = 40, 48
BOOT_S = 40
# OpenNebula's STATE for the states without a host.
DETACHED = {PENDING: 1, DONE: 6, UNDEPLOYED: 9}
STARTS = (BOOT, BOOT_POWEROFF, BOOT_FAILURE, RESTORE, RESTORE_FAILURE)


class Leader:
    """One period of leadership. `fencing` holds any of "bmc", "ceph" and "watchdog"."""

    def __init__(self, cloud: Cloud, fencing: Collection[str]) -> None:
        self.cloud, self.fencing = cloud, fencing
        self.reports: dict[str, Report] = {}
        self.last_reports: dict[str, Report] = {}
        self._unresponsive: dict[str, int] = {}
        self._back: set[str] = set()
        self._withheld: dict[str, int] = {}
        self._bmc_failed: dict[str, int] = {}
        # By VM: its current state, when this leader first saw that state, and whether that was at its first poll.
        self._phases: dict[int, tuple[object, int, bool]] = {}
        self._next_retry: dict[tuple[int, int], int] = {}
        self._idle: dict[int, int] = {}
        self._stops = StopTracker()
        self._unasked: dict[int, Host] = {}
        self._first = True

    def _query(self, host: Host) -> Report | None:
        if not host.reachable or "agent" in host.faults:
            return None
        now = self.cloud.now
        seconds = now - host.storage_changed
        return Report(
            running=frozenset(host.domains),
            stopped=frozenset(vm for vm, outcome in host.outcomes.items() if outcome == "stopped"),
            failed=frozenset(vm for vm, outcome in host.outcomes.items() if outcome == "failed"),
            shutting_down=bool(host.reboots_at),
            drivers_idle=bool(host.reboots_at),
            disk_failed=host.disk_failed and now - host.disk_failed,
            storage={CEPH if "ceph" in self.fencing else SHARE: seconds if host.has_storage else -seconds - 0.1},
        )

    def collect_reports(self) -> None:
        """Query the agents. The zone is read later, so a VM may change in between."""
        self.reports = {host.name: one for host in self.cloud.hosts.values() if (one := self._query(host))}
        self.last_reports.update(self.reports)

    def _describe(self, vm: Vm) -> Guest:
        vm_state = {OFF: POWEROFF, **DETACHED}.get(vm.state, ACTIVE)
        phase = vm.state, vm.last.seq, vm.last.action, vm.last.user
        if vm.id not in self._phases or self._phases[vm.id][0] != phase:
            self._phases[vm.id] = phase, self.cloud.now, self._first
        return Guest(
            vm.id,
            f"vm{vm.id}",
            vm.last.node,
            max(vm.state, 0),
            1024,
            1,
            user_template={**vm.template, FAILOVER_ATTRIBUTE: "" if vm.protected else "NO"},
            before=vm.history[-2].node if len(vm.history) > 1 else -1,
            since=vm.last.began,
            images=(f"one/{vm.id}",) if "ceph" in self.fencing else (),
            has_other_disks="ceph" not in self.fencing,
            vm_state=vm_state,
            history=tuple(vm.history[-20:]),
            priority=vm.priority,
            deploy_id=f"one-{vm.id}" if vm.deployed else "",
        )

    def observe(self, paused: bool) -> ClusterState:
        state = self._read(paused)
        self._first = False
        idle = (vm for vm in self.cloud.placed if self._is_checked(vm, state) and self._seems_idle(vm))
        returned = {vm for vm, host in self._unasked.items() if host.reachable}
        self._idle = {vm.id: self._idle.get(vm.id, 0) + 1 for vm in idle if vm.id not in returned}
        self._unasked = {vm.id: site for vm in self.cloud.placed if not (site := self.cloud.site(vm)).reachable}
        orphaned = frozenset(vm for vm, checks in self._idle.items() if checks >= 3)
        return replace(state, stops=self._stops.update(state), orphaned=orphaned)

    def _is_checked(self, vm: Vm, state: ClusterState) -> bool:
        if vm.id in state.interrupted:
            return vm.state != MIGRATE
        return vm.state in RETRIES or (vm.state in (*BUSY, *LONG) and state.unchanged[vm.id] >= OWN_OPERATION_S)

    def _seems_idle(self, vm: Vm) -> bool:
        """Return whether the process lists of the front-ends and the node show no work on a VM."""
        site = self.cloud.site(vm)
        works = vm.due is not None or site.jobs.get(vm.id, 0) > self.cloud.now
        if not site.reachable:
            return vm.due is None and vm.state not in RETRIES
        broken = site.reboots_at or (vm.state in RETRIES and "libvirt" in site.faults)
        return site.name in self.reports and not broken and not works

    def _read(self, paused: bool) -> ClusterState:
        cloud, now, hosts = self.cloud, self.cloud.now, self.cloud.hosts.values()
        guests = [self._describe(vm) for vm in cloud.placed]
        running = {vm for report in self.reports.values() for vm in report.running}
        detached = [self._describe(vm) for vm in cloud.vms if vm.state in DETACHED and vm.id in running]
        self._unresponsive = {host.name: self._unresponsive.get(host.name, now) for host in hosts if not host.reachable}
        self._back = {one.name for one in hosts if one.mark == ha.ON and (one.reachable or one.name in self._back)}
        self._withheld = {host.name: self._withheld.get(host.name, now) for host in hosts if host.revoked}
        failing = {name for name, when in self._bmc_failed.items() if now - when < 30 and len(self.fencing) > 1}
        unchanged = {vm: now - since for vm, (_phase, since, _first) in self._phases.items()}
        return ClusterState(
            [Node(host.id, host.name, 0, not host.error, cloud.free(host) * 1024, 100) for host in hosts],
            guests,
            detached=detached,
            marks={host.name: host.mark for host in hosts if host.mark},
            waiting={host.name: host.waiting for host in hosts if host.mark},
            shared=frozenset({0}),
            unresponsive={name: now - since for name, since in self._unresponsive.items()},
            back=frozenset(self._back),
            confirmed=frozenset(host.name for host in hosts if not host.reachable and "route" not in host.faults),
            bmcs=frozenset(host.name for host in hosts if "bmc" in self.fencing) - failing,
            ceph="ceph" in self.fencing,
            clock=now,
            reports=self.reports,
            last_reports=self.last_reports,
            leases={
                host.name: Lease("a", 10, host.revoked, now - self._withheld.get(host.name, now) >= EXPIRY_S)
                for host in hosts
                if "watchdog" in self.fencing
            },
            account=MANAGER,
            paused=paused,
            unchanged=unchanged,
            unverified=frozenset(
                one.id for one in guests if not unchanged[one.id] and cloud.hosts[one.node].name in self.reports
            ),
            interrupted=frozenset(
                one.id for one in guests if self._phases[one.id][2] and one.is_in_operation and unchanged[one.id] >= 15
            ),
        )

    def execute(self, step: Step, state: ClusterState, completes: bool) -> None:
        """Carry out a step. Unless it `completes`, the leader dies in the middle."""
        host = self.cloud.hosts[step.node.id]
        if step.guest:
            self._execute_on_vm(step, self.cloud.vms[step.guest.id], state, completes)
        elif step.action in ha.CEPH_ACTIONS:
            self._execute_on_ceph(step, host, completes)
        else:
            self._execute_on_host(step, host, completes)

    def _execute_on_vm(self, step: Step, vm: Vm, state: ClusterState, completes: bool) -> None:
        cloud, action, host = self.cloud, step.action, self.cloud.host(vm)
        verified = (Action.CLAIM, Action.ABANDON, Action.RECORD_STOP, Action.MOVE, Action.RESET, Action.STOP)
        assert vm.state not in LONG or not cloud.progresses(vm), f"{action.name} while vm{vm.id}'s operation progresses"
        self._idle.pop(vm.id, None)
        if action in CLAIMS:
            self._stops.note_claim(vm.id, cloud.now)
        if step.corrects:
            if not self._is_still_astray(step, vm):
                return
        elif host.mark not in (ha.OFF, ha.BLOCKLISTED) and action in verified:
            report = self._query(host)
            if report is None or vm.id in report.running:
                return
            if action in verified[:3] and (vm.id in report.stopped) != (action is Action.RECORD_STOP):
                return
        if action in verified[:3]:
            cloud.poweroff(vm, ONEADMIN if action is Action.RECORD_STOP else MANAGER)
            if action is Action.ABANDON and completes:
                cloud.succeed(vm)
        elif action is Action.STOP:
            cloud.poweroff(vm, ONEADMIN)
            if host.mark in (ha.OFF, ha.BLOCKLISTED) and completes:
                cloud.succeed(vm)
        elif action is Action.ADOPT and vm.state in DETACHED:
            cloud.deploy(vm, cloud.hosts[step.node.id])
        elif action in (Action.RESUME, Action.ADOPT):
            cloud.resume(vm, MANAGER)
        elif step.target and action not in (Action.FINISH, Action.FAIL):
            user = MANAGER if action in (Action.MOVE, Action.FOLLOW) else ONEADMIN
            cloud.migrate(vm, cloud.hosts[step.target.id], user, action is Action.MIGRATE, enforce=not step.corrects)
        else:
            self._recover(step, vm, state, completes)

    def _is_still_astray(self, step: Step, vm: Vm) -> bool:
        own, copy = (self.cloud.hosts[node.id] for node in (step.node, step.target or step.node))
        if step.action is Action.CLAIM and (vm.id in own.domains or not self._query(own)):
            return False
        asks_libvirt = step.action in (Action.ADOPT, Action.FOLLOW)
        return bool(self._query(copy)) and vm.id in copy.domains and not (asks_libvirt and "libvirt" in copy.faults)

    def _recover(self, step: Step, vm: Vm, state: ClusterState, completes: bool) -> None:
        cloud, action, host = self.cloud, step.action, self.cloud.hosts[step.node.id]
        if step.retries:
            vm.template[RETRIES_ATTRIBUTE] = step.retries
        if action is Action.RETRY:
            if cloud.now >= self._next_retry.get((vm.id, vm.state), 0):
                self._next_retry[vm.id, vm.state] = cloud.now + (300 if vm.id in state.interrupted else 5)
                cloud.retry(vm)
        elif action in (Action.FAIL, Action.STOP_AGAIN):
            cloud.fail(vm)
            if action is Action.STOP_AGAIN and completes:
                cloud.poweroff(vm, ONEADMIN, hard=False)
        elif action is Action.RECREATE:
            cloud.recreate(vm)
        elif action is Action.DESTROY:
            assert vm.state in TERMINATED, f"vm{vm.id} is destroyed"
            if "libvirt" not in host.faults:
                host.end(vm.id, "failed")
        else:
            # If the start never reached libvirt, the agent still reports the guest's earlier shutdown.
            vm.may_stay_off |= vm.state in STARTS and host.outcomes.get(vm.id) == "stopped"
            cloud.succeed(vm)
            if action is Action.RESET and completes:
                cloud.poweroff(vm, MANAGER)

    def _execute_on_ceph(self, step: Step, host: Host, completes: bool) -> None:
        if step.action is Action.BLOCKLIST:
            host.blocklisted |= completes or self.cloud.random.random() < 0.5
            host.mark = ha.BLOCKLISTED if completes else ha.BLOCKLISTING
        elif step.action is Action.UNBLOCK:
            host.blocklisted, host.mark = False, ha.ON if host.waiting else ""
        elif host.reachable and "libvirt" not in host.faults:
            # Ceph has rejected the writes of the node's operations.
            host.jobs.clear()
            for vm in host.domains - set(step.stay):
                host.end(vm, "failed")
            if completes:
                host.blocklisted, host.mark, host.waiting = False, ha.ON, step.waiting
                self._back.add(host.name)

    def _execute_on_host(self, step: Step, host: Host, completes: bool) -> None:
        cloud, action = self.cloud, step.action
        if action is Action.FENCE and "bmc" in host.faults:
            self._bmc_failed[host.name] = cloud.now
        elif action is Action.FENCE:
            host.power_off()
            host.mark = ha.OFF if completes else host.mark
        elif action is Action.EXPIRE:
            host.mark = ha.OFF
        elif action in (Action.REVOKE, Action.RESTORE):
            host.revoked = action is Action.REVOKE
        elif action is Action.FORCE_PROBE:
            cloud.probe(host, forced=True)
        elif action is Action.DELETE_MARK:
            host.mark, host.waiting = "", ()
        else:
            host.mark, host.waiting = ha.ON, step.waiting
            if host.reachable:
                self._back.add(host.name)
            if action is Action.START:
                host.blocklisted = False
                self._unresponsive.pop(host.name, None)
                if "bmc" in self.fencing and "bmc" not in host.faults:
                    host.power_on(cloud.now + BOOT_S)
