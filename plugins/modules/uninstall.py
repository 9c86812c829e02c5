#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspect a host, or run one stage of its uninstallation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: uninstall
short_description: Inspect a host, or run one stage of its uninstallation
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - This module is internal to the role P(nebula.ha.uninstall#role), which checks for VMs, runs the stages in order on
    all hosts, and removes the packages.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  stage:
    description: The stage to run. V(inspection) changes nothing.
    type: str
    choices: [inspection, supervisors, services, shared_storage, mounts, data, files]
    required: true
  erase:
    description: The kinds of data to erase.
    type: list
    elements: str
    choices: [database, images, ceph, backups, adoption, other_pools]
    default: []
  databases:
    description: The cloud's databases in MariaDB, beginning with the zone's.
    type: list
    elements: str
    default: [opennebula]
  database_users:
    description: The cloud's users in MariaDB.
    type: list
    elements: str
    default: []
  shared:
    description: Whether the collection has mounted shared storage on the host.
    type: bool
    default: false
  cloud:
    description: The cloud's name in the sentinel of the shared storage.
    type: str
    default: ""
  ceph_disks:
    description: The value of C(one_ceph_disks).
    type: list
    elements: str
    default: []
  ceph_pool:
    description: The value of C(one_ceph_pool).
    type: str
    default: one
"""

EXAMPLES = r"""
- name: Look for VMs
  nebula.ha.uninstall:
    stage: inspection
"""

RETURN = r"""
state:
  description: What can prevent the uninstallation, for the filter P(nebula.ha.uninstall_plan#filter).
  returned: if O(stage=inspection)
  type: dict
mounted:
  description: Whether something is mounted at the datastore directory.
  returned: if O(stage=inspection)
  type: bool
pending:
  description: Whether the host is deployed, or has data that an earlier uninstallation has kept.
  returned: if O(stage=inspection)
  type: bool
packages:
  description: The packages to C(remove) and to C(purge).
  returned: if O(stage=data)
  type: dict
actions:
  description: The changes.
  returned: always
  type: list
  elements: str
"""

from dataclasses import asdict, fields
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._uninstall.host import DATASTORES, Host
from ansible_collections.nebula.ha.plugins.module_utils._uninstall.inspection import inspect
from ansible_collections.nebula.ha.plugins.module_utils._uninstall.refusals import CEPH, CONSENTS, KINDS
from ansible_collections.nebula.ha.plugins.module_utils._uninstall.stages import STAGES, Request, select_packages


def run_stage(host: Host, stage: str, request: Request) -> dict[str, Any]:
    """Run a stage, and return its own results."""
    if stage == "inspection":
        return {
            "state": asdict(inspect(host, request.databases[0], request.ceph_pool if CEPH in request.erase else "")),
            "mounted": host.locate(DATASTORES) in host.read_mounts(),
            "pending": host.deployed or host.begun,
        }
    STAGES[stage](host, request)
    return {"packages": select_packages(host, request)} if stage == "data" else {}


def main() -> None:
    """Run the module."""
    names = {"type": "list", "elements": "str", "default": []}
    module = AnsibleModule(
        argument_spec={
            "stage": {"type": "str", "choices": ["inspection", *STAGES], "required": True},
            "erase": {**names, "choices": [*KINDS, *CONSENTS]},
            "databases": {**names, "default": ["opennebula"]},
            "database_users": names,
            "shared": {"type": "bool", "default": False},
            "cloud": {"type": "str", "default": ""},
            "ceph_disks": names,
            "ceph_pool": {"type": "str", "default": "one"},
        },
        supports_check_mode=True,
    )
    host = Host(module, shared=module.params["shared"])
    request = Request(**{field.name: module.params[field.name] for field in fields(Request)})
    try:
        result = run_stage(host, module.params["stage"], request)
    except OSError as error:
        module.fail_json(msg=f"{error}. Fix the cause, then run this again.", actions=host.actions)
    diff = {"prepared": "".join(f"{action}\n" for action in host.actions)}
    module.exit_json(changed=bool(host.actions), actions=host.actions, diff=diff, **result)


if __name__ == "__main__":
    main()
