# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepare Ceph for the outage of a host, or end that."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_maintenance
short_description: Prepare Ceph for the planned outage of a host, or wait for its recovery
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sets and clears the flag C(noout) of one host, with which Ceph does not move the host's data while it is down.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: The host's name in the cluster.
    type: str
    required: true
  state:
    description:
      - V(expendable) waits until the monitors keep their quorum and all data stays writable without the host. It fails
        if a major upgrade would keep this host's OSDs from starting again.
      - V(entered) waits likewise, and then sets the flag.
      - V(left) waits for the host's daemons, clears the flag, and waits until all data has all replicas.
      - V(held) sets the flag C(noup), with which the host's OSDs stay down when it boots. V(released) clears it.
    type: str
    choices: [expendable, entered, left, held, released]
    required: true
  wait:
    description: Seconds to wait for each condition. The time starts again if a recovery that it needs has advanced.
      Check mode does not wait.
    type: float
    default: 300
"""

EXAMPLES = r"""
- name: Wait until Ceph can do without one1
  nebula.ha.ceph_maintenance:
    name: one1
    state: entered
"""

RETURN = r"""
noout:
  description: Whether the host has the flag C(noout) now.
  returned: success
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import (
    CephError,
    ceph,
    find_objection,
    read_backlog,
    read_state,
    wait_until,
)
from ansible_collections.nebula.ha.plugins.module_utils._ceph.installation import describe_hold


def describe_need(name: str) -> str:
    """Return why the cluster needs a host now; empty if it does not."""
    state = read_state()
    osds = [str(osd.id) for osd in state.osds_on(name) if osd.up]
    return (
        state.describe_quorum_without([name])
        or state.describe_other_outages(name)
        or (find_objection("osd", "ok-to-stop", *osds) if osds else "")
    )


def read_helpful_backlog(name: str) -> int:
    """Return the backlog of the recovery, unless the cluster needs a host because other daemons are down."""
    state = read_state()
    return 0 if state.describe_quorum_without([name]) or state.describe_other_outages(name) else state.backlog


def preview(module: AnsibleModule, name: str) -> None:
    """Fail if Ceph needs a host, but only warn of a recovery that a real run would await."""
    if need := describe_need(name):
        if not read_helpful_backlog(name):
            raise CephError(f"Ceph cannot do without {name} now: {need}")
        module.warn(f"A real run would first wait for Ceph's recovery: {need}")


def hold(module: AnsibleModule, name: str, wanted: bool) -> None:
    """Set or clear the flag noup, and exit."""
    state = read_state()
    before, after = name in state.noup, wanted and bool(state.osds_on(name))
    if before != after and not module.check_mode:
        ceph("osd", "set-group" if after else "unset-group", "noup", name)
    diff = {"before": f"noup: {before}\n", "after": f"noup: {after}\n"}
    module.exit_json(changed=before != after, noout=name in state.noout, diff=diff)


def main() -> None:
    """Wait for the cluster, and set or clear the flag."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "state": {
                "type": "str",
                "choices": ["expendable", "entered", "left", "held", "released"],
                "required": True,
            },
            "wait": {"type": "float", "default": 300},
        },
        supports_check_mode=True,
    )
    name, wanted, timeout = (module.params[key] for key in ("name", "state", "wait"))
    try:
        if wanted in ("held", "released"):
            hold(module, name, wanted == "held")
        elif wanted == "expendable" and (reason := describe_hold("osd")):
            module.fail_json(
                msg=f"The OSDs of {name} would not start again, because {reason}. First finish Ceph's upgrade: "
                "nebula.ha.upgrade -e upgrade_ceph=true"
            )
        elif wanted != "left" and module.check_mode:
            preview(module, name)
        elif wanted != "left":
            wait_until(
                f"Ceph can do without {name}", lambda: describe_need(name), timeout, lambda: read_helpful_backlog(name)
            )
        elif not module.check_mode:
            wait_until(f"Ceph runs on {name}", lambda: read_state().describe_missing(name), timeout)
        state = read_state()
        before = name in state.noout
        after = {"expendable": before, "entered": bool(state.osds_on(name)), "left": False}[wanted]
        if before != after and not module.check_mode:
            ceph("osd", "set-group" if after else "unset-group", "noout", name)
        if wanted == "left" and not module.check_mode:
            wait_until(
                "all data in Ceph has all replicas", lambda: read_state().describe_unsafe(), timeout, read_backlog
            )
    except CephError as error:
        module.fail_json(msg=f"{error}. Run nebula.ha.health, or wait if Ceph is recovering, then run this again.")
    diff = {"before": f"noout: {before}\n", "after": f"noout: {after}\n"}
    module.exit_json(changed=before != after, noout=after, diff=diff)


if __name__ == "__main__":
    main()
