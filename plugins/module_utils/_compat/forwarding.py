# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules that forward former names to the current code, which they import on first use."""

from __future__ import annotations

import sys
from functools import partial
from importlib import import_module
from types import ModuleType
from typing import Any

from .names import ALIASES, METHODS, MODULES, RENAMED
from .signatures import adapt

COMPAT = __name__.rpartition(".")[0]
MODULE_UTILS = COMPAT.rpartition(".")[0]
PLUGINS = MODULE_UTILS.rpartition(".")[0]


def load(path: str) -> Any:
    """Import a current module by its path in MODULES."""
    if not path.startswith("plugin_utils."):
        return import_module(f"{MODULE_UTILS}.{path}")
    try:
        import_module(f"{PLUGINS}.plugin_utils")
    except ImportError:
        return import_module(f"{COMPAT}.{path}")
    return import_module(f"{PLUGINS}.{path}")


def _resolve(former: str, name: str) -> Any:
    """Return the current object for a name in a former module."""
    # Python looks for __path__ and similar attributes in all loaded modules, and this one's code may not be packed.
    if name.startswith("__") and name != "__all__":
        raise AttributeError(name)
    module, renamed = load(MODULES[former]), RENAMED.get(former, {})
    for owner, old, new in METHODS.get(former, ()):
        setattr(getattr(module, owner), old, getattr(getattr(module, owner), new))
    if name == "__all__":
        return [known for known in (*vars(module), *renamed) if not known.startswith("_")]
    elsewhere, _dot, current = renamed.get(name, name).rpartition(".")
    return adapt(getattr(load(elsewhere) if elsewhere else module, current))


def _register(path: str, module: ModuleType) -> ModuleType:
    """Make a module importable by a former path, and by the same path in this package, which redirects name."""
    parent, _dot, name = path.rpartition(".")
    if parent == "plugin_utils":
        # Ansible's redirect registers the former path. The name `plugin_utils` in this package is the directory's.
        parent, packages = "", [COMPAT]
    else:
        packages = [COMPAT, MODULE_UTILS]
        if parent and f"{COMPAT}.{parent}" not in sys.modules:
            _register(parent, ModuleType(f"{MODULE_UTILS}.{parent}"))
    for package in packages:
        owner = f"{package}.{parent}" if parent else package
        sys.modules[f"{owner}.{name}"] = module
        setattr(sys.modules[owner], name, module)
    return module


def register_modules() -> None:
    """Register all former paths. Sorting puts a package before its modules."""
    for former in sorted(MODULES):
        module = _register(former, ModuleType(f"{MODULE_UTILS}.{former}"))
        vars(module)["__getattr__"] = partial(_resolve, former)
    for alias, former in ALIASES.items():
        _register(alias, sys.modules[f"{COMPAT}.{former}"])
