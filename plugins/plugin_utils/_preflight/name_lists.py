# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check lists that roles write into files where one syntax error would break apt or every VM's AppArmor profile."""

from __future__ import annotations

import re

from .findings import Finding, format_value

_PREFIXES = (r"[A-Za-z0-9_.@-]+", "name prefixes without wildcards, such as [mariadb, haproxy]")
# The pattern of an item, and its description.
FORMATS = {
    "kvm_node_storage_paths": (r"(/[\w .:+=-]+)+/?", "absolute directories without wildcards, such as [/mnt/ssd]"),
    "update_policy_packages": _PREFIXES,
    "update_policy_services": _PREFIXES,
}


def check_name_list(host: str, name: str, value: object) -> list[Finding]:
    """Check a role variable; those without an entry in FORMATS pass."""
    if name not in FORMATS:
        return []
    pattern, description = FORMATS[name]
    if isinstance(value, list) and all(isinstance(item, str) and re.fullmatch(pattern, item) for item in value):
        return []
    return [Finding(name, format_value(name, value), host, "its format is invalid", f"write a list of {description}")]
