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
  - nebula.ha.attributes
attributes:
  check_mode:
    support: full
    details:
      - If oned does not respond yet, all attributes are reported as changed.
  diff_mode:
    support: full
  idempotent:
    support: full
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

from typing import Any, Dict, Optional

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Datastore, template_text
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import ChangeError, change, retry_read


class DatastoreTask:
    """Bring a datastore's attributes to the requested values."""

    def __init__(self, module: AnsibleModule, client: Client, number: Optional[int] = None) -> None:
        self.module = module
        self.params: Dict[str, Any] = module.params
        self.client = client
        self.number = self.params["id"] if number is None else number
        self.wanted = {name.upper(): str(value) for name, value in module.params["template"].items()}

    def run(self) -> Dict[str, Any]:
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

    def update(self, before: Datastore, differing: Dict[str, str]) -> Datastore:
        """Update the attributes and return the datastore once the change is visible."""

        def poll() -> Optional[Datastore]:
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

    def describe(self, before: Dict[str, str], datastore: Optional[Datastore]) -> Dict[str, Any]:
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


def update_datastores(module: AnsibleModule, client: Client) -> None:
    """Update the selected datastores, and exit."""
    if module.params["ids"] is None:
        module.exit_json(**DatastoreTask(module, client).run())
    results = {number: DatastoreTask(module, client, number).run() for number in module.params["ids"]}
    diff = [
        {**result["diff"], "before_header": f"datastore {number}", "after_header": f"datastore {number}"}
        for number, result in results.items()
        if result["changed"]
    ]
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
