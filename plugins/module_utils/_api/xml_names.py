# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make oned's documents parsable. No I/O.

A template in XML format may give an attribute any name, and oned writes a name such as APP:TIER as it is. Python would
take it for an undeclared namespace, and reject every pool that contains the object.
"""

from __future__ import annotations

import re

_CANDIDATE = re.compile(r"<[^\s<>!:]*:")
_CDATA_OR_NAME = re.compile(r"<!\[CDATA\[.*?\]\]>|<[^\s<>!:]*:[^\s<>]*", re.DOTALL)


def without_namespaces(document: str) -> str:
    """Replace the colons in element names with underscores."""
    if not document.startswith("<") or not _CANDIDATE.search(document):
        return document
    return _CDATA_OR_NAME.sub(
        lambda found: found[0] if found[0].startswith("<!") else found[0].replace(":", "_"), document
    )
