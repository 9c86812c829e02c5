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
  - A target must have enough capacity and meet the VM's C(SCHED_REQUIREMENTS). VMs with a higher C(NEBULA_HA_PRIORITY)
    are placed first.
  - The rules of VM groups are kept where possible. Otherwise the module breaks as few as it can and warns, unless the
    group has C(NEBULA_HA_STRICT=YES).
  - If any VM cannot be migrated, the module changes nothing and reports the VM and the reason.
  - VMs that are powered off, suspended or undeployed are not moved.
  - Use M(nebula.ha.host) with O(nebula.ha.host#module:state=enabled) to enable the node again.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes
attributes:
  check_mode:
    support: full
    details:
      - Reports the target of each VM and the VMs that cannot be migrated, without failing.
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  name:
    description: Name of the node in the zone.
    type: str
    required: true
  wait:
    description: Timeout in seconds for each VM. VMs with much memory or with local disks take longer.
    type: float
    default: 1800
  state:
    description:
      - V(evacuated) disables the node and migrates its VMs.
      - V(returned) live-migrates the VMs that O(remember) recorded back to the node, which must be enabled, and clears
        the record. It skips VMs that are stopped, deleted, locked or busy, that were moved again, that no longer fit,
        whose return would break a rule of their VM group, or whose migration fails.
    type: str
    choices: [evacuated, returned]
    default: evacuated
  remember:
    description: Whether to record the migrated VMs in the host attribute C(NEBULA_HA_RETURN), for O(state=returned).
    type: bool
    default: false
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
  description: The reason for each VM that cannot be migrated. With O(state=evacuated), empty except in check mode.
  returned: success
  type: dict
  sample: {"gpu (7)": "uses a PCI device of the node"}
conflicts:
  description: The rules of VM groups that the migrated VMs break on their targets.
  returned: success
  type: list
  elements: str
  sample: ["web-1 (4) and web-2 (5) share node3, but VM group shop wants them on different nodes"]
"""

import time
from dataclasses import replace
from typing import Dict, List, Mapping, Optional, Tuple

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import DISABLE, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Host
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import PAUSE, ChangeError, change
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    MOVES,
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
ALL_OWNERS = -2
ALL = -1
# The period for which one.hostpool.monitoring returns only the latest sample of each host.
LATEST = 0


class EvacuationTask:
    """The evacuation of one node, or the return of its VMs."""

    def __init__(self, module: AnsibleModule, client: Client) -> None:
        self.module = module
        self.name: str = module.params["name"]
        self.wait: float = module.params["wait"]
        self.client = client

    def run(self) -> None:
        """Bring the node to the requested state, or report the plan in check mode."""
        if self.module.params["state"] == "returned":
            self.bring_back(self.host())
        else:
            self.empty(self.host())

    def empty(self, host: Host) -> None:
        """Disable the node and migrate its VMs."""
        moved: Dict[str, str] = {}
        enabled = not host.state.disabled
        found, conflicts = self.plan(host)
        if self.module.check_mode:
            moved = {str(guest): target.name for guest, target in found.moves}
            self.finish(bool(moved) or enabled, moved, found.stays, conflicts)
        self.require_all(found.sentence)
        if enabled:
            self.disable(host.id)
        # Plan again after each pass, because a pending VM may have been deployed to the node in the meantime.
        while found.moves:
            if self.module.params["remember"]:
                self.record(host, {**self.departures(host), **list_departures(found)})
            for guest, target in found.moves:
                if not self.move(guest, target):
                    raise ChangeError(
                        f"{guest} still runs on {self.name}: its migration to {target.name} failed. Fix the cause "
                        f"shown by 'onevm show {guest.id}' or the VM's log, then run the playbook again."
                    )
                moved[str(guest)] = target.name
            found, more = self.plan(host)
            conflicts += more
            self.require_all(found.sentence)
        self.finish(bool(moved) or enabled, moved, {}, conflicts)

    def bring_back(self, host: Host) -> None:
        """Migrate the recorded VMs back to the node. The record is cleared last, so that a rerun can continue."""
        departures = self.departures(host)
        if not departures:
            self.finish(False, {}, {}, [])
        if not host.state.monitored and not self.module.check_mode:
            raise ChangeError(
                f"The VMs of {self.name} cannot return, because the node is in state {host.state.name}. Enable it "
                f"(onehost enable {host.id}) and wait until it is monitored, then run the playbook again."
            )
        nodes, guests, groups = self.read(host)
        # Only one.vm.info has the full history, which shows whether a VM was moved in the meantime.
        guests = [(self.find(guest) or guest) if guest.id in departures else guest for guest in guests]
        # In check mode, the task that enables the node has not changed it.
        home = replace(next(node for node in nodes if node.id == host.id), serves=True)
        found = plan_return(home, guests, groups, departures)
        moved, stays = {}, dict(found.stays)
        for guest, target in found.moves:
            if self.module.check_mode:
                moved[str(guest)] = target.name
                continue
            # The earlier migrations took time, in which somebody may have stopped or moved this VM.
            now = self.find(guest)
            if now is None or now.node != guest.node or now.lock or not now.runs:
                stays[guest] = "changed its state while other VMs returned"
            elif self.move(guest, target):
                moved[str(guest)] = target.name
            else:
                stays[guest] = f"failed to migrate (see 'onevm show {guest.id}')"
                self.module.warn(f"{guest} {stays[guest]} and has not returned to {self.name}.")
        if not self.module.check_mode:
            self.record(host, {})
        self.finish(True, moved, stays, [])

    def finish(self, changed: bool, moved: Dict[str, str], stays: Mapping[Guest, str], conflicts: List[str]) -> None:
        """Warn of broken rules and exit with the result."""
        for conflict in conflicts:
            self.module.warn(f"After the evacuation of {self.name}, {conflict}.")
        reasons = {str(guest): why for guest, why in stays.items()}
        self.module.exit_json(changed=changed, moved=moved, stays=reasons, conflicts=conflicts)

    def host(self) -> Host:
        """Look up the node in the host pool. Raise ChangeError if it does not exist."""
        hosts = {host.name: host for host in self.client.hosts()}
        if self.name not in hosts:
            raise ChangeError(f"The zone has no node {self.name} (it has: {', '.join(sorted(hosts)) or 'none'}).")
        return hosts[self.name]

    def read(self, host: Host) -> Tuple[List[Node], List[Guest], Tuple[VmGroup, ...]]:
        """Read the hosts, VMs and VM groups, after the migrations from and to the node have ended."""
        guests = self.guests()
        # A killed run leaves its migration in progress, and the pool already lists that VM on its target.
        migrating = [self.find(guest) for guest in guests if guest.state in MOVES and not self.module.check_mode]
        awaited = [self.settled(one, self.wait) for one in migrating if one and host.id in (one.node, one.before)]
        if awaited:
            guests = self.guests()
        monitoring = self.client.call("one.hostpool.monitoring", LATEST) if needs_monitoring(guests) else ""
        nodes = parse_nodes(self.client.call("one.hostpool.info"), self.client.call("one.clusterpool.info"), monitoring)
        return nodes, guests, parse_groups(self.client.call("one.vmgrouppool.info", ALL_OWNERS, ALL, ALL))

    def guests(self) -> List[Guest]:
        """List the VMs that have a host."""
        return parse_guests(self.client.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL), stopped=True)

    def plan(self, host: Host) -> Tuple[Plan, List[str]]:
        """Plan the migrations from the zone's current state, and list the group rules that they break."""
        nodes, guests, groups = self.read(host)
        found = evacuate(self.name, nodes, guests, groups)
        moving = {guest.id for guest, _target in found.moves}
        conflicts = find_conflicts(*after(nodes, guests, found), groups)
        return found, [one.message for one in conflicts if any(guest.id in moving for guest in one.guests)]

    def departures(self, host: Host) -> Dict[int, Departure]:
        """Read the record of the VMs that are to return to the node."""
        return parse_departures(self.client.call("one.hostpool.info"), host.id)

    def record(self, host: Host, departures: Dict[int, Departure]) -> None:
        """Replace the record of the VMs that are to return to the node."""
        change(
            f"updating {RETURN_ATTRIBUTE} of {self.name}",
            lambda: self.client.update_host(host.id, {RETURN_ATTRIBUTE: format_departures(departures)}),
            lambda: True if self.departures(host) == departures else None,
            f"{RETURN_ATTRIBUTE} of {self.name} is not updated",
            START_TIMEOUT,
        )

    def require_all(self, staying: str) -> None:
        """Raise ChangeError if any VM cannot be migrated, to avoid a partial evacuation."""
        if staying:
            raise ChangeError(
                f"{self.name} cannot be evacuated: {staying}. Migrate or power off these VMs manually (onevm "
                "migrate, onevm poweroff), then run the playbook again."
            )

    def disable(self, number: int) -> None:
        """Disable the node, so that no new VMs are scheduled on it."""
        change(
            f"disabling {self.name}",
            lambda: self.client.set_host_status(number, DISABLE),
            lambda: True if self.host().state.disabled else None,
            f"{self.name} is not shown as disabled",
            START_TIMEOUT,
        )

    def find(self, guest: Guest) -> Optional[Guest]:
        """Return a VM's current state, or None if it is no longer active."""
        return next(iter(parse_guests(self.client.call("one.vm.info", guest.id, False))), None)

    def settled(self, guest: Guest, seconds: float) -> Optional[Guest]:
        """Wait until a VM is neither starting nor migrating, and return its state."""
        deadline = time.monotonic() + seconds
        while True:
            now = self.find(guest)
            if now is None or now.runs:
                return now
            if time.monotonic() >= deadline:
                raise ChangeError(
                    f"{guest} is not running after {seconds:g} s (LCM_STATE {now.state}). "
                    f"Check 'onevm show {guest.id}' and the VM's log, then run the playbook again."
                )
            time.sleep(PAUSE)

    def move(self, guest: Guest, target: Node) -> bool:
        """Live-migrate a VM. Return False if the migration failed and the VM still runs on its former host."""
        before = self.settled(guest, self.wait)
        if before is None or before.node == target.id:
            return True
        change(
            f"migrating {guest} to {target.name}",
            # Arguments: live migration, enforce capacity, keep the current datastore.
            lambda: self.client.call("one.vm.migrate", guest.id, target.id, True, True, -1, 0),
            lambda: True if self.begun(guest) else None,
            f"The migration of {guest} to {target.name} has not started",
            START_TIMEOUT,
        )
        now = self.settled(guest, self.wait)
        return now is None or now.node == target.id

    def begun(self, guest: Guest) -> bool:
        """Return whether a VM's migration has started or already finished."""
        now = self.find(guest)
        return now is None or not now.runs or now.node != guest.node


def main() -> None:
    """Validate the parameters and run the task."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str", "required": True},
            "wait": {"type": "float", "default": 1800},
            "state": {"type": "str", "choices": ["evacuated", "returned"], "default": "evacuated"},
            "remember": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: EvacuationTask(module, client).run())


if __name__ == "__main__":
    main()
