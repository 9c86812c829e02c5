# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The group whose members see the whole cloud. It has no rights in oned: the API gate reads for them."""

from __future__ import annotations

from xml.etree.ElementTree import Element

VIEWER_GROUP = "nebula-ha-viewers"


def is_viewer(user: Element) -> bool:
    """Return whether a user is enabled, and in this group alone.

    oned accepts a disabled user's web session. With a second group, a token could be confined to that one.
    """
    is_member = user.findtext("GNAME") == VIEWER_GROUP and len(user.findall("GROUPS/ID")) == 1
    return is_member and user.findtext("ENABLED") == "1"
