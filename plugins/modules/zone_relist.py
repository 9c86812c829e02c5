#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the servers of a running zone by address."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_relist
short_description: Replace host names by addresses in the server list of a running zone
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - OpenNebula has no call that modifies a server's entry. The module edits the zone with C(one.system.sql), as
    C(onedb update-body) does, so Raft replicates the change. Server IDs are preserved, and no server stops.
  - The leader uses the host names until its term ends.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  endpoints:
    description: The new endpoints by server name. An entry is changed only if it differs in nothing but a host name.
    type: dict
    required: true
  wait:
    description: Seconds to wait for oned to respond, and again for the change to reach every running server.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: List the servers by address
  nebula.ha.zone_relist:
    endpoints:
      fe1: http://192.0.2.11:2633/RPC2
      fe2: http://192.0.2.12:2633/RPC2
      fe3: http://192.0.2.13:2633/RPC2
"""

RETURN = r"""
servers:
  description: Names of the servers whose entry changed.
  returned: success
  type: list
  elements: str
"""


from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client, poll_servers
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints import find_named_servers, relist_statement


def run(module: AnsibleModule, client: Client) -> None:
    """Change the entries once, and wait until every running server has applied the change."""
    zone_id, endpoints, wait = (module.params[name] for name in ("zone_id", "endpoints", "wait"))
    zone = retry_read(module, lambda: client.zone(zone_id), wait)
    servers = zone.servers if zone else ()
    named = find_named_servers(servers, endpoints)

    def write() -> None:
        client.call("one.system.sql", relist_statement(zone_id, servers, endpoints), False)

    def poll() -> bool | None:
        responses = poll_servers([client.endpoint], client.session, client.timeout, zone_id)
        zones = [response.zone for response in responses if response.zone is not None]
        return True if zones and not any(find_named_servers(found.servers, endpoints) for found in zones) else None

    if named and not module.check_mode:
        change("the servers' addresses", write, poll, "A server still lists the host names", wait)
    diff = {
        "before": "".join(f"{server.name} {server.endpoint}\n" for server in servers),
        "after": "".join(f"{server.name} {named.get(server.name, server.endpoint)}\n" for server in servers),
    }
    module.exit_json(changed=bool(named), servers=list(named), diff=diff)


def main() -> None:
    """Run the zone_relist module."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "endpoints": {"type": "dict", "required": True},
            "wait": {"type": "float", "default": 30},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: run(module, client))


if __name__ == "__main__":
    main()
