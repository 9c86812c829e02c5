# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep users from leasing the address that an imported VM has left.

An import's range has the type ETHER, so the spoofing filter binds its NIC to no IP address. oned takes the first free
address in the order of the ranges (7.4.1, AddressRangePool.cc).
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import AsyncExitStack
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import trim
from ..lib.user_input import templates
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from .locks import Locks
from .lookups import Lookups
from .throttle import fold

MARK = "NEBULA_HA_IMPORT"
USABLE, ALL = -2, -1
_LEASING = re.compile(r"one\.((vm|vrouter)\.(allocate|attachnic)|(template|vrouter)\.instantiate|vn\.reserve)")


async def check(call: Call, template: Element, lookups: Lookups, locks: Locks, held: AsyncExitStack) -> None:
    """Raise Refusal if oned could give a user a free address of an import."""
    nics = list(templates.select(template, "NIC", "NIC_ALIAS"))
    is_reservation = call.method == "one.vn.reserve"
    if not _LEASING.fullmatch(call.method) or not (nics or is_reservation) or await lookups.is_administrator():
        return
    if not any(map(_list_abandoned, await lookups.read("one.vnpool.info", USABLE, ALL, ALL))):
        return
    await held.enter_async_context(locks.write(MARK))
    copies = await _count_copies(call, lookups)
    for network in await lookups.read("one.vnpool.info", USABLE, ALL, ALL):
        if not is_reservation:
            takers = [nic for nic in nics if _may_use(nic, network)]
        elif templates.read_number(network, "ID") == call.number(1) and templates.read_number(template, "SIZE") == 1:
            takers = [template]
        else:
            continue
        if (reached := _find_reached(network, takers, copies, is_reservation)) is not None:
            number = network.findtext("ID")
            raise Refusal(
                f"Not authorized. Network {number} would lease the address of an imported VM. An administrator can "
                f"remove it with `onevnet rmar {number} {reached.findtext('AR_ID')}`.",
                AUTHORIZATION,
            )


async def _count_copies(call: Call, lookups: Lookups) -> int:
    """Return the most addresses that one NIC takes: one for each VM of a router, and a floating one."""
    if call.method == "one.vrouter.attachnic":
        return 1 + len((await lookups.read_object("vrouter", call.number(1) or 0)).document.findall("VMS/ID"))
    return max(call.number(2) or 0, 1) if call.method == "one.vrouter.instantiate" else 1


def _may_use(nic: Element, network: Element) -> bool:
    if nic.findtext("NETWORK_MODE", "").strip().lower() == "auto":
        return True
    if (number := templates.read_number(nic, "NETWORK_ID")) is not None and number >= 0:
        return number == templates.read_number(network, "ID")
    return fold(nic.findtext("NETWORK", "")) == fold(network.findtext("NAME", ""))


def _count_free(addresses: Element) -> int:
    """ALLOCATED has an index and an owner for each lease."""
    return int(addresses.findtext("SIZE") or 0) - len(addresses.findtext("ALLOCATED", "").split()) // 2


def _list_abandoned(network: Element) -> list[Element]:
    return [one for one in network.iterfind(f"AR_POOL/AR[{MARK}]") if _count_free(one) > 0]


def _find_reached(network: Element, takers: Sequence[Element], copies: int, is_reservation: bool) -> Element | None:
    """Return the free range of an import from which one of these NICs, or a reservation, may get its address."""
    ranges = network.findall("AR_POOL/AR")
    for addresses in _list_abandoned(network):
        is_next = sum(map(_count_free, ranges[: ranges.index(addresses)])) < len(takers) * copies
        for taker in takers:
            if is_reservation and (number := templates.read_number(taker, "AR_ID")) is not None and number >= 0:
                is_reached = number == templates.read_number(addresses, "AR_ID")
            elif mac := trim(taker.findtext("MAC")).lower():
                # oned also reads other spellings.
                is_reached = mac == addresses.findtext("MAC") or not re.fullmatch(r"([0-9a-f]{2}:){5}[0-9a-f]{2}", mac)
            else:
                is_reached = is_next and not any(trim(taker.findtext(name)) for name in ("IP", "IP6"))
            if is_reached:
                return addresses
    return None
