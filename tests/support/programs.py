# SPDX-License-Identifier: Apache-2.0
"""Install the programs of plugins/daemons in a temporary directory, in the layout that they have on hosts."""

from __future__ import annotations

import atexit
import functools
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

from plugins.lookup.program import program_files

DAEMONS = "ansible_collections.nebula.ha.plugins.daemons"


def write(files: Mapping[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, encoding="utf-8")


@functools.cache
def installed(program: str, module: str) -> Path:
    """Return the launcher of a program's entry module."""
    directory = Path(tempfile.mkdtemp(prefix="nebula-program-"))
    atexit.register(shutil.rmtree, directory)
    launcher = directory / "__main__.py"
    write(program_files(program, str(directory), {str(launcher): module}))
    return launcher
