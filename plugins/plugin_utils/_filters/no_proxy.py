# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the destinations that bypass the HTTP proxy."""

from __future__ import annotations

from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._filters.proxy_for import read_proxy
from jinja2 import pass_context


@pass_context
def no_proxy(context: Any, proxy: str) -> list[str]:
    """Return the exceptions of the cloud's proxy."""
    return list(read_proxy(context).direct) if proxy else []
