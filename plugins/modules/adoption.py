#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out one stage of a front-end's adoption."""

from __future__ import annotations

DOCUMENTATION = r"""
module: adoption
short_description: Carry out one stage of the adoption of a front-end
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - The role C(nebula.ha.adoption) runs the stages in the order of O(state). Each can be repeated.
  - The former database password is read on the host and is never returned.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes
  - nebula.ha.internal
attributes:
  check_mode:
    support: partial
    details:
      - Returns the plan, and always reports a change.
  diff_mode:
    support: none
  idempotent:
    support: partial
    details:
      - V(prepared) and V(finished) always report a change.
options:
  state:
    description:
      - V(saved) saves the database and the configuration, unless an unfinished adoption has done so.
      - V(prepared) makes MariaDB accept O(db_password) beside the one in use, and keeps the virtual IP of Raft hooks
        on its current host.
      - V(released) removes that address, so that keepalived can take it.
      - V(finished) drops the database accounts that have the former password, and ends the adoption.
    type: str
    choices: [saved, prepared, released, finished]
    required: true
  directory:
    description: The directory in which the state is saved.
    type: path
    default: /var/backups/nebula-ha
  db_user:
    description: The user of OpenNebula's database.
    type: str
    default: oneadmin
  db_password:
    description: The password that this user gets.
    type: str
    required: true
  virtual_ip:
    description: The virtual IP of the load balancers, if there is one.
    type: str
    default: ""
  address:
    description: The host's own address.
    type: str
    required: true
  ports:
    description: The TCP ports that are forwarded from O(virtual_ip) to O(address) until the handover.
    type: list
    elements: int
    default: [2633]
  frontends:
    description: The number of front-ends in the inventory.
    type: int
    default: 1
  root:
    description: The root of the file system, for tests.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Save the database and the configuration
  nebula.ha.adoption:
    state: saved
    address: 192.0.2.11
    db_password: "{{ one_db_password }}"
"""

RETURN = r"""
plan:
  description: What the adoption does, with the pauses of the API.
  returned: success
  type: list
  elements: str
hands_over:
  description: Whether Raft hooks managed O(virtual_ip).
  returned: success
  type: bool
"""

import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._adoption import virtual_ip
from ansible_collections.nebula.ha.plugins.module_utils._adoption.accounts import (
    accept_passwords,
    list_outdated_accounts,
)
from ansible_collections.nebula.ha.plugins.module_utils._adoption.original import (
    MARKER,
    Original,
    describe_plan,
    read_original,
)
from ansible_collections.nebula.ha.plugins.module_utils._adoption.saved import CONF, SQLITE, save_state
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import NO_TLS, OPTIONS, validate_name
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import ConfError
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import read_text


class Adoption:
    """The stages of one front-end. Each returns whether it changed anything."""

    def __init__(self, module: Any) -> None:
        self.module = module
        self.params = module.params
        self.marker = self.path(MARKER)
        self.current = self.read_conf(self.path(CONF))
        self.begun = os.path.islink(self.marker)
        self.original = self.read_conf(os.path.join(self.marker, "oned.conf")) if self.begun else self.current
        self.hooks = [self.path(hook) for hook in self.original.hooks] if self.original.addresses else []
        self.hands_over = self.params["virtual_ip"] in self.original.addresses

    def path(self, name: str) -> str:
        return os.path.join(str(self.params["root"]), name.lstrip("/"))

    def read_conf(self, path: str) -> Original:
        try:
            return read_original(read_text(self.module, path))
        except ConfError as error:
            raise OSError(f"{path}, {error}") from error

    def run_sql(self, statements: str) -> str:
        command = ["mariadb", *NO_TLS, f"--socket={self.params['socket']}", "--batch", "--skip-column-names"]
        code, out, error = self.module.run_command(command, data=statements)
        if code != 0:
            # The client echoes the failed statement, with its hashes, before the error.
            raise OSError(f"MariaDB: {error.strip().rpartition(os.linesep)[2]}")
        return str(out)

    def accept_passwords(self, *passwords: str) -> str:
        return accept_passwords(self.params["database"], self.params["db_user"], *dict.fromkeys(passwords))

    def save(self) -> bool:
        if not self.begun:
            sqlite = not self.current.mariadb and os.path.exists(self.path(SQLITE))
            account = self.accept_passwords(self.current.db_password) if self.current.mariadb else ""
            save_state(self.module, self.params["root"], self.params["directory"], sqlite, account)
        return not self.begun

    def prepare(self) -> bool:
        # oned reconnects with the password that it started with, even after oned.conf has the new one.
        if self.original.mariadb:
            self.run_sql(self.accept_passwords(self.params["db_password"], self.original.db_password))
        for hook in self.hooks:
            virtual_ip.suspend_hook(hook)
        if self.hands_over and virtual_ip.find_assignments(self.module, self.params["virtual_ip"]):
            virtual_ip.forward_ports(self.module, *(self.params[name] for name in ("virtual_ip", "address", "ports")))
        return True

    def release(self) -> bool:
        return self.hands_over and virtual_ip.release(self.module, self.params["virtual_ip"])

    def finish(self) -> bool:
        drops = self.run_sql(list_outdated_accounts(self.params["db_user"], self.params["db_password"]))
        if drops:
            self.run_sql(drops)
        for hook in self.hooks:
            virtual_ip.restore_hook(hook)
        if self.begun:
            os.unlink(self.marker)
        return True


STAGES = {
    "saved": Adoption.save,
    "prepared": Adoption.prepare,
    "released": Adoption.release,
    "finished": Adoption.finish,
}


def main() -> None:
    """Run the stage that `state` names."""
    module = AnsibleModule(
        argument_spec={
            **OPTIONS,
            "state": {"type": "str", "choices": list(STAGES), "required": True},
            "directory": {"type": "path", "default": "/var/backups/nebula-ha"},
            "db_user": {"type": "str", "default": "oneadmin"},
            "db_password": {"type": "str", "required": True, "no_log": True},
            "virtual_ip": {"type": "str", "default": ""},
            "address": {"type": "str", "required": True},
            "ports": {"type": "list", "elements": "int", "default": [2633]},
            "frontends": {"type": "int", "default": 1},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    params = module.params
    error_message = validate_name(params["database"]) or validate_name(params["db_user"])
    if error_message:
        module.fail_json(msg=error_message)
    try:
        adoption = Adoption(module)
        changed = module.check_mode or STAGES[params["state"]](adoption)
    except OSError as error:
        module.fail_json(msg=f"The adoption was not {params['state']}: {error}. Fix that, then run nebula.ha.site.")
    plan = describe_plan(adoption.original, params["frontends"], params["virtual_ip"], params["db_password"])
    module.exit_json(changed=changed, plan=plan, hands_over=adoption.hands_over)


if __name__ == "__main__":
    main()
