# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watch a node's connection tracking table, which the host and the security groups of all its VMs share."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import WARNING, YOU, row

SETTINGS = Path("/proc/sys/net/netfilter")
NEARLY_FULL = 0.8

KINDS = {
    "conntrack_nearly_full": row(
        WARNING,
        YOU,
        "connection tracking table nearly full",
        "Find the busiest addresses in /proc/net/nf_conntrack on {name}. If their traffic is legitimate, raise "
        "kvm_node_tracked_connections and run nebula.ha.site.",
    ),
}


def probe_conntrack(_options: probes.Options) -> probes.ProbeValues | None:
    """Read the number of entries and their limit, if the kernel module is loaded."""
    try:
        return {name: int((SETTINGS / f"nf_conntrack_{name}").read_bytes()) for name in ("count", "max")}
    except FileNotFoundError:
        return None


def tables(view: View) -> Iterator[Problem]:
    """Report each table that is nearly full."""
    for host in view.of("nodes"):
        count, limit = (host.value("conntrack", name, 0) for name in ("count", "max"))
        if limit and count >= NEARLY_FULL * limit:
            message = (
                f"{host.name} tracks {count} of at most {limit} connections. "
                "At that limit it drops new ones, its own and those of all its VMs."
            )
            yield view.problem("conntrack_nearly_full", host, "nodes", message)


CHECKS = Checks(
    KINDS, problems=(tables,), probes=(probes.Probe("conntrack", probe_conntrack, of="node", in_process=True),)
)
