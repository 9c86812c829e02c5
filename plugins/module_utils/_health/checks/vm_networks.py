# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply preflight's checks of VM networks to all that the zone has, wherever they were made."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from ..._api.client import CallError, Client, CredentialsError, endpoint_url, read_session
from ..._api.model import ServerState
from ..._network.vm_filter import DHCP_ON, read_dhcp_mode
from ..._network.vm_network_checks import find_flaws
from ..._network.vm_networks import NO_CLUSTER, Hosts, Network, note_deviations, parse_networks
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, YOU, row

KINDS = {
    # A tenant's mistake must not stop the operator's maintenance.
    "vm_network_misconfigured": row(
        ADVICE, YOU, "a VM network is misconfigured", "Correct it in one_networks if it is declared, or with onevnet."
    ),
}


def probe_networks(options: probes.Options) -> probes.ProbeValues | None:
    """Read the virtual networks. Other checks report an oned that does not respond."""
    try:
        session = read_session(options["auth_file"])
        client = Client(endpoint_url(options["address"], options["port"]), session, options["timeout"])
        found, clusters = client.pool(parse_networks, "one.vnpool.info"), client.clusters()
    except (CallError, CredentialsError):
        return None
    served = {one.id for one in found.values() if read_dhcp_mode(one.attributes.get("DHCP", "")) == DHCP_ON}
    with_dhcp = {one.id: one for one in found.values() if one.root in served}
    vms = sorted({str(vm) for one in with_dhcp.values() for vm in one.leases.values()})
    with suppress(CallError):
        # The VMs' documents are large, and only the leader's result is used.
        if vms and client.raft_status().state is ServerState.LEADER:
            note_deviations(with_dhcp, client.call("one.vmpool.infoset", ",".join(vms), True))
    return {"networks": [one.summarize() for one in found.values()], "clusters": clusters}


def networks(view: View) -> Iterator[Problem]:
    """Report each network that does not fit the hosts or the other networks."""
    leader = view.by_name.get(view.leader or "")
    if not leader:
        return
    found = [Network(**one) for one in leader.value("networks", "networks", ())]
    ids, nodes = leader.value("networks", "clusters", {}), leader.value("hosts", "hosts", ())
    clusters = {one["name"]: str(ids[one["cluster"]]) for one in nodes if one.get("cluster") in ids}
    clusters.update({host.name: NO_CLUSTER for host in view.machines if "nodes" not in host.parts})
    frontends = [host.name for host in view.machines if "frontends" in host.parts]
    owners = {**{host.address: host.name for host in view.machines}, view.cloud.floating_address: "the virtual IP"}
    carriers = (host for host in view.machines if "nodes" in host.parts or host.value("gateway", "networks"))
    interfaces = {one.name: one.value("addresses", "interfaces", {}) for one in carriers}
    flaws = find_flaws(found, Hosts(owners, interfaces, clusters, frontends))
    for one in found:
        if flaws[one.id]:
            message = f"The network {one.name} (ID {one.id}): {'. Also, '.join(map(str, flaws[one.id]))}."
            yield view.problem("vm_network_misconfigured", None, None, message)


CHECKS = Checks(KINDS, problems=(networks,), probes=(probes.Probe("networks", probe_networks, of="frontend"),))
