#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change oneadmin's password without downtime."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_password
short_description: Change oneadmin's password without downtime
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Zone servers authenticate to each other as oneadmin with the current contents of C(one_auth). If a server rejects
    its leader even briefly, the zone is left without a leader permanently. Every server must therefore accept the new
    password before any server uses it, and the old password must be revoked last.
  - Run with V(known), then write the new password to C(one_auth) on all front-ends, then run with V(only).
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
options:
  password:
    description: The new password.
    type: str
    required: true
  state:
    description:
      - V(known) makes every server accept O(password) alongside the current one, as a login token that never expires.
      - V(only) sets O(password) as the password, which revokes the old one and all login tokens of oneadmin.
    type: str
    choices: [known, only]
    required: true
  wait:
    description: Seconds to wait for oned to respond, and again for the change to reach every server.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: Make every server accept the new password too
  nebula.ha.zone_password:
    password: "{{ next_password }}"
    state: known
  run_once: true

- name: Make the new password the only valid one
  nebula.ha.zone_password:
    password: "{{ next_password }}"
    state: only
  run_once: true
"""

RETURN = r"""
servers:
  description: Names of the servers that were not yet in the requested state.
  returned: success
  type: list
  elements: str
"""

import hashlib
from collections.abc import Callable

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import FailureKind
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read

ONEADMIN = 0


def accepts_credentials(client: Client) -> bool:
    """Return whether the server accepts the client's credentials."""
    try:
        client.raft_status()
    except CallError as error:
        if error.failure.kind is FailureKind.CREDENTIALS:
            return False
        raise
    return True


def run(module: AnsibleModule, client: Client) -> None:
    """Check every server, and make the change once if any of them lacks it."""
    params = module.params
    user, password = client.session.partition(":")[0], params["password"]
    zone = retry_read(module, lambda: client.zone(params["zone_id"]), params["wait"])
    if zone is None:
        module.exit_json(changed=True, servers=[], diff={"before": "", "after": f"a password for {user}\n"})
        return
    # A zone that has only ever run in solo mode lists no servers.
    endpoints = {server.name: server.endpoint for server in zone.servers} or {zone.name: client.endpoint}
    digest = hashlib.sha256(password.encode("utf-8")).hexdigest()

    def accepts_password(endpoint: str) -> bool:
        return accepts_credentials(Client(endpoint, f"{user}:{password}", client.timeout))

    def stores_password(endpoint: str) -> bool:
        return Client(endpoint, client.session, client.timeout).password_digest(ONEADMIN) == digest

    calls: dict[str, Callable[[], None]] = {
        "known": lambda: client.add_login_token(user, password),
        "only": lambda: client.set_password(ONEADMIN, password),
    }
    is_updated = {"known": accepts_password, "only": stores_password}[params["state"]]

    def find_outdated() -> list[str]:
        return [name for name, endpoint in endpoints.items() if not is_updated(endpoint)]

    def poll() -> bool | None:
        return None if find_outdated() else True

    before = find_outdated()
    if before and not module.check_mode:
        change(
            f"the new password of {user}",
            calls[params["state"]],
            poll,
            "The new password has not reached every server",
            params["wait"],
        )
    lines = "".join(f"{name}\n" for name in before)
    module.exit_json(
        changed=bool(before),
        servers=before,
        diff={"before": "", "after": lines, "after_header": f"servers that get the new password of {user}"},
    )


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "password": {"type": "str", "required": True, "no_log": True},
            "state": {"type": "str", "choices": ["known", "only"], "required": True},
            "wait": {"type": "float", "default": 30},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: run(module, client))


if __name__ == "__main__":
    main()
