# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the nodes bind their VMs to the leased addresses."""

from __future__ import annotations

from collections.abc import Iterator

from ..._network import vm_filter
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, RUN, WARNING, YOU, listed, row

KINDS = {
    "vm_filter_down": row(WARNING, RUN, "VMs can spoof addresses", "On {name}: nebula-vm-filter load"),
    "vm_unfiltered": row(
        ADVICE,
        YOU,
        "VMs without a spoofing filter",
        "Migrate each VM, or power it off and resume it. The drivers dummy and ovswitch get no filter.",
    ),
}


def probe_filter(_options: probes.Options) -> probes.ProbeValues | None:
    """Check that the rules are loaded, and list the VMs for which no hook has run."""
    if not vm_filter.is_enabled():
        return None
    if "drop" not in probes.output("nft", "list", "chain", "bridge", vm_filter.TABLE, "any_nic"):
        raise probes.ProbeError("its rules were flushed")
    return {"unfiltered": [vm for vm in vm_filter.list_connected_vms() if not vm_filter.locate_record(vm).exists()]}


def filters(view: View) -> Iterator[Problem]:
    """Report nodes whose rules are missing, and VMs that have none."""
    for node in view.of("nodes"):
        if (why := node.failed("vm_filter")) is not None:
            yield view.problem("vm_filter_down", node, "nodes", f"The VM filter of {node.name} is not loaded: {why}.")
        elif vms := node.value("vm_filter", "unfiltered"):
            message = f"{node.name} does not filter the VMs with these IDs: {listed([str(vm) for vm in vms])}."
            yield view.problem("vm_unfiltered", node, "nodes", message)


CHECKS = Checks(KINDS, problems=(filters,), probes=(probes.Probe("vm_filter", probe_filter, of="node"),))
