# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advise on settings that leave VMs less isolated than they seem."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import find_widened
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_filter import DHCP_ON, DRIVERS
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_security_groups import IGNORING
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes, get_string, get_vectors
from ansible_collections.nebula.ha.plugins.module_utils._resources.security_groups import SECURITY_GROUPS

from .cloud import Cloud

SWITCH = "one_vm_isolation"
# The group that every new network gets, and that admits everything.
_DEFAULT_GROUP = {"0", "default"}


def warn_about_isolation(cloud: Cloud) -> list[str]:
    """Return the advice on security groups, DHCP and trusted addresses."""
    advisers = (_warn_about_groups, _warn_about_dhcp, _warn_about_trusted)
    return [advice for adviser in advisers for advice in adviser(cloud)]


def _warn_about_trusted(cloud: Cloud) -> Iterator[str]:
    """Find entries that trust more senders than they seem to."""
    for source, network in find_widened(cloud.values.get("one_prometheus_servers", [])).items():
        yield f"one_prometheus_servers has {source}, which admits all of {network}: write {source.partition('/')[0]}"


def _warn_about_dhcp(cloud: Cloud) -> Iterator[str]:
    """The spoofing filter serves the leases."""
    for name, network in cloud.values.get("one_networks", {}).items():
        if get_string(network, "DHCP") != DHCP_ON:
            continue
        if cloud.values.get(SWITCH) is False:
            yield f"The network {name} has DHCP: true, which has no effect until you set {SWITCH}: true."
        elif (driver := get_string(network, "VN_MAD")) and driver not in DRIVERS:
            yield f"The network {name} has the driver {driver}, which gets no DHCP: use fw, 802.1Q or vxlan."


def _warn_about_groups(cloud: Cloud) -> Iterator[str]:
    """Find security groups that restrict nothing."""
    for name, network in cloud.values.get("one_networks", {}).items():
        listed = get_string(network, SECURITY_GROUPS) or "0"
        others = [one.get(SECURITY_GROUPS, "0") for one in _list_ranges_and_nics(cloud, name, network)]
        if set(",".join([listed, *others]).split(",")) <= _DEFAULT_GROUP:
            continue
        if (driver := get_string(network, "VN_MAD")) in IGNORING:
            yield f"The network {name} has the driver {driver}, which ignores security groups: use fw, 802.1Q or vxlan."
        elif driver and _DEFAULT_GROUP & set(listed.split(",")):
            yield (
                f"The network {name} has the security group default, which admits everything whatever its other "
                f"groups say: set its {SECURITY_GROUPS} without that group."
            )


def _list_ranges_and_nics(cloud: Cloud, name: str, network: Attributes) -> list[dict[str, str]]:
    nics = (nic for template in cloud.values.get("one_templates", {}).values() for nic in get_vectors(template, "NIC"))
    return [*get_vectors(network, "AR"), *(nic for nic in nics if nic.get("NETWORK") == name)]
