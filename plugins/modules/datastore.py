#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set attributes of an OpenNebula datastore."""

from __future__ import annotations

DOCUMENTATION = r"""
module: datastore
short_description: Set the drivers and other attributes of a datastore
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sets attributes of an existing datastore, such as its transfer driver. Other attributes are left unchanged.
  - Only differing values are written. They are read back afterwards, because OpenNebula silently ignores some values.
  - If a call gets no response, the module checks for its effect instead of repeating it.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
attributes:
  check_mode:
    details:
      - If oned does not respond yet, all attributes are reported as changed.
options:
  id:
    description:
      - Id of the datastore.
    type: int
  ids:
    description:
      - Ids of several datastores that get the same attributes, instead of O(id).
    type: list
    elements: int
  name:
    description:
      - Name of the datastore, instead of O(id).
    type: str
  template:
    description:
      - The attributes to set. Names are converted to upper case, as in OpenNebula.
    type: dict
    required: true
  only_unused:
    description:
      - For the switch of O(ids) to a shared transfer driver. Leaves out the datastores that have images or VMs, and
        image datastores that are not directories.
      - Fails without any change if a driver that stays does not work on shared storage.
    type: bool
    default: false
    version_added: 0.7.0
  measure:
    description:
      - Record the capacity of those O(ids) that have none and are on this host's shared file system.
      - A new driver resets a system datastore's capacity, and no VM is scheduled until oned's next periodic probe.
    type: bool
    default: false
    version_added: 0.8.0
  wait:
    description:
      - Seconds to wait for oned to respond, and again for the change to become visible.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: Switch a datastore to the shared transfer driver
  nebula.ha.datastore:
    id: 1
    template:
      TM_MAD: shared
"""

RETURN = r"""
datastore:
  description: >-
    The datastore's id, name and template, including attributes that oned derives from the drivers. Null in check mode
    if oned does not respond.
  returned: success, unless O(ids) is used
  type: dict
  sample: {id: 1, name: default, template: {TM_MAD: shared, DS_MAD: fs, CLONE_TARGET: SYSTEM}}
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Datastore, template_text
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import ChangeError, change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.datastore_capacity import record_missing
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.transfer_drivers import (
    find_conflict,
    keeps_driver,
    parse_usage,
)

# As an ID range and a state filter, -1 selects all VMs that are not DONE.
ALL = -1


class DatastoreTask:
    """Bring a datastore's attributes to the requested values."""

    def __init__(self, module: AnsibleModule, client: Client, number: int | None = None) -> None:
        self.module = module
        self.params: dict[str, Any] = module.params
        self.client = client
        self.number = self.params["id"] if number is None else number
        self.wanted = {name.upper(): str(value) for name, value in module.params["template"].items()}

    def run(self) -> dict[str, Any]:
        """Read the datastore, update the attributes that differ, and return the result."""
        before = retry_read(self.module, self.find, self.params["wait"])
        if before is None:
            return self.describe({}, None)
        found = {name: before.attributes.get(name, "") for name in self.wanted}
        differing = {name: value for name, value in self.wanted.items() if found[name] != value}
        if differing and not self.module.check_mode:
            return self.describe(found, self.update(before, differing))
        return self.describe(found, before)

    def find(self) -> Datastore:
        """Look up the datastore by ID or name. Raise ChangeError if it does not exist."""
        number, name = self.number, self.params["name"]
        pool = self.client.datastores()
        for datastore in pool:
            if number in (None, datastore.id) and name in (None, datastore.name):
                return datastore
        selector = f"named {name}" if number is None else f"with ID {number}"
        available = ", ".join(f"{datastore.id} {datastore.name}" for datastore in pool) or "none"
        raise ChangeError(
            f"The zone has no datastore {selector} (available: {available}). Create it, or specify an existing one."
        )

    def update(self, before: Datastore, differing: dict[str, str]) -> Datastore:
        """Update the attributes and return the datastore once the change is visible."""

        def poll() -> Datastore | None:
            now = self.find()
            return now if all(now.attributes.get(name) == value for name, value in differing.items()) else None

        description = ", ".join(f"{name} {value}" for name, value in differing.items())
        return change(
            f"setting {description} on datastore {before.name}",
            lambda: self.client.update_datastore(before.id, differing),
            poll,
            f"Datastore {before.name} still does not have {description}",
            self.params["wait"],
        )

    def describe(self, before: dict[str, str], datastore: Datastore | None) -> dict[str, Any]:
        """Return the result and diff."""
        return {
            "changed": before != self.wanted,
            "datastore": None
            if datastore is None
            else {"id": datastore.id, "name": datastore.name, "template": dict(datastore.attributes)},
            "diff": {
                "before": template_text(before) + "\n" if before else "",
                "after": template_text(self.wanted) + "\n",
            },
        }


def select_unused(client: Client, ids: list[int]) -> list[int]:
    """Return the datastores whose driver may change. Raise ChangeError if another has a harmful one."""
    vms = client.info(str, "one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL)
    usage = client.info(lambda text: parse_usage(text, vms), "one.datastorepool.info")
    kept = [number for number in ids if number in usage and keeps_driver(usage[number])]
    if conflicts := " ".join(filter(None, (find_conflict(usage[number]) for number in kept))):
        raise ChangeError(conflicts)
    return [number for number in ids if number not in kept]


def update_datastores(module: AnsibleModule, client: Client) -> None:
    """Update the selected datastores, and exit."""
    if module.params["ids"] is None:
        module.exit_json(**DatastoreTask(module, client).run())
    ids = module.params["ids"]
    if module.params["only_unused"]:
        unused = retry_read(module, lambda: select_unused(client, module.params["ids"]), module.params["wait"])
        ids = ids if unused is None else unused
    results = {number: DatastoreTask(module, client, number).run() for number in ids}
    diff = [
        {**result["diff"], "before_header": f"datastore {number}", "after_header": f"datastore {number}"}
        for number, result in results.items()
        if result["changed"]
    ]
    if module.params["measure"] and not module.check_mode:
        for number in record_missing(module, client, module.params["ids"], module.params["wait"]):
            diff.append({"before": "", "after": "capacity measured\n", "after_header": f"datastore {number}"})
    module.exit_json(changed=bool(diff), diff=diff)


def main() -> None:
    """Check the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "id": {"type": "int"},
            "ids": {"type": "list", "elements": "int"},
            "name": {"type": "str"},
            "template": {"type": "dict", "required": True},
            "only_unused": {"type": "bool", "default": False},
            "measure": {"type": "bool", "default": False},
            "wait": {"type": "float", "default": 30},
        },
        required_one_of=[("id", "ids", "name")],
        mutually_exclusive=[("id", "ids", "name")],
        supports_check_mode=True,
    )
    error = ""
    for name, value in module.params["template"].items():
        if isinstance(value, (dict, list)):
            error = f"{name} in template is a list or dictionary. Specify a string, as OpenNebula shows it."
    run_task(module, lambda client: update_datastores(module, client), error)


if __name__ == "__main__":
    main()
