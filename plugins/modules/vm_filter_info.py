#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what the VM filter needs to know of a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_filter_info
short_description: Read a host's MAC addresses and the state of its VM filter
version_added: 0.11.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads the MAC addresses that no VM may use, the storage servers' addresses, and what the VM filter enforces.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  addresses:
    description: The host's IP addresses in the cloud's networks.
    type: list
    elements: str
    required: true
  mount_source:
    description: The source of the shared storage.
    type: str
    default: ""
  mount_options:
    description: Its mount options.
    type: str
    default: ""
  monitors:
    description: Ceph's monitors.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Read the host's MAC addresses
  nebula.ha.vm_filter_info:
    addresses: [192.0.2.11]
"""

RETURN = r"""
macs:
  description: The MAC addresses of the interfaces that have O(addresses).
  returned: success
  type: list
  elements: str
known_macs:
  description: The MAC addresses by host that the host's VM filter protects.
  returned: success
  type: dict
storage:
  description: The IPv4 addresses of the storage servers that are given by name, as far as the host resolves them.
  returned: success
  type: list
  elements: str
enforces:
  description: V(off), V(hosts) if VMs are only kept from the hosts' addresses, or V(leases).
  returned: success
  type: str
"""

import json
import socket

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter
from ansible_collections.nebula.ha.plugins.module_utils._network.zone_isolation import list_storage_names


def resolve(name: str, own: list[str]) -> list[str]:
    """Return a name's IPv4 addresses. A host's own name may lead to the loopback interface."""
    try:
        found = socket.gethostbyname_ex(name)[2]
    except (OSError, UnicodeError):
        return []
    return own if any(one.startswith("127.") for one in found) else found


def main() -> None:
    """Read the interfaces and the filter's settings."""
    module = AnsibleModule(
        argument_spec={
            "addresses": {"type": "list", "elements": "str", "required": True},
            "mount_source": {"type": "str", "default": ""},
            "mount_options": {"type": "str", "default": ""},
            "monitors": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    params = module.params
    names = list_storage_names(params["mount_source"], params["mount_options"], params["monitors"])
    storage = {address for name in names for address in resolve(name, params["addresses"]) if address}
    links = json.loads(module.run_command(["ip", "-json", "address", "show"], check_rc=True)[1])
    macs = {
        link["address"]
        for link in links
        if link.get("link_type") == "ether"
        and any(one.get("local") in params["addresses"] for one in link.get("addr_info", ()))
    }
    known = vm_filter.read_config().get("macs", {})
    module.exit_json(
        changed=False, macs=sorted(macs), known_macs=known, storage=sorted(storage), enforces=vm_filter.read_mode()
    )


if __name__ == "__main__":
    main()
