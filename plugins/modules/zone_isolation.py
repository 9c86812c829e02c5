#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose and record how far a zone's VMs are isolated."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_isolation
short_description: Choose and record how far a zone's VMs are isolated
version_added: 0.11.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Without O(choice), a zone keeps its isolation. A new one, which has neither hosts nor VMs, binds VMs to their
    leases. Any other only keeps them from the hosts' addresses.
  - The zone's attribute C(NEBULA_HA_ISOLATION) records the result, so it also applies to new nodes and after a restore.
  - Fails if a first filter would cut off a VM that has leased a host's address.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  choice:
    description: The operator's choice for or against the isolation.
    type: bool
  nodes:
    description: What each node enforces, from M(nebula.ha.vm_filter_info), or V(unknown).
    type: list
    elements: str
    default: []
  restoring:
    description: A backup will replace the zone, which is therefore not new.
    type: bool
    default: false
  config:
    description: The nodes' settings, with the lists C(cloud), C(exempt_networks) and C(exempt_vms).
    type: dict
    required: true
  wait:
    description: Seconds to wait for oned to respond, and again for the change to become visible.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: Choose the zone's isolation
  nebula.ha.zone_isolation:
    nodes: [leases]
    config: {cloud: [192.0.2.11], exempt_networks: [], exempt_vms: []}
"""

RETURN = r"""
enforces:
  description: What the nodes must enforce. V(off), V(hosts) or V(leases).
  returned: success
  type: str
"""

from xml.etree.ElementTree import Element, fromstring

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, MERGE, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import template_text
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_filter import HOSTS, MODE_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.module_utils._network.zone_isolation import (
    choose_mode,
    find_conflicts,
    is_first_filter,
)

ALL = -1


def reconcile(module: AnsibleModule, client: Client) -> None:
    """Choose the mode, record it, and exit."""
    params = module.params
    zone, wait = params["zone_id"], params["wait"]

    def read_record() -> str:
        return client.info(fromstring, "one.zone.info", zone).findtext(f"TEMPLATE/{MODE_ATTRIBUTE}", "")

    def read_vms() -> Element:
        return client.info(fromstring, "one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL)

    def read() -> tuple[str, bool]:
        return read_record(), bool(client.hosts() or len(read_vms()))

    recorded, is_used = retry_read(module, read, wait) or ("", False)
    mode, record = choose_mode(params["choice"], recorded, params["nodes"], not (is_used or params["restoring"]))
    if mode == HOSTS and is_used and is_first_filter(recorded, params["nodes"]):
        if conflicts := find_conflicts(read_vms(), client.pool(fromstring, "one.vnpool.info"), params["config"]):
            module.fail_json(
                msg=f"The VM filter would cut off VMs that have leased the address of a host or the virtual IP: "
                f"{', '.join(conflicts)}. Give them other addresses, or list them in vm_filter_exempt_vms."
            )
    if mode == HOSTS and is_used:
        module.warn(
            "This zone's VMs cannot pose as a host, but can as each other, and get no DHCP from their nodes. "
            "Set one_vm_isolation: true after reading docs/isolation.md."
        )
    if record != recorded and not module.check_mode:
        change(
            "the record of its isolation",
            lambda: client.call("one.zone.update", zone, template_text({MODE_ATTRIBUTE: record}), MERGE),
            lambda: read_record() == record or None,
            f"The zone lacks {MODE_ATTRIBUTE}={record}",
            wait,
        )
    diff = {"before": f"{MODE_ATTRIBUTE}={recorded}\n", "after": f"{MODE_ATTRIBUTE}={record}\n"}
    module.exit_json(changed=record != recorded, enforces=mode, diff=diff)


def main() -> None:
    """Validate the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "choice": {"type": "bool"},
            "nodes": {"type": "list", "elements": "str", "default": []},
            "restoring": {"type": "bool", "default": False},
            "config": {"type": "dict", "required": True},
            "wait": {"type": "float", "default": 60},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: reconcile(module, client))


if __name__ == "__main__":
    main()
