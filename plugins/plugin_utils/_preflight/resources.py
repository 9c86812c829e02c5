# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the declared virtual networks against the hosts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import Interfaces, find_carriers
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes, get_string, get_vectors

from .adoption import has_zone
from .findings import Finding
from .gateways import check_interfaces

VARIABLE = "one_networks"
# These drivers add PHYDEV itself to the bridge; 802.1Q adds the VLAN interface on top of it.
_UNTAGGED = ("bridge", "fw", "ovswitch", "elastic", "nodeport")


def check_networks(
    networks: Mapping[str, Attributes],
    found: Mapping[str, Mapping[str, Any]],
    addresses: Mapping[str, str],
    groups: Mapping[str, Sequence[str]],
    dedicated: Mapping[str, Mapping[str, str]] | None = None,
) -> list[Finding]:
    """Find networks that cannot be created or would disconnect a node.

    `found`, `addresses` and `groups` are keyed by host. `dedicated` has the addresses by network, then by host.
    """
    protected = {"address": addresses, **{f"{kind} address": own for kind, own in (dedicated or {}).items()}}
    frontends = [facts for host, facts in found.items() if "frontends" in groups.get(host, ())]
    new_cloud = frontends and all(facts.get("database") and not has_zone(facts) for facts in frontends)
    findings = []
    for name, network in networks.items():
        # In a running cloud, a declaration may set just a few attributes of an existing network.
        if new_cloud and "VN_MAD" not in network:
            findings.append(Finding(VARIABLE, "", None, f"{name} has no VN_MAD", "set a driver, such as VN_MAD: fw"))
        for host, facts in found.items():
            if "nodes" in groups.get(host, ()):
                for label, own in protected.items():
                    findings += _check_uplink(
                        name, network, host, label, own.get(host, ""), facts.get("interfaces") or {}
                    )
    for host, facts in found.items():
        if "frontends" in groups.get(host, ()) and facts.get("interfaces"):
            findings += check_interfaces(networks, host, facts["interfaces"])
    return list(dict.fromkeys(findings))


def _check_uplink(
    name: str, network: Attributes, host: str, label: str, address: str, interfaces: Interfaces
) -> Iterator[Finding]:
    carriers = find_carriers([address], interfaces)
    # An address range can override these attributes of its network.
    for override in get_vectors(network, "AR") or [{}]:
        driver, device, vlan, bridge = (
            override.get(key) or get_string(network, key) for key in ("VN_MAD", "PHYDEV", "VLAN_ID", "BRIDGE")
        )
        port = device if driver in _UNTAGGED else f"{device}.{vlan}" if driver == "802.1Q" else ""
        interface = interfaces.get(port, {})
        master = interface.get("master")
        if address in interface.get("addresses", ()) or (master in carriers and master != bridge):
            yield Finding(
                VARIABLE,
                "",
                host,
                f"{name} has PHYDEV {device}, and {port} carries the node's {label} {address}: the first VM would "
                f"move {port} into a bridge and disconnect the node",
                "create the bridge first, with the address on it (see one_bridge and one_interfaces), then declare "
                "VN_MAD: fw and that BRIDGE without PHYDEV, or use another interface or VLAN",
            )
