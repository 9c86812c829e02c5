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
    A host that is already listed keeps its time, unless it is an enabled node.
  - Logs each change to the journal, for C(nebula-ha events).
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: The hosts' names in the inventory.
    type: list
    elements: str
    required: true
  state:
    description: Whether the hosts are in maintenance. V(started) ends it for all but the disabled nodes.
    type: str
    choices: [present, absent, started]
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
from ansible_collections.nebula.ha.plugins.module_utils._api.model import parse_hosts, template_text
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.planned_work import (
    MAINTENANCE_ATTRIBUTE,
    MAINTENANCE_TAG,
    format_maintenance,
    parse_maintenance,
)


def reconcile(module: AnsibleModule, client: Client) -> None:
    """Add or remove the hosts, and exit."""
    names, state, zone, wait = (module.params[key] for key in ("name", "state", "zone_id", "wait"))

    def read() -> dict[str, int]:
        document = client.info(fromstring, "one.zone.info", zone)
        return parse_maintenance(document.findtext(f"TEMPLATE/{MAINTENANCE_ATTRIBUTE}", ""))

    before = retry_read(module, read, wait) or {}
    nodes = retry_read(module, lambda: client.info(parse_hosts, "one.hostpool.info"), wait) if before else None
    disabled = {node.name: node.state.disabled for node in nodes or ()}
    if state == "present":
        # An enabled node's entry is left from a maintenance that was ended by hand.
        after = before | {name: int(time.time()) for name in names if not (name in before and disabled.get(name, True))}
    else:
        ended = [name for name in names if state == "absent" or not disabled.get(name)]
        after = {name: since for name, since in before.items() if name not in ended}
    changed = [name for name in names if before.get(name) != after.get(name)]
    text = format_maintenance(after)
    if changed and not module.check_mode:
        change(
            f"the record of the maintenance of {', '.join(changed)}",
            lambda: client.call("one.zone.update", zone, template_text({MAINTENANCE_ATTRIBUTE: text}), MERGE),
            lambda: read().get(changed[0]) == after.get(changed[0]) or None,
            f"{MAINTENANCE_ATTRIBUTE} is not updated",
            wait,
        )
        syslog.openlog(MAINTENANCE_TAG)
        for name in changed:
            syslog.syslog(syslog.LOG_NOTICE, f"The maintenance of {name} has {'begun' if name in after else 'ended'}")
    diff = {"before": f"{format_maintenance(before)}\n", "after": f"{text}\n"}
    module.exit_json(changed=after != before, hosts=after, diff=diff)


def main() -> None:
    """Validate the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "list", "elements": "str", "required": True},
            "state": {"type": "str", "choices": ["present", "absent", "started"], "default": "present"},
            "wait": {"type": "float", "default": 30},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: reconcile(module, client))


if __name__ == "__main__":
    main()
