#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin of the same name, which runs on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: preflight_inventory
short_description: Validate the inventory and report all errors at once
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Validates the cloud's groups, their hosts' C(one_*) variables and the configured certificate. Fails with a list of
    all errors, each with the variable, its value and a fix. Contacts no host and changes nothing.
  - Secrets are validated but never shown.
  - Runs on the controller and requires C(netaddr).
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options: {}
seealso:
  - module: nebula.ha.preflight_machines
"""

EXAMPLES = r"""
- name: Validate the inventory
  nebula.ha.preflight_inventory:
  run_once: true
"""

RETURN = r"""
faults:
  description: The errors found. Empty if the inventory is valid.
  returned: always
  type: list
  elements: dict
  contains:
    variable:
      description: The affected variable or fact.
      type: str
    value:
      description: The invalid value. Empty for a secret.
      type: str
    host:
      description: The affected host. Null if the error concerns the whole cloud.
      type: str
    problem:
      description: Description of the error.
      type: str
    fix:
      description: How to fix the error.
      type: str
    sentence:
      description: The complete error message.
      type: str
advice:
  description: Warnings about settings that work but could be improved. Empty if there are errors.
  returned: always
  type: list
  elements: str
"""
