#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set the name, endpoint and enabled state of a zone."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_name
short_description: Set the name, endpoint and enabled state of a zone
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Renames the zone if needed, and optionally sets its endpoint and enables or disables it. The zone's servers and
    their endpoints are not changed.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
options:
  name:
    description:
      - The desired name of the zone.
    type: str
    required: true
  endpoint:
    description:
      - The endpoint advertised to web interfaces and users, as shown by C(onezone show). If omitted, it is not changed.
    type: str
  enabled:
    description:
      - Whether the zone accepts writes. If omitted, this is not changed.
    type: bool
"""

EXAMPLES = r"""
- name: Set the zone's name
  nebula.ha.zone_name:
    name: Lisbon
    endpoint: https://192.0.2.10:2633/RPC2
"""

RETURN = r"""
name:
  description: The previous name of the zone.
  returned: success
  type: str
endpoint:
  description: The previous endpoint of the zone.
  returned: success
  type: str
enabled:
  description: Whether the zone was enabled before.
  returned: success
  type: bool
"""

from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    CallError,
    Client,
    CredentialsError,
    read_session,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import (
    connection_spec,
    first_endpoint,
    validate_connection,
)


def format_settings(name: str, endpoint: str | None, enabled: bool) -> str:
    """Format a zone's settings for the diff."""
    return ", ".join([name, *([endpoint] if endpoint else []), *([] if enabled else ["disabled"])]) + "\n"


def main() -> None:
    """Read the zone and update the settings that differ."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str", "required": True},
            "endpoint": {"type": "str"},
            "enabled": {"type": "bool"},
        },
        supports_check_mode=True,
    )
    params = module.params
    error_message = validate_connection(params)
    if error_message:
        module.fail_json(msg=error_message)
    try:
        client = Client(first_endpoint(params), read_session(params["auth_file"]), params["timeout"])
        zone = client.zone(params["zone_id"])
        enabled = zone.enabled if params["enabled"] is None else params["enabled"]
        endpoint = params["endpoint"] or zone.endpoint
        changes: list[Callable[[], Any]] = []
        if zone.name != params["name"]:
            changes.append(lambda: client.call("one.zone.rename", zone.id, params["name"]))
        if zone.endpoint != endpoint:
            changes.append(lambda: client.set_endpoint(zone.id, endpoint))
        if zone.enabled != enabled:
            # A disabled zone rejects all other changes, so enable first and disable last.
            changes.insert(0 if enabled else len(changes), lambda: client.call("one.zone.enable", zone.id, enabled))
        for change in [] if module.check_mode else changes:
            change()
    except CredentialsError as error:
        module.fail_json(msg=f"{error}.")
    except CallError as error:
        module.fail_json(
            msg=f"Cannot update zone {params['name']}: {error}. Check that it has a leader (nebula.ha.health), "
            "then run this again."
        )
    endpoint_given = bool(params["endpoint"])
    diff = {
        "before": format_settings(zone.name, zone.endpoint if endpoint_given else None, zone.enabled),
        "after": format_settings(params["name"], endpoint if endpoint_given else None, enabled),
    }
    module.exit_json(changed=bool(changes), name=zone.name, endpoint=zone.endpoint, enabled=zone.enabled, diff=diff)


if __name__ == "__main__":
    main()
