# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the hosts of a group, except those being removed."""

from __future__ import annotations

from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from jinja2 import pass_context


@pass_context
def staying(context: Any, group: str) -> list[str]:
    """Return the hosts of a group that are not in one_leaving."""
    leaving = setting(context, "one_leaving")
    return [name for name in context["groups"].get(group, ()) if name not in leaving]
