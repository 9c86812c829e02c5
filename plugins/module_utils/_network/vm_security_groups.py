# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the security groups of a VM's NICs from its document. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from xml.etree.ElementTree import Element

# The network drivers that give each NIC its own iptables chains, and those that never do.
FILTERING = frozenset({"fw", "802.1Q", "vxlan"})
IGNORING = frozenset({"bridge", "dummy", "ovswitch", "ovswitch_vxlan"})
DIRECTIONS = ("INBOUND", "OUTBOUND")
# Why a NIC's groups have no effect.
DRIVER, OPEN_GROUP = "driver", "open_group"


def read_groups(vm: Element, nic: Element) -> list[list[Element]]:
    """Return the rules of each of a NIC's groups."""
    rules = vm.findall("TEMPLATE/SECURITY_GROUP_RULE")
    groups = filter(None, nic.findtext("SECURITY_GROUPS", "").split(","))
    return [[rule for rule in rules if rule.findtext("SECURITY_GROUP_ID") == group] for group in groups]


def admits_everything(rules: Sequence[Element]) -> bool:
    """Return whether rules restrict neither direction, like those of the group default."""
    unlimited = (one for one in rules if one.findtext("PROTOCOL", "").upper() == "ALL" and one.find("SIZE") is None)
    return {rule.findtext("RULE_TYPE", "").upper() for rule in unlimited}.issuperset(DIRECTIONS)


def find_ineffective(vm: Element) -> Iterator[tuple[str, str]]:
    """Yield the ID of each NIC that has a restrictive group and still admits everything, with the cause."""
    for nic in vm.findall("TEMPLATE/NIC"):
        is_open = [admits_everything(rules) for rules in read_groups(vm, nic)]
        if all(is_open):
            continue
        if nic.findtext("VN_MAD") in IGNORING:
            yield nic.findtext("NIC_ID", ""), DRIVER
        elif any(is_open):
            yield nic.findtext("NIC_ID", ""), OPEN_GROUP
