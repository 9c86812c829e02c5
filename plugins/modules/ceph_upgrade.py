#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take Ceph's daemons to the installed release."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_upgrade
short_description: Check or carry out one step of a major upgrade of Ceph
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Restarts only daemons that are up with an older release. It first waits until the kinds that precede them have the
    new one, and until Ceph can do without them. Run those steps on one host at a time.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: The host's name in the cluster.
    type: str
    required: true
  release:
    description: The new release, such as V(18). For V(check), V(0) means the installed one.
    type: int
    required: true
  step:
    description:
      - V(check) changes nothing, and does not fail on a host that lacks Ceph.
      - V(begin) sets C(noout) on the CRUSH root, so that an OSD that is held back keeps its data.
      - V(mon), V(mgr), V(osd) and V(mds) restart the host's daemons. V(standby) leaves out an active metadata server.
      - V(finish) clears the flag and raises C(require_osd_release).
    type: str
    choices: [check, begin, mon, mgr, osd, standby, mds, finish]
    required: true
  wait:
    description: Seconds to wait for each condition. The time starts again while a recovery advances.
    type: float
    default: 900
"""

EXAMPLES = r"""
- name: Restart the monitor on Ceph 18
  nebula.ha.ceph_upgrade:
    name: one1
    release: 18
    step: mon
"""

RETURN = r"""
commands:
  description: The commands that were run, or would be.
  returned: unless O(step=check)
  type: list
  elements: str
installed:
  description: The release of the host's packages, or 0.
  returned: if O(step=check)
  type: int
packages:
  description: The installed packages that are built from Ceph's source.
  returned: if O(step=check)
  type: list
  elements: str
required:
  description: The cluster's C(require_osd_release), or 0 if the host gets no response.
  returned: if O(step=check)
  type: int
refusals:
  description: Why the upgrade cannot proceed.
  returned: if O(step=check)
  type: list
  elements: str
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._ceph import rotation
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import (
    CephError,
    find_objection,
    query,
    read_backlog,
    read_state,
    run,
    wait_until,
)
from ansible_collections.nebula.ha.plugins.module_utils._ceph.cluster import describe_outage
from ansible_collections.nebula.ha.plugins.module_utils._ceph.installation import read_installed, read_releases
from ansible_collections.nebula.ha.plugins.module_utils._ceph.releases import ORDER, UPGRADE_ROOT, describe_unsettled

ROTATION = "A rotation of Ceph's keys is unfinished: first run `nebula.ha.passwords -e passwords_all=true`."


def check(target: int) -> dict[str, Any]:
    """Return what the host has installed, and what prevents the upgrade."""
    listing = run(["dpkg-query", "--show", "--showformat=${source:Package} ${Package} ${db:Status-Status}\\n"])
    rows = (line.split() for line in listing.splitlines())
    packages = [row[1] for row in rows if row[0] == "ceph" and row[-1] not in ("not-installed", "config-files")]
    installed = read_installed()
    found = {"installed": installed, "packages": packages}
    try:
        releases = read_releases()
    except CephError as error:
        return {**found, "required": 0, "refusals": [f"Ceph does not respond ({error}): run nebula.ha.health."]}
    # VMs with the old key would lose their disks when their monitor restarts.
    refusals = releases.find_refusals(target or installed, installed) + [ROTATION] * rotation.MARKER.exists()
    return {**found, "required": releases.required, "refusals": refusals}


def describe_recovery() -> str:
    """Return why some data may lack a replica; empty if none does."""
    return read_state().describe_other_outages("") or describe_unsettled(query("osd", "dump"), query("pg", "ls"))


def describe_need(kind: str, names: Sequence[str], target: int) -> str:
    """Return why some daemons cannot restart now; empty if they can."""
    if older := read_releases().describe_older(ORDER[: ORDER.index(kind)], target):
        return older
    if kind == "mon":
        return read_state().describe_quorum_without(names)
    if kind == "osd":
        return describe_recovery() or find_objection("osd", "ok-to-stop", *names)
    return describe_outage(query("status"), needs_mds=True) if kind == "mds" else ""


def describe_return(kind: str, names: Sequence[str], target: int) -> str:
    """Return why some restarted daemons are not in service yet; empty if they are."""
    running = read_releases().running[kind]
    if late := [f"{kind}.{name}" for name in names if running.get(name, 0) < target]:
        return f"Ceph has not seen {', '.join(late)} with the new release (journalctl -u 'ceph-{kind}@*')"
    if kind == "mgr":
        return "" if query("status")["mgrmap"]["available"] else "no manager is active"
    if kind == "osd":
        return describe_recovery()
    return describe_outage(query("status"), needs_mds=True) if kind == "mds" else ""


def plan(module: AnsibleModule) -> Iterator[Sequence[str]]:
    """Yield the commands of a step, each when Ceph is ready for it."""
    host, target, step, timeout = (module.params[key] for key in ("name", "release", "step", "wait"))

    def wait(goal: str, find_obstacle: Callable[[], str]) -> None:
        if not module.check_mode:
            wait_until(goal, find_obstacle, timeout, read_backlog)

    releases, state = read_releases(), read_state()
    if step == "begin":
        if releases.required < target and UPGRADE_ROOT not in state.noout:
            yield "ceph", "osd", "set-group", "noout", UPGRADE_ROOT
    elif step == "finish":
        wait(f"all daemons run Ceph {target}", lambda: read_releases().describe_older(ORDER, target))
        if releases.required < target:
            # The flag goes first, because no later run touches a cluster that requires the new release.
            if UPGRADE_ROOT in state.noout:
                yield "ceph", "osd", "unset-group", "noout", UPGRADE_ROOT
            yield "ceph", "osd", "require-osd-release", read_releases().name
    else:
        kind = "mds" if step == "standby" else step
        local = [str(osd.id) for osd in state.osds_on(host)] if kind == "osd" else [host]
        spared = releases.ranked if step == "standby" else ()
        if names := [name for name in releases.list_older(kind, target) if name in local and name not in spared]:
            if read_installed(kind) != target and not module.check_mode:
                raise CephError(f"The package ceph-{kind} on {host} does not have release {target}")
            subject = ", ".join(f"{kind}.{name}" for name in names)
            wait(f"Ceph can do without {subject}", lambda: describe_need(kind, names, target))
            # systemd repeats a start that fails, so only Ceph can tell the outcome.
            yield "systemctl", "restart", "--no-block", *(f"ceph-{kind}@{name}.service" for name in names)
            wait(f"Ceph has recovered from the restart of {subject}", lambda: describe_return(kind, names, target))


def main() -> None:
    """Carry out one step."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "release": {"type": "int", "required": True},
            "step": {
                "type": "str",
                "choices": ["check", "begin", "mon", "mgr", "osd", "standby", "mds", "finish"],
                "required": True,
            },
            "wait": {"type": "float", "default": 900},
        },
        supports_check_mode=True,
    )
    commands = []
    try:
        if module.params["step"] == "check":
            module.exit_json(changed=False, **check(module.params["release"]))
        for words in plan(module):
            commands.append(" ".join(words))
            if not module.check_mode:
                run(words)
    except CephError as error:
        module.fail_json(msg=f"{error}. See `ceph health detail`, then run this again to continue.")
    module.exit_json(changed=bool(commands), commands=commands, diff={"prepared": "\n".join(commands)})


if __name__ == "__main__":
    main()
