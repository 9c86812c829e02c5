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
  - Returns the launchers and data files of a program in C(plugins/daemons), for the C(files) of M(nebula.ha.service).
    This lookup is internal to the collection's roles.
  - A launcher points into the tree of M(nebula.ha.runtime), and changes only with the code that its module imports.
  - If O(directory) is not below C(/usr/local/lib/nebula-ha), the result also has a private copy of that code, in a
    subdirectory that is named after its checksum. It needs no tree, which check mode must not install.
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
    - A private copy comes first, beginning with C(nebula_ha/__init__.py). The launchers come last.
  type: list
  elements: dict
"""

from collections.abc import Mapping
from functools import cache
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import BASE, ROOT, checksum, render_launcher
from ansible_collections.nebula.ha.plugins.plugin_utils._runtime.sources import PLUGINS, SOURCES

SHEBANG = "#!/usr/bin/python3 -I\n"
PRIVATE_LAUNCHER = """\
# Written by nebula.ha
import sys

sys.path.insert(0, {library!r})

from nebula_ha.daemons.{module} import main

raise SystemExit(main(sys.argv[1:]))
"""


def program_files(
    program: str, directory: str, launchers: Mapping[str, str], executable: bool = False
) -> dict[str, str]:
    """Return a program's files by path on the host: a private copy if it needs one, data files, then launchers."""
    package = PLUGINS / "daemons" / program
    if not launchers or not all(SOURCES.is_entry_module(package / f"{name}.py") for name in launchers.values()):
        raise AnsibleLookupError(
            f"launchers must name modules in {package} that define main(), but names {list(launchers.values())}."
        )
    modules = {path: f"{program}.{name}" for path, name in launchers.items()}
    if directory.startswith(f"{BASE}/"):
        files = {}
        scripts = {path: render_launcher(SOURCES.name_entry(module), ROOT) for path, module in modules.items()}
    else:
        code = SOURCES.collect(modules.values())
        library = f"{directory}/lib-{checksum(code)}"
        files = {f"{library}/{name}": source.decode() for name, source in code.items()}
        scripts = {path: PRIVATE_LAUNCHER.format(library=library, module=module) for path, module in modules.items()}
    for path in sorted(package.iterdir()):
        if path.is_file() and path.suffix not in (".py", ".pyc") and not path.name.startswith("."):
            files[f"{directory}/{path.name}"] = path.read_text(encoding="utf-8")
    return files | {path: SHEBANG + script if executable else script for path, script in scripts.items()}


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
