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

import ast
import hashlib
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

PLUGINS = Path(__file__).parents[1]
# The lookup runs for every host. Parsing only these statements is many times faster than parsing whole modules.
RELATIVE_IMPORT = re.compile(r"^ *(from \.[\w.]* import (?:\([^)]*\)|.*))", re.MULTILINE)
SHEBANG = "#!/usr/bin/python3 -I\n"
LAUNCHER = """\
# Written by nebula.ha
import sys

sys.path.insert(0, {library!r})

from nebula_ha.daemons.{program}.{module} import main

raise SystemExit(main(sys.argv[1:]))
"""


def find_imports(path: Path, source: str) -> Iterator[Path]:
    """Yield the files that a module imports with relative imports."""
    for node in ast.parse("\n".join(RELATIVE_IMPORT.findall(source))).body:
        if isinstance(node, ast.ImportFrom):
            base = path.parents[node.level - 1].joinpath(*(node.module or "").split("."))
            # An imported name may be a submodule.
            for target in (base, *(base / alias.name for alias in node.names)):
                yield from filter(Path.is_file, (target.with_suffix(".py"), target / "__init__.py"))


def collect_modules(entries: Iterable[Path]) -> dict[str, str]:
    """Return the source of the entry modules, their imports and their packages, by path below plugins/."""
    sources: dict[Path, str] = {}
    pending = list(entries)
    while pending:
        path = pending.pop()
        if path not in sources:
            # Ansible's own plugin directories have no __init__.py.
            sources[path] = path.read_text(encoding="utf-8") if path.exists() else ""
            pending += find_imports(path, sources[path])
            pending += (PLUGINS / parent / "__init__.py" for parent in path.relative_to(PLUGINS).parents)
    return dict(sorted((str(path.relative_to(PLUGINS)), source) for path, source in sources.items()))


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


class LookupModule(LookupBase):
    """Return the files of each named program."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[dict[str, str]]:
        self.set_options(var_options=variables, direct=kwargs)
        directory, launchers = str(self.get_option("directory")), self.get_option("launchers")
        return [program_files(term, directory, launchers, self.get_option("executable")) for term in terms]
