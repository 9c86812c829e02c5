# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and start a Ceph monitor."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_monitor
short_description: Create and start a Ceph monitor, and wait until it is in the quorum
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Creates the host's monitor unless it exists. The monitor joins the others in O(members), or founds a new cluster if
    it is the only one there. To join, one of the others must be running.
  - Run this on one host at a time. Two empty monitors that start together could outvote the one that has the data.
  - If the cluster lists a monitor of this name at another address, that entry is replaced.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: The monitor's name.
    type: str
    required: true
  secret:
    description: The secret from which the cluster's ID and keys are derived.
    type: str
    required: true
  members:
    description: The IPv4 address of each monitor by name, including this one.
    type: dict
    required: true
  wait:
    description: Seconds to wait until the monitor is in the quorum.
    type: float
    default: 300
"""

EXAMPLES = r"""
- name: Add a monitor
  nebula.ha.ceph_monitor:
    name: one2
    secret: "{{ one_ceph_secret }}"
    members: {one1: 192.0.2.11, one2: 192.0.2.12}
"""

RETURN = r"""
created:
  description: Whether the monitor was created, or would be.
  returned: success
  type: bool
"""

import json
import socket
from collections.abc import Collection
from contextlib import suppress

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._ceph import monitor
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import CephError, ceph, query, run, wait_until
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import enable_unit, start_unit, unit_states

MONITOR_PORT = 3300
CONNECT_TIMEOUT_S = 3.0


def describe_unreachable(peers: Collection[str]) -> str:
    """Return an empty string if a monitor runs at one of the addresses."""
    for address in peers:
        with suppress(OSError), socket.create_connection((address, MONITOR_PORT), CONNECT_TIMEOUT_S):
            return ""
    return f"none responds at {', '.join(peers)}"


def forget_old_address(name: str, address: str) -> None:
    """Remove the entry of a monitor that was lost at another address. Without a quorum, the later wait reports."""
    with suppress(CephError):
        listed = {item["name"]: item["addr"].rpartition(":")[0] for item in query("mon", "dump")["mons"]}
        if listed.get(name, address) != address and name not in query("status")["quorum_names"]:
            ceph("mon", "remove", name)


def describe_state(name: str) -> str:
    """Ask the local monitor for its state. Return an empty string if it is in the quorum."""
    state = json.loads(run(["ceph", "--admin-daemon", f"/run/ceph/ceph-mon.{name}.asok", "mon_status"]))["state"]
    return "" if state in ("leader", "peon") else f"it is {state}"


def main() -> None:
    """Create the monitor if needed, and start it."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "secret": {"type": "str", "required": True, "no_log": True},
            "members": {"type": "dict", "required": True},
            "wait": {"type": "float", "default": 300},
        },
        supports_check_mode=True,
    )
    name, members = module.params["name"], module.params["members"]
    unit, missing = f"ceph-mon@{name}.service", not monitor.read_address(name)
    diff = {"prepared": f"Create the Ceph monitor {name} at {members[name]}"} if missing else {}
    if module.check_mode and missing:
        module.exit_json(changed=True, created=True, diff=diff)
    try:
        if missing:
            if peers := [address for other, address in members.items() if other != name]:
                # Otherwise this monitor and the next empty one would have a quorum, and found a second cluster.
                wait_until("another monitor runs", lambda: describe_unreachable(peers), module.params["wait"])
                forget_old_address(name, members[name])
            monitor.create(name, module.params["secret"], members)
        state = unit_states(module, [unit])[unit]
        enabled = enable_unit(module, unit, state, wanted=True)
        started = start_unit(module, unit, state, module.params["wait"])
        if not module.check_mode:
            wait_until(f"the monitor {name} is in the quorum", lambda: describe_state(name), module.params["wait"])
    except (CephError, OSError) as error:
        module.fail_json(
            msg=f"{error}. Check that most monitors run and reach each other on ports 3300 and 6789, and read "
            f"/var/log/ceph/ceph-mon.{name}.log."
        )
    module.exit_json(changed=missing or enabled or started, created=missing, diff=diff)


if __name__ == "__main__":
    main()
