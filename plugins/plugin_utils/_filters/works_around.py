# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether a workaround for an OpenNebula defect is enabled."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.workarounds import NAMES
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from jinja2 import is_undefined, pass_context


@pass_context
def works_around(context: Any, name: str) -> bool:
    """Return True unless one_workarounds_off lists the workaround."""
    if name not in NAMES:
        raise AnsibleFilterError(f"works_around: unknown workaround {name}.")
    off = setting(context, "one_workarounds_off")
    return is_undefined(off) or name not in off
