#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the VMs that prevent an upgrade of the nodes' operating system."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_upgrade_info
short_description: List the VMs that prevent an upgrade of the nodes
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Plans the evacuation of each node as M(nebula.ha.evacuation) would at its turn, and finds the VMs that the new QEMU
    cannot take.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  nodes:
    description: Names of the nodes in the zone.
    type: list
    elements: str
    required: true
  dropped_machines:
    description: The machine types that the new QEMU no longer has.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: List the VMs that cannot migrate
  nebula.ha.node_upgrade_info:
    nodes: [node1, node2, node3]
    dropped_machines: [pc-i440fx-2.3]
"""

RETURN = r"""
refusals:
  description: Each obstacle with its remedy.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._placement.node_upgrade import list_refusals
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    needs_monitoring,
    parse_groups,
    parse_guests,
    parse_nodes,
)
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import make_printable

ALL = -1
# The period for which one.hostpool.monitoring returns only the latest sample of each host.
LATEST = 0


def report(module: AnsibleModule, client: Client) -> None:
    """Read the zone, and exit with the refusals."""
    guests = parse_guests(client.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL), stopped=True)
    monitoring = client.call("one.hostpool.monitoring", LATEST) if needs_monitoring(guests) else ""
    nodes = parse_nodes(client.call("one.hostpool.info"), client.call("one.clusterpool.info"), monitoring)
    groups = parse_groups(client.call("one.vmgrouppool.info", ALL_OWNERS, ALL, ALL))
    found = list_refusals(module.params["nodes"], nodes, guests, groups, module.params["dropped_machines"])
    module.exit_json(changed=False, refusals=[make_printable(sentence) for sentence in found])


def main() -> None:
    """Validate the parameters and run the task."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "nodes": {"type": "list", "elements": "str", "required": True},
            "dropped_machines": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: report(module, client))


if __name__ == "__main__":
    main()
