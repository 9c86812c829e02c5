#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a systemd unit and wait until it is active."""

from __future__ import annotations

DOCUMENTATION = r"""
module: unit_started
short_description: Start a service and wait until it is active, or report what it is waiting for
description:
  - A start can legitimately take long. For example, the start guard of a returning front-end delays oned until the
    other servers have confirmed which log records are committed. C(systemctl start) would block silently, while this
    module fails after O(wait) seconds with the unit's status text.
  - By default, the module keeps waiting if the service exits during startup and systemd restarts it.
  - Changed unit files are reloaded first.
  - An error carries the last lines of the unit's journal.
version_added: 0.4.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
  idempotent:
    support: partial
    details: Only with O(state=started).
options:
  name:
    description: The unit, with or without C(.service).
    type: str
    required: true
  state:
    description: V(restarted) and V(reloaded) also act on a unit that is already running, and always report a change.
    type: str
    choices: [started, restarted, reloaded]
    default: started
    version_added: 0.5.0
  enabled:
    description: Whether the unit is enabled at boot. If omitted, this is not changed.
    type: bool
  wait:
    description: Seconds to wait for the unit to become active. A timeout does not cancel the start.
    type: int
    default: 120
  fail_on_crash_loop:
    description: Fail as soon as systemd has restarted the service three times.
    type: bool
    default: false
    version_added: 0.8.0
seealso:
  - module: nebula.ha.unit_info
"""

EXAMPLES = r"""
- name: Start and enable oned
  nebula.ha.unit_started:
    name: opennebula
    enabled: true
"""

RETURN = r"""
seconds:
  description: Duration of the start in seconds.
  returned: success
  type: float
"""

import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    enable_unit,
    needs_daemon_reload,
    run_systemctl,
    start_unit,
    unit_state,
)

VERBS = {"restarted": "restart", "reloaded": "reload"}


def main() -> None:
    """Start, restart or reload the unit and wait until it is active."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["started", *VERBS], "default": "started"},
            "enabled": {"type": "bool"},
            "wait": {"type": "int", "default": 120},
            "fail_on_crash_loop": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    name, enabled = module.params["name"], module.params["enabled"]
    before = unit_state(module, name)
    if needs_daemon_reload(before):
        run_systemctl(module, "daemon-reload")
    changed = enabled is not None and enable_unit(module, name, before, enabled)
    began = time.monotonic()
    if module.params["state"] in VERBS and before.get("ActiveState") not in ("inactive", "failed"):
        run_systemctl(module, VERBS[module.params["state"]], name)
        changed = True
    started = start_unit(module, name, before, module.params["wait"], module.params["fail_on_crash_loop"])
    module.exit_json(changed=changed or started, seconds=round(time.monotonic() - began, 1))


if __name__ == "__main__":
    main()
