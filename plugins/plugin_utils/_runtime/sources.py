# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the programs' sources, and follow their imports. All paths are relative to plugins/."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from pathlib import Path

from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import PACKAGE, checksum

PLUGINS = Path(__file__).parents[2]
# This runs for every host, and the pattern is many times faster than Python's parser.
RELATIVE_IMPORT = re.compile(r"from (\.+)([\w.]*) import (\([^)]*\)|.*)")


def find_imports(name: str, source: str, list_directory: Callable[[str], list[str]]) -> Iterator[str]:
    """Yield the files that a module imports with relative imports."""
    for dots, module, imported in RELATIVE_IMPORT.findall(source):
        base = [*name.split("/")[: -len(dots)], *filter(None, module.split("."))]
        # An imported name may be a submodule.
        members = re.findall(r"(\w+)(?: as \w+)?", re.sub("#.*", "", imported))
        for *parents, last in (base, *([*base, member] for member in members)):
            for directory, file in ((parents, f"{last}.py"), ([*parents, last], "__init__.py")):
                if file in list_directory("/".join(directory)):
                    yield "/".join([*directory, file])


class Sources:
    """The collection's Python files. Each is read once."""

    def __init__(self, plugins: Path = PLUGINS) -> None:
        self._plugins = plugins
        self._list, self._load = cache(self._list_directory), cache(self._load_module)
        self.name_entry = cache(self._name_entry)

    def _list_directory(self, name: str) -> list[str]:
        path = f"{self._plugins}/{name}"
        return os.listdir(path) if os.path.isdir(path) else []

    def _load_module(self, name: str) -> tuple[bytes, set[str]]:
        """Return a module's source, and the modules and packages that importing it loads directly."""
        *parents, file = name.split("/")
        # Ansible's own plugin directories have no __init__.py.
        source = (self._plugins / name).read_bytes() if file in self._list("/".join(parents)) else b""
        packages = ("/".join([*parents[:depth], "__init__.py"]) for depth in range(len(parents) + 1))
        return source, {*packages, *find_imports(name, source.decode(), self._list)}

    def list_entry_modules(self) -> list[str]:
        """Return the modules that a launcher can run, as PROGRAM.MODULE."""
        paths = (path for path in sorted(self._plugins.glob("daemons/*/*.py")) if path.parent.name != "lib")
        return [f"{path.parent.name}.{path.stem}" for path in paths if self.is_entry_module(path)]

    @staticmethod
    def is_entry_module(path: Path) -> bool:
        """Return whether a file defines main()."""
        return path.is_file() and b"\ndef main(" in b"\n" + path.read_bytes()

    def collect(self, modules: Iterable[str]) -> dict[str, bytes]:
        """Return entry modules with all that they import, by their path in a tree."""
        found: set[str] = set()
        pending = {f"daemons/{module.replace('.', '/')}.py" for module in modules}
        while pending:
            found |= pending
            pending = {imported for name in pending for imported in self._load(name)[1]} - found
        return {f"{PACKAGE}/{name}": self._load(name)[0] for name in sorted(found)}

    def _name_entry(self, module: str) -> str:
        """Return the name of an entry module's present code."""
        return f"{module}-{checksum(self.collect([module]))}"


# The callback preload fills this before Ansible forks its workers.
SOURCES = Sources()
