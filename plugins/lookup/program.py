# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the files of a program in plugins/daemons for installation on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
name: program
short_description: Collect the files of one of the collection's programs for a host
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Returns a private copy of a program in C(plugins/daemons), for the C(files) of M(nebula.ha.service). This lookup is
    internal to the collection's roles.
  - The entry modules and everything that they import from the collection go into a subdirectory of O(directory) that is
    named after their checksum. The program's data files go into O(directory) itself.
  - The launchers come last and name that subdirectory. An update therefore takes effect atomically, and an interrupted
    one leaves the previous version in use.
options:
  _terms:
    description: The program, which is the name of a package in C(plugins/daemons).
    type: list
    elements: str
    required: true
  directory:
    description: The program's directory on the host.
    type: str
    required: true
  launchers:
    description: The scripts to generate, by path. Each calls C(main(arguments)) in the given module of the program.
    type: dict
    required: true
  executable:
    description: Give the launchers a shebang, for callers that cannot name an interpreter.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Install the VM log forwarder
  nebula.ha.service:
    files: >-
      {{ lookup('nebula.ha.program', 'vm_logs', directory='/opt/logs', launchers={'/opt/logs/run': 'forwarder'}) }}
"""

RETURN = r"""
_raw:
  description:
    - File contents by path, in the order in which they must be written.
    - The first path is C(nebula_ha/__init__.py) in the subdirectory that holds this version.
  type: list
  elements: dict
"""

import hashlib
import json
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

PLUGINS = Path(__file__).parents[1]
# The lookup runs for every host, and this pattern is many times faster than Python's parser.
RELATIVE_IMPORT = re.compile(r"from (\.+)([\w.]*) import (\([^)]*\)|.*)")
SHEBANG = "#!/usr/bin/python3 -I\n"
LAUNCHER = """\
# Written by nebula.ha
import sys

sys.path.insert(0, {library!r})

from nebula_ha.daemons.{program}.{module} import main

raise SystemExit(main(sys.argv[1:]))
"""


def find_imports(name: str, source: str, list_directory: Callable[[str], list[str]]) -> Iterator[str]:
    """Yield the files that a module imports with relative imports. All paths are relative to plugins/."""
    for dots, module, imported in RELATIVE_IMPORT.findall(source):
        base = [*name.split("/")[: -len(dots)], *filter(None, module.split("."))]
        # An imported name may be a submodule.
        members = re.findall(r"(\w+)(?: as \w+)?", re.sub("#.*", "", imported))
        for *parents, last in (base, *([*base, member] for member in members)):
            for directory, file in ((parents, f"{last}.py"), ([*parents, last], "__init__.py")):
                if file in list_directory("/".join(directory)):
                    yield "/".join([*directory, file])


def collect_modules(entries: Iterable[Path]) -> dict[str, str]:
    """Return the source of the entry modules, their imports and their packages, by path below plugins/."""

    @cache
    def list_directory(name: str) -> list[str]:
        path = f"{PLUGINS}/{name}"
        return os.listdir(path) if os.path.isdir(path) else []

    sources: dict[str, str] = {}
    pending = [str(entry.relative_to(PLUGINS)) for entry in entries]
    while pending:
        name = pending.pop()
        if name not in sources:
            *parents, file = name.split("/")
            # Ansible's own plugin directories have no __init__.py.
            exists = file in list_directory("/".join(parents))
            sources[name] = (PLUGINS / name).read_text(encoding="utf-8") if exists else ""
            pending += find_imports(name, sources[name], list_directory)
            pending += ("/".join([*parents[:depth], "__init__.py"]) for depth in range(len(parents) + 1))
    return dict(sorted(sources.items()))


def program_files(
    program: str, directory: str, launchers: Mapping[str, str], executable: bool = False
) -> dict[str, str]:
    """Return a program's files by path on the host: modules, then data files, then launchers."""
    package = PLUGINS / "daemons" / program
    entries = [package / f"{module}.py" for module in launchers.values()]
    if not entries or not all(entry.is_file() for entry in entries):
        raise AnsibleLookupError(f"launchers must name modules in {package}, but names {list(launchers.values())}.")
    modules = collect_modules(entries)
    library = f"{directory}/lib-{hashlib.sha256(json.dumps(modules).encode()).hexdigest()[:12]}"
    files = {f"{library}/nebula_ha/{name}": source for name, source in modules.items()}
    for path in sorted(package.iterdir()):
        if path.is_file() and path.suffix not in (".py", ".pyc") and not path.name.startswith("."):
            files[f"{directory}/{path.name}"] = path.read_text(encoding="utf-8")
    for launcher, module in launchers.items():
        script = LAUNCHER.format(library=library, program=program, module=module)
        files[launcher] = SHEBANG + script if executable else script
    return files


@cache
def _cached_files(
    program: str, directory: str, launchers: tuple[tuple[str, str], ...], executable: bool
) -> dict[str, str]:
    """Collect a program once per task, because Ansible evaluates a variable again at every use."""
    return program_files(program, directory, dict(launchers), executable)


class LookupModule(LookupBase):
    """Return the files of each named program."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[dict[str, str]]:
        self.set_options(var_options=variables, direct=kwargs)
        directory, launchers = str(self.get_option("directory")), tuple(self.get_option("launchers").items())
        return [dict(_cached_files(term, directory, launchers, self.get_option("executable"))) for term in terms]
