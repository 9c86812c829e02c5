#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until stopping a front-end's oned would interrupt no operation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: leader_operations
short_description: Wait until stopping a front-end's oned would interrupt no operation
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - The leader's drivers carry out all operations on VMs and images, and a new leader does not continue them. If the
    oned at O(host) leads, the module waits until none is in progress. Otherwise it returns at once.
  - Run it on that front-end. An operation during which none of its drivers has a process for about 15 s is stuck, or
    belongs to an earlier leader, and is not awaited.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.long_wait
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  wait:
    description: Seconds after which the module fails. With V(0), and in check mode, it only warns of the operations.
    type: float
    default: 3600
  setting:
    description: The variable that sets O(wait), for the error message.
    type: str
    default: wait
"""

EXAMPLES = r"""
- name: Wait until fe1 can stop
  nebula.ha.leader_operations:
    host: 192.0.2.11
    report_s: 15
"""

RETURN = r"""
operations:
  description: The operations that are still in progress.
  returned: success
  type: list
  elements: str
  sample: ["VM shop (12) in BACKUP"]
waited:
  description: Whether the module had to wait, so that earlier checks may be outdated.
  returned: success
  type: bool
"""

import os
import subprocess
import time
from collections.abc import Mapping, Sequence
from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, CallError, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.long_wait import Reporter, long_wait_spec
from ansible_collections.nebula.ha.plugins.module_utils._api.model import FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.driver_processes import (
    COMMAND,
    Process,
    are_drivers_idle,
    parse_processes,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import parse_guests

POLL_S = 2.0
READ_S = 60.0
ALL = -1
# The image states LOCKED, LOCKED_USED and LOCKED_USED_PERS.
COPYING = ("4", "9", "10")
# Longer than the gaps between the steps of an operation.
STUCK_POLLS = 8
NAMED = 5


def leads(module: AnsibleModule, client: Client) -> bool:
    """Return whether the server runs drivers. One that is stopped or hangs must remain open to maintenance."""
    try:
        return client.raft_status().state in (ServerState.LEADER, ServerState.SOLO)
    except CallError as error:
        if error.failure.kind is not FailureKind.REFUSED and not module.check_mode:
            module.warn(f"Operations in progress are not awaited: {error}.")
        return False


def list_operations(client: Client) -> list[str]:
    """Describe the VMs and images on which a driver works."""
    guests = parse_guests(client.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL))
    images = ElementTree.fromstring(client.call("one.imagepool.info", ALL_OWNERS, ALL, ALL))
    return [f"VM {guest} in {guest.lcm.name}" for guest in guests if guest.is_in_operation] + [
        f"the copy of image {image.findtext('NAME')} ({image.findtext('ID')})"
        for image in images.findall("IMAGE")
        if image.findtext("STATE") in COPYING
    ]


def list_processes() -> list[Process]:
    """Return oneadmin's processes on this host, or none if the query fails."""
    try:
        done = subprocess.run(COMMAND.split(), capture_output=True, check=True, timeout=READ_S)
    except (OSError, subprocess.SubprocessError):
        return []
    return parse_processes(done.stdout.decode(errors="replace"))


def count_idle_polls(before: Mapping[str, int], operations: Sequence[str], idle: bool) -> dict[str, int]:
    """Count the polls in a row in which each operation had no working driver. One that is stuck stays so."""
    counts = {name: before.get(name, 0) for name in operations}
    return {name: count if count >= STUCK_POLLS else count + 1 if idle else 0 for name, count in counts.items()}


def abridge(names: Sequence[str]) -> str:
    """Join the first names, and count the rest."""
    return ", ".join(names[:NAMED]) + (f" and {len(names) - NAMED} more" if len(names) > NAMED else "")


def wait_until_idle(module: AnsibleModule, client: Client) -> None:
    """Poll until the server is idle or has lost leadership, and exit."""
    wait, setting, resume = (module.params[name] for name in ("wait", "setting", "resume"))
    reporter, began, counts = Reporter(module), resume.get("began", time.monotonic()), resume.get("counts", {})
    waited = bool(resume)
    while leads(module, client) and (found := retry_read(module, lambda: list_operations(client), READ_S)):
        if module.check_mode or not wait:
            module.warn(f"A leader change now interrupts {abridge(found)}.")
            module.exit_json(changed=False, operations=found, waited=False)
        counts = count_idle_polls(counts, found, are_drivers_idle(list_processes()))
        awaited = [name for name in found if counts[name] < STUCK_POLLS]
        if not awaited:
            module.warn(f"The leader's drivers do not work on {abridge(found)}, which is not awaited.")
            break
        seconds, waited = time.monotonic() - began, True
        if seconds >= wait:
            module.fail_json(
                msg=f"The leader was not stopped, because that would interrupt {abridge(awaited)}, after a wait of "
                f"{wait:g} s. Run the playbook again later, raise {setting}, or set it to 0 to interrupt them."
            )
        message = f"Waiting for {abridge(awaited)} before the leader stops ({seconds:.0f} s; {setting} is {wait:g})"
        reporter.report_if_due(message, {"began": began, "counts": counts})
        time.sleep(POLL_S)
    module.exit_json(changed=False, operations=[], waited=waited)


def main() -> None:
    """Validate the parameters and wait."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            **long_wait_spec(),
            "wait": {"type": "float", "default": 3600},
            "setting": {"type": "str", "default": "wait"},
        },
        supports_check_mode=True,
    )
    # A reinstalled front-end has no credentials, and must remain open to maintenance and removal.
    if not os.path.lexists(module.params["auth_file"]):
        module.exit_json(changed=False, operations=[], waited=False)
    run_task(module, lambda client: wait_until_idle(module, client))


if __name__ == "__main__":
    main()
