#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that an upgraded oned serves its objects, or that its zone commits a write."""

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_trial
short_description: Check that an upgraded oned serves its objects, or that its zone commits a write
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Logs in to the oned at O(host), and reads its zone, hosts, datastores, images and VMs with the collection's parsers.
    That oned must not be able to write.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  wait:
    description: Seconds to wait for oned's responses.
    type: float
    default: 60
  write:
    description: Whether to make one write that changes no object instead. It is skipped in check mode.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Check the upgraded oned
  nebula.ha.upgrade_trial:
    host: 192.0.2.11
"""

RETURN = r"""
objects:
  description: The number of objects of each kind. VMs count if they have a host.
  returned: without O(write)
  type: dict
"""

from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import retry_read
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import parse_guests

ALL = -1


def read_objects(module: AnsibleModule, client: Client) -> dict[str, int]:
    """Count the server's objects."""
    if client.raft_status().state in (ServerState.LEADER, ServerState.SOLO):
        module.fail_json(msg="oned accepts writes, although it should be cut off from the other servers.")
    return {
        "servers": len(client.zone(module.params["zone_id"]).servers),
        "hosts": len(client.hosts()),
        "datastores": len(client.datastores()),
        "images": len(client.pool(ElementTree.fromstring, "one.imagepool.info")),
        "vms": len(client.info(parse_guests, "one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL)),
    }


def main() -> None:
    """Make the write, or read the objects as soon as oned responds."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "wait": {"type": "float", "default": 60},
            "write": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )

    def check(client: Client) -> None:
        if module.params["write"]:
            if not module.check_mode:
                client.touch_server_user()
            module.exit_json(changed=False)
        objects = retry_read(module, lambda: read_objects(module, client), module.params["wait"])
        module.exit_json(changed=False, objects=objects)

    run_task(module, check)


if __name__ == "__main__":
    main()
