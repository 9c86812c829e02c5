# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read clusters and update their vector attributes."""

from __future__ import annotations

from .._api.client import MERGE, Client
from .._api.writer import change
from .._resources.attributes import Vector, get_vectors
from .._resources.comparison import Kind, Resource, parse, template

CLUSTERS = Kind("cluster", "cluster", "CLUSTER", owned=False)


def read_clusters(client: Client) -> dict[str, Resource]:
    """Fetch all clusters by name."""
    pool = client.pool(lambda text: parse(CLUSTERS, text), "one.clusterpool.info", CLUSTERS.owned)
    return {cluster.name: cluster for cluster in pool}


def get_vector(cluster: Resource, name: str) -> Vector:
    """Return the vector that oned reads, or an empty one."""
    return next(iter(get_vectors(cluster.attributes, name)), {})


def diff_vector(cluster: Resource, name: str, wanted: Vector) -> dict[str, str]:
    """Describe the update of a vector as an Ansible diff."""
    before, after = (template({name: [value] if value else []}) for value in (get_vector(cluster, name), wanted))
    return {"before_header": cluster.name, "after_header": cluster.name, "before": before, "after": after}


def update_vector(client: Client, cluster: Resource, name: str, wanted: Vector, wait: float) -> None:
    """Replace a vector. Merging an empty one removes the attribute."""

    def call() -> None:
        client.call("one.cluster.update", cluster.id, template({name: [wanted]}), MERGE)

    def poll() -> bool | None:
        return get_vector(read_clusters(client)[cluster.name], name) == wanted or None

    what = f"{name} of the cluster {cluster.name}"
    change(f"the update of {what}", call, poll, f"{what} is not as requested", wait)
