#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until a front-end's own web interface accepts a login."""

from __future__ import annotations

DOCUMENTATION = r"""
module: web_login
short_description: Wait until a front-end's own web interface accepts a login
description:
  - Fetches the login page of FireEdge or Sunstone on this host, logs in as oneadmin, and uses that session once.
version_added: 0.9.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  address:
    description: Listen address of the web interface.
    type: str
    required: true
  port:
    description: Port of the web interface.
    type: int
    default: 9869
  auth_file:
    description: File on the target host with oneadmin's C(user:password).
    type: path
    default: /var/lib/one/.one/one_auth
  wait:
    description: Seconds for which a failed attempt is repeated.
    type: float
    default: 120
"""

EXAMPLES = r"""
- name: Wait until the web interface works
  nebula.ha.web_login:
    address: 192.0.2.11
"""

RETURN = r"""
works:
  description: Whether the login and the call succeeded. The module fails otherwise.
  returned: always
  type: bool
"""

import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CredentialsError, read_session
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.web import log_in_directly
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeError, reason

PAUSE_S = 3.0
TIMEOUT_S = 30.0


def main() -> None:
    """Try to log in until that works or the time is up."""
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str", "required": True},
            "port": {"type": "int", "default": 9869},
            "auth_file": {"type": "path", "default": "/var/lib/one/.one/one_auth"},
            "wait": {"type": "float", "default": 120},
        },
        supports_check_mode=True,
    )
    address, port = module.params["address"], module.params["port"]
    deadline = time.monotonic() + module.params["wait"]
    while True:
        try:
            log_in_directly(address, port, read_session(module.params["auth_file"]), TIMEOUT_S)
        except (CredentialsError, ProbeError, OSError) as error:
            if time.monotonic() >= deadline:
                cause = reason(error).rstrip(".")
                module.fail_json(works=False, msg=f"The web interface at {address}:{port} does not work: {cause}.")
            time.sleep(PAUSE_S)
        else:
            module.exit_json(changed=False, works=True)


if __name__ == "__main__":
    main()
