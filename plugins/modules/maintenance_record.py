#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record in the zone that a host is in maintenance."""

from __future__ import annotations

DOCUMENTATION = r"""
module: maintenance_record
short_description: Record in the zone that a host is in maintenance
version_added: 0.11.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Lists the host in the zone's attribute C(NEBULA_HA_MAINTENANCE), from which health tells planned work from faults.
    A host that is already listed keeps its time.
  - Logs each change to the journal, for C(nebula-ha events).
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: The host's name in the inventory.
    type: str
    required: true
  state:
    description: Whether the host is in maintenance.
    type: str
    choices: [present, absent]
    default: present
  wait:
    description: Seconds to wait for oned to respond, and again for the change to become visible.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: Record the maintenance of node2
  nebula.ha.maintenance_record:
    name: node2
"""

RETURN = r"""
hosts:
  description: The Unix time since which each host is in maintenance.
  returned: success
  type: dict
"""

import syslog
import time
from xml.etree.ElementTree import fromstring

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import MERGE, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import template_text
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.planned_work import (
    MAINTENANCE_ATTRIBUTE,
    MAINTENANCE_TAG,
    format_maintenance,
    parse_maintenance,
)


def reconcile(module: AnsibleModule, client: Client) -> None:
    """Add or remove the host, and exit."""
    name, zone, wait = (module.params[key] for key in ("name", "zone_id", "wait"))
    begins = module.params["state"] == "present"

    def read() -> dict[str, int]:
        document = client.info(fromstring, "one.zone.info", zone)
        return parse_maintenance(document.findtext(f"TEMPLATE/{MAINTENANCE_ATTRIBUTE}", ""))

    before = retry_read(module, read, wait) or {}
    after = {name: int(time.time()), **before} if begins else {host: at for host, at in before.items() if host != name}
    text = format_maintenance(after)
    if after != before and not module.check_mode:
        change(
            f"the record of the maintenance of {name}",
            lambda: client.call("one.zone.update", zone, template_text({MAINTENANCE_ATTRIBUTE: text}), MERGE),
            lambda: (name in read()) == begins or None,
            f"{MAINTENANCE_ATTRIBUTE} is not updated",
            wait,
        )
        syslog.openlog(MAINTENANCE_TAG)
        syslog.syslog(syslog.LOG_NOTICE, f"The maintenance of {name} has {'begun' if begins else 'ended'}")
    diff = {"before": f"{format_maintenance(before)}\n", "after": f"{text}\n"}
    module.exit_json(changed=after != before, hosts=after, diff=diff)


def main() -> None:
    """Validate the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "wait": {"type": "float", "default": 30},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: reconcile(module, client))


if __name__ == "__main__":
    main()
