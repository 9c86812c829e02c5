# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The group whose members see the whole cloud. It has no rights in oned: the API gate reads for them."""

from __future__ import annotations

from xml.etree.ElementTree import Element

VIEWER_GROUP = "nebula-ha-viewers"


def is_viewer(user: Element) -> bool:
    """Return whether a user has it as the primary group, and is no administrator."""
    return user.findtext("GNAME") == VIEWER_GROUP and all(group.text != "0" for group in user.iterfind("GROUPS/ID"))
