# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The layout of the runtime on a host, and the launchers that point into it.

Each version is a directory that is named after the checksum of its files. Its file `entries` lists the entry modules,
each with the checksum of all code that it imports. A launcher names such an entry, and no version. It therefore changes
only with its program's code, and until its role has rewritten it, together with the program's configuration, it keeps
running the code that fits the old configuration.
"""

from __future__ import annotations

import hashlib
import os
import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

BASE = "/usr/local/lib/nebula-ha"
ROOT = f"{BASE}/runtime"
MIN_PYTHON = (3, 11)
CURRENT = "current"
ENTRIES = "entries"
PACKAGE = "nebula_ha"

# A struct flock of zeros is a read lock on the whole file. Unlike with flock(), only root can take a conflicting one.
# A change to this text restarts every service, and oned.
_LAUNCHER = """\
# Written by nebula.ha
import fcntl
import os
import sys

ENTRY = "{entry}"

# Use the current tree if it has this code. The lock keeps the tree from being deleted while this process runs.
for name in ("current", *os.listdir("{root}"), "current"):
    tree = os.path.realpath("{root}/" + name)
    try:
        entries = open(tree + "/entries", "rb")
        fcntl.fcntl(entries, fcntl.F_OFD_SETLKW, bytes(64))
    except OSError:
        continue
    if ENTRY.encode() in entries.read().split():
        break
sys.path.insert(0, tree)

from nebula_ha.daemons.{module} import main

raise SystemExit(main(sys.argv[1:]))
"""
_ENTRY = re.compile(r'^ENTRY = "(\w+\.\w+-[0-9a-f]+)"$', re.MULTILINE)


def checksum(files: Mapping[str, bytes]) -> str:
    """Return a short checksum of files by name."""
    digest = hashlib.sha256()
    for name in sorted(files):
        digest.update(f"{name}\0{len(files[name])}\0".encode(errors="surrogateescape") + files[name])
    return digest.hexdigest()[:12]


def render_launcher(entry: str, root: str) -> str:
    """Return the script that runs an entry, which is PROGRAM.MODULE-CHECKSUM."""
    return _LAUNCHER.format(entry=entry, root=root, module=entry.partition("-")[0])


def read_entry(text: str) -> str:
    """Return the entry that a launcher runs, or an empty string for any other file."""
    found = _ENTRY.search(text)
    return found[1] if found else ""


def read_current(root: Path) -> str:
    """Return the host's version, or an empty string."""
    with suppress(OSError):
        return os.readlink(root / CURRENT)
    return ""


def read_entries(tree: Path) -> set[str]:
    """Return a tree's entries. An incomplete one has none."""
    with suppress(OSError):
        return set((tree / ENTRIES).read_text(encoding="ascii", errors="replace").split())
    return set()
