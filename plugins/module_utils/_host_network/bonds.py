# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The modes and options of bonds, by the kernel's names."""

from __future__ import annotations

from collections.abc import Mapping

LACP = "802.3ad"
DEFAULT_MODE = "active-backup"
# All values are in the order of the kernel's numbers for them.
MODES = ("balance-rr", DEFAULT_MODE, "balance-xor", "broadcast", LACP, "balance-tlb", "balance-alb")
# The options that one_interfaces can set. The first value is the kernel's default.
OPTIONS: Mapping[str, tuple[str, ...]] = {
    "lacp_rate": ("slow", "fast"),
    "xmit_hash_policy": ("layer2", "layer3+4", "layer2+3", "encap2+3", "encap3+4"),
}
_BALANCING = ("balance-tlb", "balance-alb")
_WITH_ARP = tuple(mode for mode in MODES if mode not in (LACP, *_BALANCING))
# The options that the kernel rejects or ignores in other modes.
_MODES_OF: Mapping[str, tuple[str, ...]] = {
    **dict.fromkeys(("lacp_rate", "ad_select", "ad_actor_sys_prio", "ad_actor_system", "ad_user_port_key"), (LACP,)),
    **dict.fromkeys(("arp_interval", "arp_ip_target", "arp_validate", "arp_missed_max"), _WITH_ARP),
    **dict.fromkeys(("primary", "active_slave"), (DEFAULT_MODE, *_BALANCING)),
    "xmit_hash_policy": (LACP, "balance-xor", *_BALANCING),
    "tlb_dynamic_lb": _BALANCING,
    "packets_per_slave": ("balance-rr",),
}


def list_modes(option: str) -> tuple[str, ...]:
    """Return the modes in which a bond has an option."""
    return _MODES_OF.get(option, MODES)


def resolve_number(value: str, names: tuple[str, ...]) -> str:
    """Return the name of a mode or of an option's value, which may be given as the kernel's number."""
    return {str(index): name for index, name in enumerate(names)}.get(value, value)
