#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop systemd units so that no measure against a gray failure starts them again."""

from __future__ import annotations

DOCUMENTATION = r"""
module: units_stopped
short_description: Stop the services of a host with a bad link, and keep them stopped
description:
  - C(nebula-relief.service) starts the units that it has stopped when its measure ends. The module takes these units
    off its record.
  - One call does all that, because each takes long over a link that loses packets.
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  names:
    description: The units' full names, or shell patterns.
    type: list
    elements: str
    required: true
  kill:
    description: Whether the main processes get SIGKILL.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Stop the OSDs
  nebula.ha.units_stopped:
    names: [ceph-osd@*.service]
"""

RETURN = r"""
relays:
  description: Whether two other hosts reach each other through this one.
  returned: success
  type: bool
"""

import json
import time
from collections.abc import Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._gray.published import read_published
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import write_atomically
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import run_systemctl

RELIEF = "nebula-relief.service"
RECORD = Path("/run/nebula-relief/changes.json")
# Longer than that service's own timeout.
RELIEF_S = 90.0
POLL_S = 0.2


def list_units(module: AnsibleModule, names: Sequence[str], states: str) -> list[str]:
    """Return the matching units that are in one of some states or substates."""
    command = ["systemctl", "list-units", "--plain", "--no-legend", "--full", f"--state={states}", "--", *names]
    return [line.split()[0] for line in module.run_command(command, check_rc=True)[1].splitlines()]


def stop(module: AnsibleModule, names: Sequence[str]) -> bool:
    """Stop the units, also those that wait for a restart. Return whether there were any."""
    units = list_units(module, names, "active,activating,reloading,deactivating")
    if units and not module.check_mode:
        if module.params["kill"]:
            # With the stop queued, systemd does not restart them. The signal fails for one that has ended meanwhile.
            run_systemctl(module, "stop", "--no-block", *units)
            module.run_command(["systemctl", "kill", "--kill-who=main", "--signal=KILL", *units])
            if "opennebula.service" in units:
                module.run_command(["logger", "--tag=nebula-oned", "Killing oned, because its host has a bad link."])
        run_systemctl(module, "stop", *units)
    return bool(units)


def take_over(module: AnsibleModule, names: Sequence[str]) -> bool:
    """Take the units off the record, between two runs of the service that writes it. Return whether it had any."""
    deadline = time.monotonic() + RELIEF_S
    while list_units(module, [RELIEF], "start"):
        if time.monotonic() > deadline:
            module.fail_json(msg=f"{RELIEF} does not end. See 'journalctl -u {RELIEF}', then run this again.")
        time.sleep(POLL_S)
    try:
        record = json.loads(RECORD.read_bytes())
    except FileNotFoundError:
        return False
    others = [unit for unit in record["units"] if not any(fnmatchcase(unit, name) for name in names)]
    if others != record["units"] and not module.check_mode:
        write_atomically(RECORD, json.dumps({**record, "units": others}).encode(), draft=f"{RECORD}.maintain")
    return bool(others != record["units"])


def main() -> None:
    """Repeat both steps until neither finds a unit, because a measure may begin or end between them."""
    module = AnsibleModule(
        argument_spec={
            "names": {"type": "list", "elements": "str", "required": True},
            "kill": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    names, changed = module.params["names"], False
    if not names:  # systemctl would list every unit
        module.fail_json(msg="names is empty: list at least one unit.")
    for _attempt in range(5):
        found = any([take_over(module, names), stop(module, names)])
        changed = changed or found
        if not found or module.check_mode:
            measures = (read_published() or {}).get("done", ())
            module.exit_json(changed=changed, relays=any(measure.startswith("relay ") for measure in measures))
    module.fail_json(msg=f"Something keeps starting {', '.join(names)}. See their journal, then run this again.")


if __name__ == "__main__":
    main()
