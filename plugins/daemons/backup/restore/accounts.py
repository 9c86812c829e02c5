# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a restore of the control plane from giving users an access that they have lost since the backup. No I/O."""

from __future__ import annotations

import copy
from collections.abc import Collection, Mapping
from xml.etree.ElementTree import Element, SubElement

from .vm_template import remove, set_text


def _read_ids(document: Element, path: str) -> set[int]:
    return {int(one.text or "") for one in document.findall(f"{path}/ID")}


def without_tokens(saved: Element) -> Element:
    """Return a user without login tokens, any of which may have been revoked."""
    user = copy.deepcopy(saved)
    remove(user, "LOGIN_TOKEN")
    return user


def merge_user(
    saved: Element, current: Element | None, groups: Mapping[int, Element], live: Collection[int]
) -> Element:
    """Return a user's restored record. `groups` are the restored ones, and `live` the IDs of the current ones.

    The credentials and attributes stay as they are now. A membership returns only with its deleted group, and one
    that was granted since the backup is undone, unless the user has no other.
    """
    if current is None:
        user = without_tokens(saved)
        set_text(user, "ENABLED", 0)
        return user
    user = copy.deepcopy(current)
    before, now = (_read_ids(one, "GROUPS") & groups.keys() for one in (saved, current))
    kept = {group for group in before if group in now or group not in live} or now
    if not kept:
        # oned requires a group, and any would grant rights.
        kept = before
        set_text(user, "ENABLED", 0)
    if kept:
        primaries = (int(one.findtext("GID", "")) for one in (saved, current))
        primary = next((group for group in primaries if group in kept), min(kept))
        set_text(user, "GID", primary)
        set_text(user, "GNAME", groups[primary].findtext("NAME"))
        members = user.findall("GROUPS")[0]
        members.clear()
        for group in sorted(kept):
            SubElement(members, "ID").text = str(group)
    return user


def demote(saved: Element, current: Element, users: Collection[int]) -> set[int]:
    """Remove the existing users who no longer administer a group from its saved record, and return them."""
    demoted = _read_ids(saved, "ADMINS").intersection(users) - _read_ids(current, "ADMINS")
    for admins in saved.findall("ADMINS"):
        admins[:] = [one for one in admins if int(one.text or "") not in demoted]
    return demoted
