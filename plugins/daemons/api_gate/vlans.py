# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the owner of a network update it without touching its VLANs.

oned 7.4.0 refuses each VLAN in a user's update that no rule of her groups grants, even the stored one
(SharedAPI::validate_vlan_auth), and removes a VLAN that a replacement omits. It checks VLANs after the user's right to
manage the network and before any change, so that refusal proves the right, and the update can be sent in another form.
"""

from __future__ import annotations

import re
from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import trim
from ...module_utils._allow_list.table import VLANS
from ..lib.user_input import calls, templates
from ..lib.user_input.calls import AUTHORIZATION, Call, to_value
from . import sizes
from .lookups import Lookups
from .rules import APPEND

_REFUSAL = re.compile(r"\[[\w.]+\] User \[\d+\] : User is not authorized to use the requested [A-Z_]+\.?")


def find_range(template: Element) -> Element:
    """Return the range that oned reads from an update: the first one that is a vector."""
    return next((one for one in templates.select(template, "AR") if one.text is None), Element(""))


async def find_retry(call: Call, response: bytes, lookups: Lookups) -> Call | None:
    """Return the call that has the effect of an admitted update, if oned has refused that for an unchanged VLAN."""
    if call.method not in ("one.vn.update", "one.vn.update_ar"):
        return None
    result, number = calls.read_result(response), call.number(1)
    if number is None or result.code != AUTHORIZATION or not _REFUSAL.fullmatch(str(result.value)):
        return None
    template, faulty_line = templates.read_checked(call.string(2))
    if faulty_line:
        return None
    if call.method == "one.vn.update":
        network = (await lookups.read_anew("vn", number)).document
        return _append_without_vlans(call, template, sizes.read_section(network, "TEMPLATE"))
    # oned.conf may be newer than what the running oned has read.
    running = await lookups.read_as_oneadmin("one.system.config")
    restricted = {trim(one.text).upper().removeprefix("AR/") for one in running.iterfind("VNET_RESTRICTED_ATTR")}
    network = (await lookups.read_anew("vn", number)).document
    update = _pin_range(find_range(template), network, restricted) if len(running) else None
    # A range cannot be appended to, so only an administrator can keep its VLAN.
    return call.with_string(0, lookups.read_oneadmin_session()).with_string(2, update) if update else None


def _append_without_vlans(call: Call, template: Element, stored: Element) -> Call | None:
    """Return the user's update as one that appends. An empty vector then removes what a replacement omits."""
    given = list(templates.select(template, *VLANS.split()))
    # Of a repeated attribute, another value would take the place of a removed one.
    changed = {one.tag for one in given if not trim(one.text) or trim(one.text) != trim(stored.findtext(one.tag))}
    same = {one.tag for one in given} - changed
    omitted = {one.tag for one in stored if call.number(3) != APPEND} - {one.tag for one in template}
    template[:] = [*(one for one in template if one.tag not in same), *map(Element, sorted(omitted))]
    values = (*call.values[:2], to_value(templates.write(template)), to_value(APPEND))
    return Call(call.method, values) if same else None


def _pin_range(given: Element, network: Element, restricted: set[str]) -> str | None:
    """Return a range's update with its stored VLANs and restricted values, or None if the user would change one.

    These two checks are all that oned spares an administrator (7.4.0, VirtualNetworkAPI::update_ar).
    """
    number = templates.read_number(given, "AR_ID")
    ranges = (one for one in network.iterfind("AR_POOL/AR") if templates.read_number(one, "AR_ID") == number)
    stored, pinned = next(ranges, None), {"AR_ID", *VLANS.split(), *restricted}
    if stored is None:
        return None
    compared = {*VLANS.split(), *(key.tag for key in given if key.tag.upper() in restricted)}
    if any(trim(given.findtext(name)) != trim(stored.findtext(name)) for name in compared):
        return None
    update = Element("TEMPLATE")
    update.append(Element("AR"))
    update[0].extend([key for key in given if key.tag.upper() not in pinned])
    update[0].extend([key for key in stored if key.tag.upper() in pinned])
    return templates.write(update)
