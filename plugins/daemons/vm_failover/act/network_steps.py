# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the VMs whose network is unfinished, and finish it in the background."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import replace

from ....module_utils._api.client import CallError, Client
from ...lib.journal import NOTICE, WARNING, log
from ...lib.refusals import logging_refusal
from .. import hosts
from ..decide.networks import NetworkJob, find_unfinished, last_record, plan_jobs
from ..decide.state import Action, ClusterState, Policy, Step
from ..env import env
from .network_drivers import audit, run_job

WORKERS = 4
RETRY_S = 30.0
# After `onevm recover --retry`, OpenNebula's driver is given this long, because two `post` at once undo each other.
DRIVER_S = 30.0
# The interval between checks of a node's firewall rules, and the delay of the check that confirms a finding or a job.
# OpenNebula itself removes a VM's rules for a moment when a security group changes.
AUDIT_S = 300.0
CONFIRM_S = 15.0
COMMAND = "sudo -u oneadmin nebula-vm-failover finish-network"


class NetworkSteps:
    """Run the network steps that OpenNebula has skipped. One instance serves one period of leadership."""

    def __init__(self, oned: Client, policy: Policy) -> None:
        self._oned = oned
        self._policy = policy
        self._workers, self._auditors = env().pool(WORKERS), env().pool(WORKERS)
        self._jobs: dict[int, Future[dict[str, str]]] = {}
        self._next_job: dict[int, float] = {}
        self._retried: set[int] = set()
        # The operations that have been listed, by node, VM and history record, and the last error by node and VM.
        self._listed: set[tuple[str, int, int | None]] = set()
        self._errors: dict[tuple[str, int], str] = {}
        self._audits: dict[str, Future[set[int]]] = {}
        self._next_audit: dict[str, float] = {}
        # The VMs without rules in each node's last audit, and the earliest time at which an audit lists a VM again.
        self._suspects: dict[str, set[int]] = {}
        self._next_finding: dict[int, float] = {}

    def close(self) -> None:
        """Drop the work that has not begun."""
        for pool in (self._workers, self._auditors):
            pool.shutdown(wait=False, cancel_futures=True)

    def update(self, state: ClusterState, steps: Sequence[Step]) -> list[str]:
        """Record results and new work in the zone, start jobs, and return the messages for the operator.

        This has to precede `steps`, after which a new leader could no longer tell that an operation was interrupted.
        """
        found = {(name, guest.id, last_record(guest)) for name, guest in find_unfinished(state, steps)} - self._listed
        lists = {node.name: set(state.unfinished.get(node.name, ())) for node in state.nodes}
        self._collect_jobs(lists)
        for name, vm, _record in found:
            lists[name].add(vm)
        for name, numbers in lists.items():
            numbers.update(self._collect_audit(name))
        state = replace(state, unfinished=self._store(state, lists))
        self._listed |= {one for one in found if one[1] in state.unfinished[one[0]]}
        self._retried |= state.interrupted & {one.guest.id for one in steps if one.guest and one.action is Action.RETRY}
        self._errors = {key: why for key, why in self._errors.items() if key[1] in state.unfinished.get(key[0], ())}
        self._start_audits(state)
        jobs = plan_jobs(state)
        if self._policy.reports or state.paused:
            why = "HA is paused" if state.paused else "vm_failover_mode is report"
            return [_describe(one.runs_on, one.vm, why) for one in jobs if one.post]
        for job in jobs:
            self._start_job(job)
        return [_describe(name, vm, error) for (name, vm), error in self._errors.items()]

    def _store(self, state: ClusterState, lists: Mapping[str, set[int]]) -> dict[str, frozenset[int]]:
        """Write the lists that have changed, and return those that the zone has then. A rejection delays no step."""
        stored = {node.name: state.unfinished.get(node.name, frozenset()) for node in state.nodes}
        for node in state.nodes:
            if lists[node.name] != stored[node.name]:
                with logging_refusal(f"Cannot set {hosts.NETWORK_ATTRIBUTE} of {node.name}"):
                    hosts.list_unfinished(self._oned, node, lists[node.name])
                    stored[node.name] = frozenset(lists[node.name])
        return stored

    def _start_job(self, job: NetworkJob) -> None:
        now = env().now()
        if job.post and job.vm in self._retried:
            self._retried.remove(job.vm)
            self._next_job[job.vm] = now + DRIVER_S
        if job.vm not in self._jobs and now >= self._next_job.get(job.vm, now):
            self._jobs[job.vm] = self._workers.submit(run_job, self._oned, job)

    def _collect_jobs(self, lists: Mapping[str, set[int]]) -> None:
        now = env().now()
        for vm in [vm for vm, job in self._jobs.items() if job.done()]:
            errors: dict[str, str] = {}
            # The manager's own calls report an unavailable zone.
            with suppress(CallError):
                errors = self._jobs.pop(vm).result()
            self._next_job[vm] = now + (RETRY_S if any(errors.values()) else 0.0)
            for name in errors.keys() & lists.keys():
                if errors[name]:
                    lists[name].add(vm)
                    self._errors[name, vm] = errors[name]
                else:
                    lists[name].discard(vm)
                    self._next_audit[name] = now + CONFIRM_S
                    log(f"Finished the network of VM {vm} on {name}", NOTICE)

    def _start_audits(self, state: ClusterState) -> None:
        now = env().now()
        for node in state.nodes:
            name, report = node.name, state.reports.get(node.name)
            if report is None or name in self._audits or now < self._next_audit.get(name, now):
                continue
            running = report.running - state.unfinished[name]
            guests = [guest for guest in state.guests_by_node[node.id] if guest.runs and guest.id in running]
            self._next_audit[name] = now + AUDIT_S
            self._audits[name] = self._auditors.submit(audit, self._oned, name, guests)

    def _collect_audit(self, name: str) -> set[int]:
        """Return the VMs of a node that two audits in a row have found without rules."""
        if name not in self._audits or not self._audits[name].done():
            return set()
        now, missing = env().now(), set()
        with suppress(CallError):
            missing = {vm for vm in self._audits.pop(name).result() if now >= self._next_finding.get(vm, now)}
        confirmed = missing & self._suspects.get(name, set())
        self._suspects[name] = missing - confirmed
        if self._suspects[name]:
            self._next_audit[name] = now + CONFIRM_S
        for vm in sorted(confirmed):
            self._next_finding[vm] = now + AUDIT_S
            log(f"VM {vm} runs on {name} without its security groups", WARNING)
        return confirmed


def _describe(node: str, vm: int, why: str) -> str:
    return f"The network of VM {vm} on {node} is unfinished: {why}. To finish it, run on a front-end: {COMMAND} {vm}"
