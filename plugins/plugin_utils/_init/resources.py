# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose the bridge, network, image and template with which a new cloud can start a VM."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import DEFAULT_MTU

from .addresses import choose_range
from .model import Host, Proposal, Request, Setting
from .subnet import find_bridge, list_guest_resolvers, name_bridge

IMAGE = "https://cloud.debian.org/images/cloud/trixie/latest/debian-13-generic-amd64.qcow2"


def add_resources(proposal: Proposal, hosts: Sequence[Host], request: Request, used: Collection[str]) -> None:
    """Add what the user has not given. `used` has the addresses that VMs must not get."""
    given = request.given
    proposal.settings["one_vm_isolation"] = Setting(True, "A VM can send only with the addresses that it has leased.")
    bridge = _add_bridge(proposal, name_bridge(hosts, given), given)
    if bridge and "one_networks" not in given:
        _add_network(proposal, hosts, request, used, bridge)
    if "one_images" not in given:
        _add_image(proposal, hosts, given)
    networks, images = (
        given.get(name, proposal.settings.get(name, Setting({})).value) for name in ("one_networks", "one_images")
    )
    if networks and images:
        template = propose_template(next(iter(images)), next(iter(networks)), request.public_key)
        proposal.settings["one_templates"] = Setting({"small": template}, "A first VM. It accepts this SSH key.")


def propose_template(image: str, network: str, public_key: str) -> dict[str, Any]:
    """Return the template of a first VM."""
    return {
        "CPU": 1,
        # one_vm of community.general 13.5.0 fails on a VM without it.
        "VCPU": 1,
        "MEMORY": 1024,
        "DISK": {"IMAGE": image},
        "NIC": {"NETWORK": network},
        "GRAPHICS": {"TYPE": "VNC", "LISTEN": "0.0.0.0"},  # noqa: S104 - the node's console port
        "CONTEXT": {"NETWORK": True, "SSH_PUBLIC_KEY": public_key or "$USER[SSH_PUBLIC_KEY]"},
    }


def _add_bridge(proposal: Proposal, bridge: str, given: Mapping[str, Any]) -> str:
    """Return the bridge that all nodes have or will get, or an empty string."""
    nodes = {name: proposal.members[name].host for name in proposal.groups["nodes"]}
    # The bridge was planned on the hosts' current interfaces, which one_interfaces replaces.
    obstacles = [
        f"{name} cannot get the bridge {bridge}: {problem['problem']}; {problem['fix']}."
        for name, host in nodes.items()
        for problem in (() if given.get("one_interfaces") else host.bridge_problems)
    ]
    if given.get("one_bridge"):
        proposal.problems += obstacles
    elif obstacles or "one_bridge" in given:
        if all(find_bridge(host) == bridge for host in nodes.values()):
            return bridge
        proposal.questions += [*obstacles, "VMs have no network until you set one_bridge and one_networks."]
        return ""
    proposal.settings["one_bridge"] = Setting(bridge, "The VMs' bridge. Each node's address moves onto it.")
    return bridge


def _add_network(
    proposal: Proposal, hosts: Sequence[Host], request: Request, used: Collection[str], bridge: str
) -> None:
    first = hosts[0]
    if any(proposal.members[name].host.address.network != first.address.network for name in proposal.groups["nodes"]):
        proposal.questions.append("The nodes are in different subnets, so declare the VMs' network in one_networks.")
        return
    addresses = request.vm_range or choose_range(hosts, used)
    if taken := [str(address) for address in addresses if str(address) in used]:
        proposal.problems.append(f"init_vm_range has addresses that are in use ({', '.join(taken)}): choose others.")
    if not addresses:
        proposal.questions.append("No address is free for VMs, so declare their network in one_networks.")
        return
    network: dict[str, Any] = {
        "VN_MAD": "fw",
        "BRIDGE": bridge,
        "AR": {"TYPE": "IP4", "IP": str(addresses[0]), "SIZE": len(addresses)},
        "NETWORK_MASK": str(first.address.netmask),
    }
    if request.given.get("one_vm_isolation", True):
        network["DHCP"] = True
    # Jumbo frames are not passed on, because the gateway may not take them.
    mtu = min(host.hardware["links"][host.interface].get("mtu", DEFAULT_MTU) for host in hosts)
    if mtu < DEFAULT_MTU:
        network["GUEST_MTU"] = mtu
    for key, value, what in (
        ("GATEWAY", first.gateway, "gateway"),
        ("DNS", " ".join(next(filter(None, map(list_guest_resolvers, hosts)), [])), "DNS server"),
    ):
        if value:
            network[key] = value
        else:
            proposal.questions.append(f"No {what} was found for the VMs: add {key} to the network lan.")
    comment = f"VMs get {addresses[0]} to {addresses[-1]}. Keep these addresses out of any DHCP pool."
    proposal.settings["one_networks"] = Setting({"lan": network}, comment)
    proposal.settings["one_gateway_uplinks"] = Setting(["lan"], "A private network with UPLINK: lan gets a gateway.")


def _add_image(proposal: Proposal, hosts: Sequence[Host], given: Mapping[str, Any]) -> None:
    """Leave the image out where its download would probably fail the deployment."""
    routed = all(host.hardware["gateways"] and host.hardware["dns"] for host in hosts)
    if given.get("one_http_proxy") or (routed and given.get("one_source", "upstream") == "upstream"):
        proposal.settings["one_images"] = Setting({"debian": {"PATH": IMAGE}}, "A front-end downloads this image.")
    else:
        proposal.questions.append(
            "The hosts may have no internet access, so there is no image and no template. To get both, pass a URL "
            """that the hosts can reach: -e '{"one_images": {"debian": {"PATH": "URL"}}}'"""
        )
