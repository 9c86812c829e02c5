#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evacuate a node by live migration, and migrate its VMs back."""

from __future__ import annotations

DOCUMENTATION = r"""
module: evacuation
short_description: Disable a node and live-migrate all its VMs
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Disables the node and live-migrates its running VMs to other nodes of the same cluster. Each VM must be running on
    its target before the next migration starts.
  - A target must have enough capacity and no older series of QEMU, and meet the VM's C(SCHED_REQUIREMENTS). VMs with a
    higher C(NEBULA_HA_PRIORITY) are placed first.
  - The rules of VM groups are kept where possible. Otherwise the module breaks as few as it can and warns, unless the
    group has C(NEBULA_HA_STRICT=YES).
  - If any VM cannot be migrated, the module reports the VM and the reason, and changes nothing without O(partial).
  - A migration may take as long as it makes progress, which the module reads from libvirt on the source, over SSH as
    oneadmin. One that exceeds O(stall) or O(wait) is aborted, and its VM keeps running on the source.
  - VMs that are powered off, suspended or undeployed are not moved.
  - Use M(nebula.ha.host) with O(nebula.ha.host#module:state=enabled) to enable the node again.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.long_wait
  - nebula.ha.attributes.declared
attributes:
  check_mode:
    details:
      - Reports the target of each VM and the VMs that cannot be migrated, without failing.
  diff_mode:
    support: none
options:
  name:
    description: Name of the node in the zone.
    type: str
    required: true
  wait:
    description: Timeout in seconds for each VM, even if its migration makes progress. V(0) is no limit.
    type: float
    default: 1800
  stall:
    description:
      - Seconds for which a migration may make no progress.
      - A transfer makes none while it crawls, while auto-converge slows the guest by 99 %, or after four passes without
        auto-converge. The node's agent applies the same rule to every migration.
    type: float
    default: 300
    version_added: 0.7.0
  idle:
    description: Without a limit in O(wait), the seconds for a VM that is starting, in an operation or being prepared.
    type: float
    default: 3600
    version_added: 0.7.0
  enable:
    description: Whether O(state=cancelled) enables the node.
    type: bool
    default: true
    version_added: 0.7.0
  state:
    description:
      - V(evacuated) disables the node and migrates its VMs.
      - V(returned) live-migrates the VMs that O(remember) recorded back to the node, which must be enabled, and clears
        the record. It skips VMs that are stopped, deleted, locked or busy, that were moved again, that no longer fit,
        whose return would break a rule of their VM group, or whose migration fails.
      - V(cancelled), since 0.7.0, enables the node and aborts the live migrations from it.
    type: str
    choices: [evacuated, returned, cancelled]
    default: evacuated
  remember:
    description: Whether to record the migrated VMs in the host attribute C(NEBULA_HA_RETURN), for O(state=returned).
    type: bool
    default: false
  partial:
    description: Whether O(state=evacuated) migrates the other VMs if some cannot migrate or fail to. See RV(stays).
    type: bool
    default: false
    version_added: 0.10.0
"""

EXAMPLES = r"""
- name: Migrate all VMs off node2
  nebula.ha.evacuation:
    name: node2
    remember: true

- name: Migrate the VMs back after node2 is enabled again
  nebula.ha.evacuation:
    name: node2
    state: returned
"""

RETURN = r"""
moved:
  description: The target node of each VM that was or would be migrated, keyed by VM name and ID.
  returned: success
  type: dict
  sample: {"shop (12)": "node3"}
stays:
  description:
    - The reason for each VM that cannot be migrated. With O(state=evacuated), empty except in check mode
      or with O(partial).
    - With O(state=cancelled), the VMs whose migration could not be aborted.
  returned: success
  type: dict
  sample: {"gpu (7)": "uses a PCI device of the node"}
was_enabled:
  description: Whether the node was enabled when the task began.
  returned: success
  type: bool
  version_added: 0.7.0
conflicts:
  description: The rules of VM groups that the migrated VMs break on their targets, and the targets that they overfill.
  returned: success
  type: list
  elements: str
  sample: ["web-1 (4) and web-2 (5) share node3, but VM group shop wants them on different nodes"]
"""

import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, DISABLE, ENABLE, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.long_wait import Reporter, long_wait_spec
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Host
from ansible_collections.nebula.ha.plugins.module_utils._api.vm_document import read_vm
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import PAUSE, ChangeError, change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._migration.progress import Job, Limits, Progress
from ansible_collections.nebula.ha.plugins.module_utils._migration.source_host import (
    LoginError,
    SourceError,
    abort_job,
    read_job,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.host_names import (
    advise_deletion,
    parse_records,
    resolve_duplicates,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.lcm_states import Kind
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    MOVES,
    UNKNOWN,
    Guest,
    Node,
    Plan,
    VmGroup,
    after,
    evacuate,
    find_conflicts,
    needs_monitoring,
    parse_groups,
    parse_guests,
    parse_nodes,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_return import (
    RETURN_ATTRIBUTE,
    Departure,
    format_departures,
    list_departures,
    parse_departures,
    plan_return,
)

# Seconds within which OpenNebula must start a requested action.
START_TIMEOUT = 10.0
# Seconds for an aborted migration to end, for oned to respond again, and between two queries of libvirt.
ABORT_S = 120.0
READ_S = 120.0
PROBE_S = 3.0
MIGRATE = 4
ALL = -1
# The period for which one.hostpool.monitoring returns only the latest sample of each host.
LATEST = 0


@dataclass
class Journal:
    """What a task has done so far. It passes from one module call to the next, and so has only JSON's types."""

    was_enabled: bool
    moved: dict[str, str] = field(default_factory=dict)
    failed: dict[str, str] = field(default_factory=dict)
    conflicts: list[str] = field(default_factory=list)
    # The arguments of `await_vm` for the VM that is being awaited.
    awaited: dict[str, Any] = field(default_factory=dict)


class EvacuationTask:
    """The evacuation of one node, its cancellation, or the return of its VMs."""

    def __init__(self, module: AnsibleModule, client: Client) -> None:
        self.module = module
        self.name: str = module.params["name"]
        self.limits = Limits(module.params["wait"], module.params["stall"], module.params["idle"])
        self.client = client
        self.reporter = Reporter(module)
        hosts = retry_read(module, client.hosts, READ_S) if module.params["resume"] else client.hosts()
        self.names = {host.id: host.name for host in hosts or ()}
        self.journal = Journal(**module.params["resume"] or {"was_enabled": not self.host().state.disabled})

    def run(self) -> None:
        """Bring the node to the requested state, or report the plan in check mode."""
        if self.journal.awaited:
            self.await_vm(**self.journal.awaited)
        steps = {"evacuated": self.empty, "returned": self.bring_back, "cancelled": self.cancel}
        steps[self.module.params["state"]](self.host())

    def empty(self, host: Host) -> None:
        """Disable the node and migrate its VMs."""
        journal = self.journal
        found, conflicts = self.plan(host)
        if self.module.check_mode:
            journal.moved, journal.conflicts = {str(guest): target.name for guest, target in found.moves}, conflicts
            self.finish(bool(journal.moved) or journal.was_enabled, found.stays)
        self.require_all(found.sentence)
        if not host.state.disabled:
            self.set_disabled(host.id, True)
        # Plan again after each pass, because a pending VM may have been deployed to the node in the meantime.
        while moves := [move for move in found.moves if str(move[0]) not in journal.failed]:
            journal.conflicts += [conflict for conflict in conflicts if conflict not in journal.conflicts]
            if self.module.params["remember"]:
                self.record(host, {**self.departures(host), **list_departures(found)})
            # The node is not fenced now, so its other VMs do not wait behind one that is in a long operation.
            for guest, target in sorted(moves, key=lambda move: not move[0].runs):
                try:
                    self.move(guest, target)
                except ChangeError as error:
                    if not self.module.params["partial"]:
                        raise
                    journal.failed[str(guest)] = f"was not migrated ({str(error).rstrip('.')})"
            found, conflicts = self.plan(host)
            self.require_all(found.sentence)
        self.finish(bool(journal.moved) or journal.was_enabled, found.stays)

    def bring_back(self, host: Host) -> None:
        """Migrate the recorded VMs back to the node. The record is cleared last, so that a rerun can continue."""
        departures = self.departures(host)
        if not departures:
            self.finish(False, {})
        if not host.state.monitored and not self.module.check_mode:
            raise ChangeError(
                f"The VMs of {self.name} cannot return, because the node is in state {host.state.name}. Enable it "
                f"(onehost enable {host.id}) and wait until it is monitored, then run the playbook again."
            )
        nodes, guests, groups = self.read(host)
        # Only one.vm.info has the full history, which shows whether a VM was moved in the meantime.
        guests = [(self.find(guest.id) or guest) if guest.id in departures else guest for guest in guests]
        # In check mode, the task that enables the node has not changed it.
        home = replace(next(node for node in nodes if node.id == host.id), serves=True)
        found = plan_return(home, guests, groups, departures, nodes)
        stays = dict(found.stays)
        for guest, target in found.moves:
            if self.module.check_mode:
                self.journal.moved[str(guest)] = target.name
                continue
            # The earlier migrations took time, in which somebody may have stopped or moved this VM.
            now = self.find(guest.id)
            if now is None or now.node != guest.node or now.lock or not now.runs:
                stays[guest] = "changed its state while other VMs returned"
            elif str(guest) not in self.journal.failed:
                self.move(guest, target)
        if not self.module.check_mode:
            self.record(host, {})
        self.finish(True, stays)

    def cancel(self, host: Host) -> None:
        """Enable the node, first of all so that it can be fenced, and abort the live migrations from it."""
        enables = self.module.params["enable"] and host.state.disabled
        migrating = [self.find(guest.id) for guest in self.guests() if guest.state == MIGRATE]
        leaving = [guest for guest in migrating if guest and guest.state == MIGRATE and guest.before == host.id]
        stays = {}
        if not self.module.check_mode:
            if enables:
                self.set_disabled(host.id, False)
            for guest in leaving:
                if (now := self.abort(guest)) and now.state == MIGRATE:
                    stays[guest] = f"is still migrating (on {self.name}: virsh domjobabort one-{guest.id})"
        self.finish(enables or bool(leaving), stays)

    def finish(self, changed: bool, stays: Mapping[Guest, str]) -> None:
        """Warn of broken rules and of VMs that failed to return, and exit with the result."""
        journal = self.journal
        for conflict in journal.conflicts:
            self.module.warn(f"After the evacuation of {self.name}, {conflict}.")
        if self.module.params["state"] == "returned":
            for name, why in journal.failed.items():
                self.module.warn(f"{name} {why} and has not returned to {self.name}.")
        self.module.exit_json(
            changed=changed,
            moved=journal.moved,
            stays={**{str(guest): why for guest, why in stays.items()}, **journal.failed},
            conflicts=journal.conflicts,
            was_enabled=journal.was_enabled,
        )

    def host(self) -> Host:
        """Look up the node in the host pool. Raise ChangeError if it does not exist."""
        hosts = {host.name: host for host in self.client.hosts()}
        if self.name not in hosts:
            raise ChangeError(f"The zone has no node {self.name} (it has: {', '.join(sorted(hosts)) or 'none'}).")
        return hosts[self.name]

    def read(self, host: Host) -> tuple[list[Node], list[Guest], tuple[VmGroup, ...]]:
        """Read the hosts, VMs and VM groups, after the migrations from and to the node have ended."""
        guests = self.guests()
        # A killed run leaves its migration in progress, and the pool already lists that VM on its target.
        migrating = [self.find(guest.id) for guest in guests if guest.state in MOVES and not self.module.check_mode]
        awaited = [self.await_vm(one.id) for one in migrating if one and host.id in (one.node, one.before)]
        if awaited:
            guests = self.guests()
        monitoring = self.client.call("one.hostpool.monitoring", LATEST) if needs_monitoring(guests) else ""
        pool = self.client.call("one.hostpool.info")
        # The other entry's VMs would stay on the node, and a migration to that entry can delete a VM's disks.
        if duplicates := resolve_duplicates(parse_records(pool), self.name):
            listed = " and ".join(map(str, duplicates))
            raise ChangeError(f"{self.name} is registered as {listed}. {advise_deletion(duplicates)}")
        nodes = parse_nodes(pool, self.client.call("one.clusterpool.info"), monitoring)
        return nodes, guests, parse_groups(self.client.call("one.vmgrouppool.info", ALL_OWNERS, ALL, ALL))

    def guests(self) -> list[Guest]:
        """List the VMs that have a host."""
        return parse_guests(self.client.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL), stopped=True)

    def plan(self, host: Host) -> tuple[Plan, list[str]]:
        """Plan the migrations from the zone's current state, and list the rules and limits that they break."""
        nodes, guests, groups = self.read(host)
        found = evacuate(self.name, nodes, guests, groups)
        moving = {guest.id for guest, _target in found.moves}
        conflicts = find_conflicts(*after(nodes, guests, found), groups)
        cramped = sorted({target.name for guest, target in found.moves if guest in found.cramped})
        return found, [
            *(one.message for one in conflicts if any(guest.id in moving for guest in one.guests)),
            *(f"{name} runs out of memory if its guests use all of theirs (docs/sizing.md)" for name in cramped),
        ]

    def departures(self, host: Host) -> dict[int, Departure]:
        """Read the record of the VMs that are to return to the node."""
        return parse_departures(self.client.call("one.hostpool.info"), host.id)

    def record(self, host: Host, departures: dict[int, Departure]) -> None:
        """Replace the record of the VMs that are to return to the node."""
        change(
            f"updating {RETURN_ATTRIBUTE} of {self.name}",
            lambda: self.client.update_host(host.id, {RETURN_ATTRIBUTE: format_departures(departures)}),
            lambda: True if self.departures(host) == departures else None,
            f"{RETURN_ATTRIBUTE} of {self.name} is not updated",
            START_TIMEOUT,
        )

    def require_all(self, staying: str) -> None:
        """Raise ChangeError if any VM cannot be migrated, to avoid an unwanted partial evacuation."""
        if staying and not self.module.params["partial"]:
            raise ChangeError(
                f"{self.name} cannot be evacuated: {staying}. Power off these VMs (onevm poweroff), "
                "then run the playbook again."
            )

    def set_disabled(self, number: int, disabled: bool) -> None:
        """Disable the node, so that no new VMs are scheduled on it, or enable it."""
        verb = "disabl" if disabled else "enabl"
        change(
            f"{verb}ing {self.name}",
            lambda: self.client.set_host_status(number, DISABLE if disabled else ENABLE),
            lambda: True if self.host().state.disabled == disabled else None,
            f"{self.name} is not shown as {verb}ed",
            START_TIMEOUT,
        )

    def find(self, vm: int) -> Guest | None:
        """Return a VM's current state, or None if it is no longer active."""
        found = retry_read(self.module, lambda: parse_guests(read_vm(self.client.call, vm)), READ_S)
        return found[0] if found else None

    def move(self, guest: Guest, target: Node) -> None:
        """Live-migrate a VM, and record the result."""
        before = self.await_vm(guest.id)
        if before is None or before.node == target.id:
            self.journal.moved[str(guest)] = target.name
            return
        change(
            f"migrating {guest} to {target.name}",
            # Arguments: live migration, enforce capacity, keep the current datastore.
            lambda: self.client.call("one.vm.migrate", guest.id, target.id, True, True, -1, 0),
            lambda: True if self.begun(guest) else None,
            f"The migration of {guest} to {target.name} has not started",
            START_TIMEOUT,
        )
        self.await_vm(guest.id, str(guest), target.name)

    def await_vm(
        self, vm: int, name: str = "", target: str = "", progress: Mapping[str, Any] | None = None
    ) -> Guest | None:
        """Wait until a VM runs, and return its state. With `name` and `target`, record the result of its migration."""
        now = time.monotonic()
        self.journal.awaited = {"vm": vm, "name": name, "target": target}
        guest, timeout = self.follow(vm, Progress(**progress) if progress else Progress(now, now, now))
        self.journal.awaited = {}
        if guest and timeout and guest.state == MIGRATE:
            guest = self.abort(guest)
        if guest and not guest.runs:
            raise ChangeError(
                f"{guest} is in state {guest.lcm.name} and {timeout}. "
                f"Check 'onevm show {vm}' and the VM's log, then run the playbook again."
            )
        if not target:
            return guest
        if guest is None or self.names.get(guest.node) == target:
            self.journal.moved[name] = target
        elif self.module.params["state"] == "returned" or self.module.params["partial"]:
            cause = f"it {timeout}" if timeout else f"see 'onevm show {vm}'"
            self.journal.failed[name] = f"failed to migrate ({cause})"
        elif timeout:
            raise ChangeError(
                f"{name} still runs on {self.name}: its migration to {target} was aborted, because it {timeout}. "
                "Allow more time or bandwidth, reduce the guest's load or power it off, then run the playbook again."
            )
        else:
            raise ChangeError(
                f"{name} still runs on {self.name}: its migration to {target} failed. Fix the cause shown by "
                f"'onevm show {vm}' or the VM's log, then run the playbook again."
            )
        return guest

    def follow(self, vm: int, progress: Progress) -> tuple[Guest | None, str]:
        """Poll a VM until it runs or the time is up. Return its state, and the reason for a timeout."""
        job: Job | None = None
        detail, probed = "", progress.heard
        while (guest := self.find(vm)) and not guest.runs:
            now = time.monotonic()
            if guest.state != MIGRATE:
                job, detail = None, guest.lcm.name
                if guest.state != UNKNOWN and guest.lcm.kind not in (Kind.START_FAILED, Kind.COLD_FAILED):
                    progress = replace(progress, heard=now)
            elif now - probed >= PROBE_S:
                try:
                    job = read_job(self.names[guest.before], vm)
                    detail = f"to {self.names.get(guest.node)}, {job or 'no transfer at present'}"
                    progress = replace(progress.observe(job, now) if job else progress, heard=time.monotonic())
                except LoginError as error:
                    # The host may be healthy, so the migration gets the time of one without a visible transfer.
                    job, detail, progress = None, str(error), replace(progress, heard=time.monotonic())
                except SourceError as error:
                    detail = str(error)
                probed = time.monotonic()
            if detail:
                if timeout := progress.find_timeout(self.limits, now, job is not None):
                    return guest, f"{timeout} ({detail})"
                self.journal.awaited["progress"] = asdict(progress)
                message = f"{guest}: {detail}; {now - progress.began:.0f} s, {len(self.journal.moved)} moved before it"
                self.reporter.report_if_due(message, asdict(self.journal))
            time.sleep(PAUSE)
        # The node's agent has the same limit, and may have reached it one query earlier.
        stall = progress.find_stall(self.limits.stall, time.monotonic() + PROBE_S)
        return guest, stall if progress.observed else ""

    def abort(self, guest: Guest) -> Guest | None:
        """Abort a live migration, also one whose transfer is yet to begin. Return the VM's state afterwards."""
        source, deadline, probed = self.names[guest.before], time.monotonic() + ABORT_S, -PROBE_S
        while (now := self.find(guest.id)) and not now.runs and time.monotonic() < deadline:
            if now.state == MIGRATE and time.monotonic() - probed >= PROBE_S:
                with suppress(SourceError):
                    if read_job(source, guest.id):
                        abort_job(source, guest.id)
                probed = time.monotonic()
            time.sleep(PAUSE)
        return now

    def begun(self, guest: Guest) -> bool:
        """Return whether a VM's migration has started or already finished."""
        now = self.find(guest.id)
        return now is None or not now.runs or now.node != guest.node


def main() -> None:
    """Validate the parameters and run the task."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            **long_wait_spec(),
            "name": {"type": "str", "required": True},
            "wait": {"type": "float", "default": 1800},
            "stall": {"type": "float", "default": 300},
            "idle": {"type": "float", "default": 3600},
            "enable": {"type": "bool", "default": True},
            "state": {"type": "str", "choices": ["evacuated", "returned", "cancelled"], "default": "evacuated"},
            "remember": {"type": "bool", "default": False},
            "partial": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: EvacuationTask(module, client).run())


if __name__ == "__main__":
    main()
