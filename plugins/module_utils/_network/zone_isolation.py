# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how far a zone's VMs are isolated. No I/O."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from xml.etree.ElementTree import Element

from .vm_filter import HOSTS, LEASES, OFF, name_network

# The mode of a node that the run has left out.
UNKNOWN = "unknown"


def choose_mode(choice: bool | None, recorded: str, nodes: Collection[str], is_new: bool) -> tuple[str, str]:
    """Return the nodes' mode, and the one that the zone must record for runs without a choice."""
    if choice is not None:
        return (LEASES, LEASES) if choice else (OFF, HOSTS)
    if recorded in (HOSTS, LEASES):
        return recorded, recorded
    # Only the nodes know of a choice that predates the record.
    if is_new or LEASES in nodes:
        return LEASES, LEASES
    return HOSTS, recorded if UNKNOWN in nodes else HOSTS


def is_first_filter(recorded: str, nodes: Collection[str]) -> bool:
    """Return whether the zone's VMs are unfiltered so far. A run that adds a node may not see the others."""
    return set(nodes) == {OFF} or (not recorded and HOSTS not in nodes)


def list_storage_names(source: str, options: str, monitors: Collection[str]) -> set[str]:
    """Return the DNS names in a mount's source, in GlusterFS's mount options, and among Ceph's monitors."""
    servers = [source.rpartition(":")[0], *re.findall(r"volfile-servers?=([^,]+)", options), *monitors]
    words = (word for text in servers for word in re.split("[,:]", re.sub(r"\[.*?]", "", text)))
    return {word for word in words if re.fullmatch(r"[\w.-]*[A-Za-z][\w.-]*", word)}


def find_conflicts(vms: Element, networks: Element, config: Mapping[str, Collection[str]]) -> list[str]:
    """Describe the filtered NICs that have leased a host's address, as in a private network with the hosts' subnet."""
    names = {one.findtext("ID"): name_network(one) for one in networks}
    exempt = {key for key, own in names.items() if not own or set(own) & set(config["exempt_networks"])}
    return [
        f"VM {vm.findtext('ID')} ({nic.findtext('IP')})"
        for vm in vms
        if vm.findtext("ID") not in config["exempt_vms"]
        for nic in (*vm.findall("TEMPLATE/NIC"), *vm.findall("TEMPLATE/NIC_ALIAS"))
        if nic.findtext("IP") in config["cloud"] and nic.findtext("NETWORK_ID") not in exempt
    ]
