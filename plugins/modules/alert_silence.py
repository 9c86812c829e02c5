# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Silence the alerts of a host, or of the whole cloud."""

from __future__ import annotations

DOCUMENTATION = r"""
module: alert_silence
short_description: Silence the alerts of a host or of the whole cloud for a time
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Creates a silence in Alertmanager, or moves the end of the one that it created earlier.
  - If no Alertmanager responds, the module only warns, because that must not prevent maintenance.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
options:
  servers:
    description: The addresses of the Alertmanagers. The first that responds passes the silence on to the others.
    type: list
    elements: str
    required: true
  port:
    description: The port of the Alertmanagers.
    type: int
    default: 2646
  host:
    description: The host's inventory name. If empty, all alerts but the heartbeat and test alerts are silenced.
    type: str
    default: ""
  duration:
    description: Seconds from now until the silence ends.
    type: int
    required: true
  create:
    description: Whether to create a silence that does not exist.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Silence node1 for an hour
  nebula.ha.alert_silence:
    servers: [192.0.2.11, 192.0.2.12, 192.0.2.13]
    host: node1
    duration: 3600
"""

RETURN = r"""
silenced:
  description: Whether there is a silence now.
  returned: always
  type: bool
"""

import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.alertmanager import (
    Alertmanager,
    AlertmanagerError,
    format_time,
)
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.settings import ALERTMANAGER_PORT


def silence(server: Alertmanager, module: AnsibleModule) -> bool:
    """Create or update the silence, and return whether there is one."""
    host, now = module.params["host"], time.time()
    matcher = {"name": "host", "value": host, "isRegex": False, "isEqual": True}
    if not host:
        matcher = {"name": "severity", "value": "fatal|warning|advice", "isRegex": True, "isEqual": True}
    new = {"matchers": [matcher], "startsAt": format_time(now), "comment": "Planned maintenance"}
    found = server.find_silences([matcher]) or ([new] if module.params["create"] else [])
    for one in () if module.check_mode else found:
        server.write_silence({**one, "endsAt": format_time(now + module.params["duration"])})
    return bool(found)


def main() -> None:
    """Try each Alertmanager in turn."""
    module = AnsibleModule(
        argument_spec={
            "servers": {"type": "list", "elements": "str", "required": True},
            "port": {"type": "int", "default": ALERTMANAGER_PORT},
            "host": {"type": "str", "default": ""},
            "duration": {"type": "int", "required": True},
            "create": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    errors = []
    for address in module.params["servers"]:
        try:
            silenced = silence(Alertmanager(address, module.params["port"]), module)
        except AlertmanagerError as error:
            errors.append(str(error))
        else:
            module.exit_json(changed=silenced, silenced=silenced)
    module.warn(f"The silence was not set. {'. '.join(errors)}.")
    module.exit_json(changed=False, silenced=False)


if __name__ == "__main__":
    main()
