# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the systemd units to stop on a host that is removed from the cloud."""

from __future__ import annotations

DOCUMENTATION = r"""
name: leaving_units
short_description: List the systemd units to stop on a host that is removed from the cloud
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Collects the units from C(meta/leaving.yml) of each role that runs on the host's groups, in reverse start order.
options:
  _input:
    description: The host's inventory groups.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Stop the cloud's services on a leaving host
  nebula.ha.service:
    stopped: "{{ group_names | nebula.ha.leaving_units }}"
"""

RETURN = r"""
_value:
  description: Unit names or glob patterns.
  type: list
  elements: str
"""

from typing import Any, Callable, Dict

from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import leaving_units


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"leaving_units": leaving_units}
