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
    return _move(text, operations, overridden, ADMIN, MANAGE)


def revoke(text: str, operations: Collection[str], overridden: Collection[str]) -> str:
    """Undo grant()."""
    return _move(text, operations, overridden, MANAGE, ADMIN)


def _move(text: str, operations: Collection[str], overridden: Collection[str], source: str, target: str) -> str:
    values = {entry.name.upper(): entry.value or "" for entry in oned_conf.parse(text)}
    old, new = (values.get(name, "").replace(",", " ").split() for name in (source, target))
    moved = [one for one in old if one in operations]
    if not moved or target not in values or ADMIN in overridden or MANAGE in overridden:
        return text
    kept = [one for one in old if one not in moved]
    return oned_conf.edit(text, {source: ", ".join(kept), target: ", ".join(new + moved)})
