# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep users from leasing the address that an imported VM has left.

An import's range has the type ETHER, so the spoofing filter binds its NIC to no IP address. oned takes the first free
address in the order of the ranges (7.4.1, AddressRangePool.cc).
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from contextlib import AsyncExitStack
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import trim
from ...module_utils._api.client import ALL_OWNERS
from ...module_utils._opennebula.import_mark import MARK
from ..lib.user_input import templates
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from .locks import Locks
from .lookups import Lookups
from .throttle import fold

_LEASING = re.compile(r"one\.((vm|vrouter)\.(allocate|attachnic)|(template|vrouter)\.instantiate|vn\.reserve)")


async def check(call: Call, template: Element, lookups: Lookups, locks: Locks, held: AsyncExitStack) -> None:
    """Raise Refusal if oned could give a user a free address of an import."""
    nics = list(templates.select(template, "NIC", "NIC_ALIAS"))
    is_reservation = call.method == "one.vn.reserve"
    if not _LEASING.fullmatch(call.method) or not (nics or is_reservation) or await lookups.is_administrator():
        return
    numbers = await lookups.query(f"SELECT oid AS N FROM network_pool WHERE INSTR(body, '<{MARK}>') > 0")
    named = {call.number(1)} if is_reservation else set(map(_read_network_id, nics))
    numbers = [number for number in numbers if number in named or None in named]
    if not (exposed := await _read_exposed(call, template, numbers, lookups)):
        return
    await held.enter_async_context(locks.write(MARK))
    copies = await _count_copies(call, lookups)
    for network, takers in (await _read_exposed(call, template, exposed, lookups)).values():
        if (reached := _find_reached(network, takers, copies, is_reservation)) is not None:
            number = network.findtext("ID")
            raise Refusal(
                f"Not authorized. Network {number} would lease the address of an imported VM. An administrator can "
                f"remove it with `onevnet rmar {number} {reached.findtext('AR_ID')}`.",
                AUTHORIZATION,
            )


async def _read_exposed(
    call: Call, template: Element, numbers: Collection[int], lookups: Lookups
) -> dict[int, tuple[Element, list[Element]]]:
    """Return by ID the networks that have an import's free address, and what in the call may lease from them."""
    exposed = {}
    # Unlike a single network's document, the pool's has ALLOCATED.
    for network in await lookups.read("one.vnpool.info", ALL_OWNERS, min(numbers), max(numbers)) if numbers else ():
        number = int(network.findtext("ID", ""))
        if call.method != "one.vn.reserve":
            takers = [nic for nic in templates.select(template, "NIC", "NIC_ALIAS") if _may_use(nic, network)]
        else:
            takers = [template] * (number == call.number(1) and templates.read_number(template, "SIZE") == 1)
        if takers and _list_abandoned(network):
            exposed[number] = network, takers
    return exposed


async def _count_copies(call: Call, lookups: Lookups) -> int:
    """Return the most addresses that one NIC takes: one for each VM of a router, and a floating one."""
    if call.method == "one.vrouter.attachnic":
        return 1 + len((await lookups.read_object("vrouter", call.number(1) or 0)).document.findall("VMS/ID"))
    return max(call.number(2) or 0, 1) if call.method == "one.vrouter.instantiate" else 1


def _is_automatic(nic: Element) -> bool:
    return nic.findtext("NETWORK_MODE", "").strip().lower() == "auto"


def _read_network_id(nic: Element) -> int | None:
    number = templates.read_number(nic, "NETWORK_ID")
    return None if number is None or number < 0 or _is_automatic(nic) else number


def _may_use(nic: Element, network: Element) -> bool:
    if (number := _read_network_id(nic)) is not None:
        return number == templates.read_number(network, "ID")
    return _is_automatic(nic) or fold(nic.findtext("NETWORK", "")) == fold(network.findtext("NAME", ""))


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
