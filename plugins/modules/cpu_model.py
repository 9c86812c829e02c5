#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set the default CPU model of clusters."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cpu_model
short_description: Set the default CPU model of clusters, and check that their nodes support it
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sets C(CPU_MODEL) on the clusters of O(nodes). A model in a VM's template takes precedence.
  - Run it on a front-end before the nodes are registered, and register only those without an entry in RV(errors).
  - No model is set on a cluster that has hosts which are not in O(nodes).
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  check_mode:
    details:
      - Nodes whose models are unknown are not reported, because libvirt may not be installed yet.
options:
  nodes:
    description: The nodes, whether registered or not.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Name of the host in the zone.
        type: str
        required: true
      cluster:
        description: Name of its cluster. If omitted, the host's current cluster, or else the default cluster.
        type: str
      model:
        description:
          - V(auto) selects the best model that all nodes share, if the cluster has neither a model nor VMs.
          - V(none) removes a model that this module has set, and checks nothing.
          - Any other value is the name of the model to set.
        type: str
        default: auto
      models:
        description: The models that the node supports, from M(nebula.ha.cpu_model_info).
        type: list
        elements: str
        default: []
      features:
        description: The CPU features that VMs can use on the node. V(auto) adds those that spare guests a mitigation.
        type: list
        elements: str
        default: []
        version_added: 0.9.0
      vendor:
        description: The vendor of the node's CPU.
        type: str
        default: ""
      error:
        description: Why the node's models are unknown.
        type: str
        default: ""
  wait:
    description: Seconds to wait for oned to respond, and again for each change to become visible.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: Select a model for the default cluster
  nebula.ha.cpu_model:
    nodes:
      - {name: node1, models: [Westmere, Haswell-noTSX]}
      - {name: node2, models: [Westmere]}
"""

RETURN = r"""
errors:
  description: The error message of each node that must not be registered, by name.
  returned: success
  type: dict
messages:
  description: Changes, advice and warnings for the operator.
  returned: success
  type: list
  elements: str
"""

import contextlib
import re
from collections.abc import Sequence
from typing import Any
from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import ALL_OWNERS, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Host
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import retry_read
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.clusters import (
    diff_vector,
    get_vector,
    read_clusters,
    update_vector,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.cpu_model import Cluster, Node, plan_cluster
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import get_string
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import Resource

ATTRIBUTE = "CPU_MODEL"
DRIVER_CONF = "/etc/one/vmm_exec/vmm_exec_kvm.conf"
DEFAULT_CLUSTER_ID = 0
# As an ID range and a state filter, -1 selects all VMs that are not DONE.
ALL = -1

Survey = list[tuple[Resource, Cluster, list[Node]]]


def has_driver_default() -> bool:
    """Return whether the operator has set a CPU model in the KVM driver's configuration."""
    with contextlib.suppress(FileNotFoundError), open(DRIVER_CONF, encoding="utf-8", errors="replace") as file:
        return re.search(rf"(?im)^[ \t]*{ATTRIBUTE}\s*=", file.read()) is not None
    return False


def has_vms(client: Client, cluster: Resource, members: Sequence[Host]) -> bool:
    """Return whether the cluster has VMs, including stopped and undeployed ones, which no host lists."""
    if any(host.vms for host in members):
        return True
    pool = client.info(ElementTree.fromstring, "one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL)
    return any(item.text == str(cluster.id) for item in pool.findall("VM/HISTORY_RECORDS/HISTORY/CID"))


def survey(client: Client, entries: Sequence[dict[str, Any]]) -> Survey:
    """Read the clusters that the nodes belong in. The module `host` reports a cluster that does not exist."""
    hosts, clusters = client.hosts(), read_clusters(client)
    default = next(name for name, cluster in clusters.items() if cluster.id == DEFAULT_CLUSTER_ID)
    current = {host.name: host.cluster for host in hosts}
    target = {entry["name"]: entry["cluster"] or current.get(entry["name"], default) for entry in entries}
    found = []
    for name, resource in clusters.items():
        nodes = [
            Node(
                entry["name"],
                entry["model"],
                tuple(entry["models"]),
                entry["vendor"],
                entry["error"],
                joining=current.get(entry["name"]) != name,
                features=tuple(entry["features"]),
            )
            for entry in entries
            if target[entry["name"]] == name
        ]
        if nodes:
            members = [host for host in hosts if host.cluster == name]
            cluster = Cluster(
                name,
                get_vector(resource, ATTRIBUTE),
                get_string(resource.attributes, "EVC_MODE"),
                has_vms(client, resource, [host for host in hosts if host in members or target.get(host.name) == name]),
                has_driver_default(),
                tuple(host.name for host in members if host.name not in target),
            )
            found.append((resource, cluster, nodes))
    return found


def reconcile(module: AnsibleModule, client: Client) -> None:
    """Update every cluster that differs from its plan, and exit."""
    wait = module.params["wait"]
    entries = [entry for entry in module.params["nodes"] if not (module.check_mode and entry["error"])]
    errors: dict[str, str] = {}
    messages, diff = [], []
    found: Survey | None = retry_read(module, lambda: survey(client, entries), wait)
    for resource, cluster, nodes in found or ():
        plan = plan_cluster(cluster, nodes)
        errors.update(plan.errors)
        messages += plan.messages
        if plan.cpu_model != cluster.cpu_model:
            diff.append(diff_vector(resource, ATTRIBUTE, plan.cpu_model))
            if not module.check_mode:
                update_vector(client, resource, ATTRIBUTE, plan.cpu_model, wait)
    module.exit_json(changed=bool(diff), errors=errors, messages=messages, diff=diff)


def main() -> None:
    """Validate the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "nodes": {
                "type": "list",
                "elements": "dict",
                "required": True,
                "options": {
                    "name": {"type": "str", "required": True},
                    "cluster": {"type": "str"},
                    "model": {"type": "str", "default": "auto"},
                    "models": {"type": "list", "elements": "str", "default": []},
                    "features": {"type": "list", "elements": "str", "default": []},
                    "vendor": {"type": "str", "default": ""},
                    "error": {"type": "str", "default": ""},
                },
            },
            "wait": {"type": "float", "default": 60},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: reconcile(module, client))


if __name__ == "__main__":
    main()
