# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The released modules plugins.filter.NAME, which meta/runtime.yml redirects to the names below this one."""

from __future__ import annotations

import sys
from collections.abc import Callable
from importlib import import_module
from pkgutil import iter_modules
from typing import Any

from . import _filters


def _register(name: str) -> None:
    """Give a filter's module its former class, and a second name."""
    module = import_module(f"{_filters.__name__}.{name}")

    class FilterModule:
        """Register the filter with Ansible."""

        def filters(self) -> dict[str, Callable[..., Any]]:
            return {name: getattr(module, name)}

    vars(module)["FilterModule"] = FilterModule
    sys.modules[f"{__name__}.{name}"] = module


for _module in iter_modules(_filters.__path__):
    _register(_module.name)
