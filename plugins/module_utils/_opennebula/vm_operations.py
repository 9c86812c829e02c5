# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Grant operations to the owners of VMs in oned.conf. No I/O."""

from __future__ import annotations

from collections.abc import Collection

from . import oned_conf

ADMIN, MANAGE = "VM_ADMIN_OPERATIONS", "VM_MANAGE_OPERATIONS"


def grant(text: str, operations: Collection[str], overridden: Collection[str]) -> str:
    """Move operations from the right ADMIN to MANAGE, unless the operator's settings include one of these lists."""
    values = {entry.name.upper(): entry.value or "" for entry in oned_conf.parse(text)}
    admin, manage = (values.get(name, "").replace(",", " ").split() for name in (ADMIN, MANAGE))
    moved = [one for one in admin if one in operations]
    if not moved or MANAGE not in values or ADMIN in overridden or MANAGE in overridden:
        return text
    kept = [one for one in admin if one not in moved]
    return oned_conf.edit(text, {ADMIN: ", ".join(kept), MANAGE: ", ".join(manage + moved)})
