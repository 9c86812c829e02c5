#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch OneDRS on or off for the clusters of a zone."""

from __future__ import annotations

DOCUMENTATION = r"""
module: rebalancing
short_description: Switch automatic rebalancing on or off for the clusters of a zone
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sets C(ONE_DRS) with full automation on the clusters of O(hosts), and removes it from other clusters.
  - An C(ONE_DRS) that this module has not set is never changed or removed.
  - VMs move only if oned runs the guarded optimizer, which the role C(nebula.ha.frontend) installs.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
attributes:
  check_mode:
    details:
      - Hosts that are not registered yet are ignored.
options:
  policy:
    description: Whether to spread VMs evenly, to pack them onto few hosts, or to leave them where they are.
    type: str
    choices: ["off", balance, pack]
    required: true
  hosts:
    description: Names of the hosts whose clusters are rebalanced.
    type: list
    elements: str
    default: []
  wait:
    description: Seconds to wait for oned to respond, and again for each change to become visible.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: Spread the VMs evenly
  nebula.ha.rebalancing:
    policy: balance
    hosts: [node1, node2]
"""

RETURN = r"""
updated:
  description: Names of the clusters that were changed.
  returned: success
  type: list
  elements: str
"""


from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.clusters import (
    diff_vector,
    get_vector,
    read_clusters,
    update_vector,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.rebalancing import (
    OFF,
    POLICIES,
    build_one_drs,
    is_foreign,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import Resource


def reconcile(module: AnsibleModule, client: Client) -> None:
    """Update every cluster that differs, and exit."""
    policy, wait = module.params["policy"], module.params["wait"]

    def read() -> tuple[dict[str, Resource], set[str]]:
        hosts = () if policy == OFF else client.hosts()
        return read_clusters(client), {host.cluster for host in hosts if host.name in module.params["hosts"]}

    clusters, selected = retry_read(module, read, wait) or ({}, set())
    updated, diff = [], []
    for name, cluster in clusters.items():
        found, wanted = get_vector(cluster, "ONE_DRS"), build_one_drs(policy) if name in selected else {}
        if is_foreign(found):
            if wanted:
                module.warn(
                    f"The cluster {name} keeps its own ONE_DRS instead of the policy {policy}. To hand it over, "
                    f"remove ONE_DRS (onecluster update {cluster.id}) and run this again."
                )
        elif found != wanted:
            updated.append(name)
            diff.append(diff_vector(cluster, "ONE_DRS", wanted))
            if not module.check_mode:
                update_vector(client, cluster, "ONE_DRS", wanted, wait)
    module.exit_json(changed=bool(updated), updated=updated, diff=diff)


def main() -> None:
    """Validate the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "policy": {"type": "str", "choices": list(POLICIES), "required": True},
            "hosts": {"type": "list", "elements": "str", "default": []},
            "wait": {"type": "float", "default": 30},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: reconcile(module, client))


if __name__ == "__main__":
    main()
