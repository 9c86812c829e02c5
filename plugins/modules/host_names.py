#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give registered nodes their inventory names."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host_names
short_description: Rename the hosts that are registered under another name than their node's
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Finds each node in the zone by the addresses to which the hosts' names resolve, and renames its host. A name without
    such an address, like V(localhost), is matched by the host name that its probe has reported.
  - The host keeps its ID and its VMs. It is not renamed if that would change the result of C(SCHED_REQUIREMENTS).
  - Run it on a front-end before the nodes are registered, and register only those without an entry in RV(errors).
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  nodes:
    description: The nodes, whether registered or not.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: The name that the node is to have in the zone.
        type: str
        required: true
      addresses:
        description: Its IP addresses.
        type: list
        elements: str
        default: []
      hostnames:
        description: Its present and former host names.
        type: list
        elements: str
        default: []
  reserved:
    description: The names of the cloud's other nodes, whose hosts are never renamed.
    type: list
    elements: str
    default: []
  optional:
    description: Whether to do nothing, instead of waiting and failing, if oned is not set up or does not respond.
    type: bool
    default: false
  wait:
    description: Seconds to wait for oned to respond, and again for each change to become visible.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: Rename the host 192.0.2.11 to node1
  nebula.ha.host_names:
    nodes:
      - {name: node1, addresses: [192.0.2.11]}
"""

RETURN = r"""
ids:
  description: The host ID of each node that is registered, by name.
  returned: success
  type: dict
renamed:
  description: The former name of each node that was renamed, or would be, by its new name.
  returned: success
  type: dict
errors:
  description: The error message of each node that must not be registered, by name.
  returned: success
  type: dict
"""

from collections.abc import Mapping
from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    ALL_OWNERS,
    MERGE,
    CallError,
    Client,
    CredentialsError,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connect, connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.host_names import (
    Node,
    Record,
    check_requirements,
    parse_records,
    parse_requirements,
    plan_names,
    resolve_records,
)

# As an ID range and a state filter, -1 selects all VMs that are not DONE.
ALL = -1


def read_records(client: Client) -> list[Record]:
    """Read the KVM hosts."""
    return client.info(parse_records, "one.hostpool.info")


def read_requirements(client: Client) -> dict[str, str]:
    """Read the SCHED_REQUIREMENTS of all VMs and templates."""
    vms = client.info(ElementTree.fromstring, "one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL)
    return parse_requirements(vms, client.pool(ElementTree.fromstring, "one.templatepool.info"))


def rename(client: Client, record: Record, name: str, wait: float) -> None:
    """Rename a host. oned also renames it in the current history record of its VMs (HostAPI::batch_rename)."""
    change(
        f"renaming {record.name} to {name}",
        lambda: client.call("one.host.rename", record.id, name),
        lambda: next((one for one in read_records(client) if (one.id, one.name) == (record.id, name)), None),
        f"The host {record} is still not named {name}",
        wait,
    )


def refresh_vms(module: AnsibleModule, client: Client, records: Mapping[str, Record]) -> bool:
    """Save the VMs that the VM pool, which backups read, still shows under a former name. Return whether any was."""
    names = {str(vm): (str(record.id), name) for name, record in records.items() for vm in record.vms}
    if not names or module.check_mode:
        return False
    saved = False
    for item in client.info(ElementTree.fromstring, "one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL):
        vm = item.findtext("ID", "")
        host, name = (item.findtext(f"HISTORY_RECORDS/HISTORY[last()]/{tag}") for tag in ("HID", "HOSTNAME"))
        if vm in names and host == names[vm][0] and name != names[vm][1]:
            try:
                client.call("one.vm.update", int(vm), "", MERGE)
                saved = True
            except CallError as error:
                module.warn(
                    f"VM {vm} is still listed on {name}, so its backup may fail: {error.failure.detail.rstrip('.')}. "
                    "Unlock it if it is locked, and run this again."
                )
    return saved


def reconcile(module: AnsibleModule, client: Client) -> None:
    """Rename the hosts that need it, and exit."""
    wait = module.params["wait"]
    nodes = [
        Node(entry["name"], tuple(entry["addresses"]), tuple(entry["hostnames"])) for entry in module.params["nodes"]
    ]
    names = {*module.params["reserved"], *(node.name for node in nodes)}
    records = retry_read(module, lambda: read_records(client), wait) or []
    plan = plan_names(resolve_records(records, names), nodes, names)
    misnamed = {name: record for name, record in plan.records.items() if record.name != name}
    requirements = (retry_read(module, lambda: read_requirements(client), wait) or {}) if misnamed else {}
    renamed = {}
    for name, record in misnamed.items():
        if error := check_requirements(record, name, requirements):
            plan.errors[name] = error
            del plan.records[name]
            continue
        if not module.check_mode:
            rename(client, record, name, wait)
        renamed[name] = record.name
    saved = retry_read(module, lambda: refresh_vms(module, client, plan.records), wait)
    module.exit_json(
        changed=bool(renamed or saved),
        ids={name: record.id for name, record in plan.records.items()},
        renamed=renamed,
        errors=plan.errors,
        diff=[{"before": f"host {old}\n", "after": f"host {new}\n"} for new, old in renamed.items()],
    )


def main() -> None:
    """Validate the parameters, then run."""
    strings = {"type": "list", "elements": "str", "default": []}
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "nodes": {
                "type": "list",
                "elements": "dict",
                "required": True,
                "options": {"name": {"type": "str", "required": True}, "addresses": strings, "hostnames": strings},
            },
            "reserved": strings,
            "optional": {"type": "bool", "default": False},
            "wait": {"type": "float", "default": 60},
        },
        supports_check_mode=True,
    )
    if module.params["optional"]:
        try:
            connect(module.params, check_mode=False).version()
        except (CallError, CredentialsError):
            module.exit_json(changed=False, ids={}, renamed={}, errors={})
    run_task(module, lambda client: reconcile(module, client))


if __name__ == "__main__":
    main()
