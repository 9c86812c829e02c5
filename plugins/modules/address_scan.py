#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the addresses that are in use on a host's link."""

from __future__ import annotations

DOCUMENTATION = r"""
module: address_scan
short_description: Find the IPv4 addresses that are in use on a link
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sends one ARP probe for each address. Devices that are off do not respond, and neither does the host itself.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  interface:
    description: The interface on the link.
    type: str
    required: true
  addresses:
    description: The addresses to probe.
    type: list
    elements: str
    required: true
  rate:
    description: Probes per second.
    type: int
    default: 14
"""

EXAMPLES = r"""
- name: Probe two addresses
  nebula.ha.address_scan:
    interface: eno1
    addresses: [192.0.2.10, 192.0.2.100]
"""

RETURN = r"""
used:
  description: The addresses that responded, or that sent an ARP packet of their own during the scan.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._network.arp import DEFAULT_RATE, scan


def main() -> None:
    """Scan the link and exit."""
    module = AnsibleModule(
        argument_spec={
            "interface": {"type": "str", "required": True},
            "addresses": {"type": "list", "elements": "str", "required": True},
            "rate": {"type": "int", "default": DEFAULT_RATE},
        },
        supports_check_mode=True,
    )
    interface, rate = module.params["interface"], module.params["rate"]
    if rate < 1:
        module.fail_json(msg=f"The rate is {rate}: it must be at least 1 probe per second.")
    try:
        used = scan(interface, module.params["addresses"], rate)
    except OSError as error:
        module.fail_json(msg=f"Cannot send ARP probes on {interface} ({error}). The hosts must share an Ethernet link.")
    module.exit_json(changed=False, used=sorted(used))


if __name__ == "__main__":
    main()
