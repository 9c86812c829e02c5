#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin of the same name, which runs on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: init_inventory
short_description: Propose and write an inventory for the hosts that the role init has read
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Takes the results that the role has registered for all hosts, the extra variables and the connection options.
  - Fails with a list of all problems if no layout fits, or if preflight would refuse the inventory.
  - Runs on the controller and requires C(netaddr).
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
  idempotent:
    support: partial
    details:
      - V(written) replaces O(directory) each time.
options:
  state:
    description:
      - V(located) selects the hosts' subnet, V(proposed) describes the inventory, and V(written) also writes it.
    type: str
    choices: [located, proposed, written]
    required: true
  vm_range:
    description: The VMs' addresses, as V(FIRST-LAST). Empty selects free ones.
    type: str
    default: ""
  directory:
    description: The scratch directory to write. Its contents are deleted first. Required for V(written).
    type: path
"""

EXAMPLES = r"""
- name: Propose an inventory
  nebula.ha.init_inventory:
    state: proposed
"""

RETURN = r"""
hosts:
  description: Each host's C(address) and C(interface) in the subnet.
  returned: if O(state=located)
  type: dict
bridge:
  description: The name of the VMs' bridge.
  returned: if O(state=located)
  type: str
probes:
  description: The addresses to probe before any is proposed.
  returned: if O(state=located)
  type: list
  elements: str
report:
  description: The proposal, as lines of text.
  returned: unless O(state=located)
  type: list
  elements: str
secrets:
  description: The names of the passwords that the vault must have.
  returned: unless O(state=located)
  type: list
  elements: str
options:
  description: The password prompts of this run, which later runs need too, such as V(-K).
  returned: unless O(state=located)
  type: list
  elements: str
"""
