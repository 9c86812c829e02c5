# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the owner of a network update it without touching its VLANs.

oned 7.4.0 refuses each VLAN in a user's update that no rule of her groups grants, even the stored one
(SharedAPI::validate_vlan_auth). So the gate leaves out an unchanged VLAN wherever oned then keeps it.
"""

from __future__ import annotations

from xml.etree.ElementTree import Element

from ...module_utils._allow_list.checker import trim
from ...module_utils._allow_list.table import VLANS
from ..lib.user_input import templates
from ..lib.user_input.calls import Call, to_value
from .lookups import Lookups
from .rules import APPEND


def find_range(template: Element) -> Element:
    """Return the range that oned reads from an update: the first one that is a vector."""
    return next((one for one in templates.select(template, "AR") if one.text is None), Element(""))


async def leave_out(call: Call, template: Element, stored: Element, lookups: Lookups) -> Call | None:
    """Remove the unchanged VLANs from a checked template, and return the call for it. Return None if they all stay."""
    is_range = call.method == "one.vn.update_ar"
    new, old = (find_range(one) if is_range else one for one in (template, stored))
    given = list(templates.select(new, *VLANS.split()))
    # Of a repeated attribute, another value would take the place of a removed one.
    changed = {one.tag for one in given if not trim(one.text) or trim(one.text) != trim(old.findtext(one.tag))}
    same = [one for one in given if one.tag not in changed]
    if not same or await lookups.is_administrator():
        return None
    if is_range:
        # A range keeps its restricted attributes. oned.conf may be newer than what the running oned has read.
        running = await lookups.read_as_oneadmin("one.system.config")
        restricted = {trim(one.text) for one in running.iterfind("VNET_RESTRICTED_ATTR")}
        same = [one for one in same if f"AR/{one.tag}" in restricted]
    elif call.number(3) == APPEND or {one.tag for one in old if len(one) or trim(one.text)} <= {one.tag for one in new}:
        # A replacement that omits nothing has the effect of appending.
        call = Call(call.method, (*call.values[:3], to_value(APPEND)))
    else:
        return None
    new[:] = [one for one in new if one not in same]
    return call if same else None
