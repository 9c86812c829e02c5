#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether a service is running and has read its current files."""

from __future__ import annotations

DOCUMENTATION = r"""
module: unit_info
short_description: Check whether a service is running and has read its current files
description:
  - Compares the service's start time with the modification times of its files. This lets the next run make a restart or
    reload that an interrupted run missed.
  - Changes nothing.
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  name:
    description: The unit, with or without C(.service).
    type: str
    required: true
  files:
    description: The files that the service reads when it starts or reloads. Missing files are ignored.
    type: list
    elements: path
    default: []
  beside:
    description: Additional units to include in RV(reload), RV(active) and RV(enabled).
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check whether Sunstone runs with its current configuration
  nebula.ha.unit_info:
    name: opennebula-sunstone
    files: [/etc/one/sunstone-server.conf]
  register: unit
"""

RETURN = r"""
state:
  description: V(absent), or the unit's ActiveState, such as V(active) or V(inactive).
  returned: success
  type: str
stale:
  description: Whether the service is running and was started before one of the files last changed.
  returned: success
  type: bool
behind:
  description: Whether the service is running and has not been started or reloaded since one of the files last changed.
  returned: success
  type: bool
reload:
  description: Whether any of the units needs a daemon-reload.
  returned: success
  type: bool
active:
  description: The units that are active.
  returned: success
  type: list
  elements: str
enabled:
  description: The units that are enabled at boot.
  returned: success
  type: list
  elements: str
masked:
  description: The units that are masked.
  returned: success
  type: list
  elements: str
ready:
  description: Whether all units are active and enabled, and none needs a daemon-reload.
  returned: success
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    CHANGED,
    STARTED,
    needs_daemon_reload,
    outdated,
    unit_states,
)


def main() -> None:
    """Query systemd and compare its timestamps with those of the files."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "files": {"type": "list", "elements": "path", "default": []},
            "beside": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    units = unit_states(module, list(dict.fromkeys([module.params["name"], *module.params["beside"]])))
    unit = units[module.params["name"]]
    active = unit.get("ActiveState", "inactive")

    reload = any(map(needs_daemon_reload, units.values()))
    running = [name for name, properties in units.items() if properties.get("ActiveState") == "active"]
    enabled = [name for name, properties in units.items() if properties.get("UnitFileState") == "enabled"]
    module.exit_json(
        changed=False,
        state="absent" if unit.get("LoadState") == "not-found" else active,
        stale=outdated(unit, module.params["files"], STARTED),
        behind=outdated(unit, module.params["files"], CHANGED),
        reload=reload,
        active=running,
        enabled=enabled,
        masked=[name for name, properties in units.items() if properties.get("UnitFileState") == "masked"],
        ready=not reload and running == enabled == list(units),
    )


if __name__ == "__main__":
    main()
