#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evacuate a node by live migration."""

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
"""

EXAMPLES = r"""
- name: Migrate all VMs off node2
  nebula.ha.evacuation:
    name: node2
"""

RETURN = r"""
moved:
  description: The target node of each VM that was or would be migrated, keyed by VM name and ID.
  returned: success
  type: dict
  sample: {"shop (12)": "node3"}
stays:
  description: The reason for each VM that cannot be migrated. Empty except in check mode.
  returned: success
  type: dict
  sample: {"gpu (7)": "uses a PCI device of the node"}
"""

import time
from typing import Dict, Optional

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils.opennebula.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils.zone.client import DISABLE, Client
from ansible_collections.nebula.ha.plugins.module_utils.zone.model import Host
from ansible_collections.nebula.ha.plugins.module_utils.zone.placement import (
    Guest,
    Node,
    Plan,
    evacuate,
    parse_guests,
    parse_nodes,
)
from ansible_collections.nebula.ha.plugins.module_utils.zone.writer import PAUSE, ChangeError, change

# Seconds within which OpenNebula must start a requested action.
START_TIMEOUT = 10.0
ALL_OWNERS = -2
ALL = -1


class EvacuationTask:
    """The evacuation of one node."""

    def __init__(self, module: AnsibleModule, client: Client) -> None:
        self.module = module
        self.name: str = module.params["name"]
        self.wait: float = module.params["wait"]
        self.client = client

    def run(self) -> None:
        """Migrate the node's VMs, or report the plan in check mode."""
        moved: Dict[str, str] = {}
        host = self.host()
        enabled = not host.state.disabled
        found = self.plan()
        if self.module.check_mode:
            moved = {str(guest): target.name for guest, target in found.moves}
            stays = {str(guest): why for guest, why in found.stays.items()}
            self.module.exit_json(changed=bool(moved) or enabled, moved=moved, stays=stays)
        self.require_all(found.sentence)
        if enabled:
            self.disable(host.id)
        # Plan again after each pass, because a pending VM may have been deployed to the node in the meantime.
        while found.moves:
            for guest, target in found.moves:
                self.move(guest, target)
                moved[str(guest)] = target.name
            found = self.plan()
            self.require_all(found.sentence)
        self.module.exit_json(changed=bool(moved) or enabled, moved=moved, stays={})

    def host(self) -> Host:
        """Look up the node in the host pool. Raise ChangeError if it does not exist."""
        hosts = {host.name: host for host in self.client.hosts()}
        if self.name not in hosts:
            raise ChangeError(f"The zone has no node {self.name} (it has: {', '.join(sorted(hosts)) or 'none'}).")
        return hosts[self.name]

    def plan(self) -> Plan:
        """Plan the migrations from the current state of the hosts and VMs."""
        nodes = parse_nodes(self.client.call("one.hostpool.info"))
        guests = parse_guests(self.client.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL))
        return evacuate(self.name, nodes, guests)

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

    def move(self, guest: Guest, target: Node) -> None:
        """Live-migrate a VM and verify that it runs on the target."""
        before = self.settled(guest, self.wait)
        if before is None or before.node == target.id:
            return
        change(
            f"migrating {guest} to {target.name}",
            # Arguments: live migration, enforce capacity, keep the current datastore.
            lambda: self.client.call("one.vm.migrate", guest.id, target.id, True, True, -1, 0),
            lambda: True if self.begun(guest) else None,
            f"The migration of {guest} to {target.name} has not started",
            START_TIMEOUT,
        )
        after = self.settled(guest, self.wait)
        if after is not None and after.node != target.id:
            raise ChangeError(
                f"{guest} still runs on {self.name}: its migration to {target.name} failed. "
                f"Fix the cause shown by 'onevm show {guest.id}' or the VM's log, then run the playbook again."
            )

    def begun(self, guest: Guest) -> bool:
        """Return whether a VM's migration has started or already finished."""
        now = self.find(guest)
        return now is None or not now.runs or now.node != guest.node


def main() -> None:
    """Validate the parameters and evacuate the node."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str", "required": True},
            "wait": {"type": "float", "default": 1800},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: EvacuationTask(module, client).run())


if __name__ == "__main__":
    main()
