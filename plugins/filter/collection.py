# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Register all filters in one file.

ansible-core 2.19 resolves every Python file of this directory whenever a worker meets another of our filters.
"""

from __future__ import annotations

from collections.abc import Callable
from importlib import import_module
from pkgutil import iter_modules
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils import _filters

FILTERS = {
    name: getattr(import_module(f"{_filters.__name__}.{name}"), name)
    for _finder, name, _is_package in iter_modules(_filters.__path__)
}


class FilterModule:
    """Register the filters with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return FILTERS
