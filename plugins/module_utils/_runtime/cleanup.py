# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the launchers on this host, and delete the code that no launcher and no process uses."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from .layout import ENTRIES, read_current, read_entries, read_entry

# Launchers are in the base directory, in a program's directory, or are commands.
LAUNCHERS = ("*", "*/*", "../../bin/nebula-*", "../../sbin/nebula-*")
MAX_LAUNCHER_BYTES = 4096
# A playbook installs these before each use, so their launchers keep no code on the host.
ON_DEMAND = ("drill", "vm_import")
# The private copies of releases up to 0.8.
COPIES = "*/lib-*"
PROCESSES = Path("/proc")
# From the start of a process until its launcher has locked a tree.
LONGEST_START_S = 10


def read_launchers(base: Path) -> dict[Path, str]:
    """Return the text of each file that may be a launcher."""
    paths = (Path(os.path.normpath(path)) for pattern in LAUNCHERS for path in base.glob(pattern))
    small = (path for path in paths if path.is_file() and path.stat().st_size <= MAX_LAUNCHER_BYTES)
    return {path: path.read_text(encoding="utf-8", errors="replace") for path in small}


def find_earlier(root: Path) -> tuple[list[Path], list[Path]]:
    """Return the trees other than the current one, and the private copies."""
    current = root / read_current(root)
    trees = [path for path in root.glob("*") if path != current and path.is_dir() and not path.is_symlink()]
    copies = [path for path in root.parent.glob(COPIES) if path.is_dir() and not path.is_symlink()]
    return trees, copies


def remove_unused(root: Path, check_mode: bool) -> list[str]:
    """Delete the unused trees and private copies, and return their paths."""
    trees, copies = find_earlier(root)
    if not trees and not copies:
        return []
    launchers = read_launchers(root.parent)
    lasting = [text for path, text in launchers.items() if path.parent.name not in ON_DEMAND]
    needed = set(map(read_entry, lasting)) - read_entries(root / read_current(root))
    unused = []
    for tree in sorted(trees):
        if needed & read_entries(tree):
            needed -= read_entries(tree)
        elif _retire(tree, check_mode):
            unused.append(tree)
    running = set(_find_programs_without_tree(launchers)) if copies else set()
    for copy in sorted(copies):
        if not any(copy.name in text for text in lasting) and not any(any(copy.rglob(name)) for name in running):
            unused.append(copy)
    if not check_mode:
        for path in unused:
            shutil.rmtree(path)
    return [str(path) for path in unused]


def _retire(tree: Path, check_mode: bool) -> bool:
    """Return whether no process has locked a tree. If so, empty its entries, so that no launcher selects it."""
    with suppress(FileNotFoundError), (tree / ENTRIES).open("r+b") as entries:
        try:
            fcntl.lockf(entries, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            return False
        if not check_mode:
            entries.truncate(0)
    return True


def _find_programs_without_tree(launchers: Mapping[Path, str]) -> Iterator[str]:
    """Yield the program of each process that a launcher of an earlier release has started."""
    programs = {
        str(path).removesuffix("/__main__.py"): found[1]
        for path, text in launchers.items()
        if (found := re.search(r"nebula_ha\.daemons\.(\w+)", text))
    }
    # With a shebang, a process has the first 15 characters of the script's name.
    commands = ("python", *(os.path.basename(path)[:15] for path in programs))
    running: dict[str, set[str]] = {}
    parents = {}
    for process in PROCESSES.glob("[0-9]*"):
        with suppress(OSError):
            # Reading the command line of a VM could wait for dead storage.
            if not (process / "comm").read_text(errors="replace").startswith(commands):
                continue
            words = (process / "cmdline").read_text(errors="replace").split("\0")
            names = {programs.get(word.removesuffix("/__main__.py"), "") for word in words} - {""}
            running[process.name] = names
            parents[process.name] = _read_stat(process)[1]
    # A forked child, such as a probe, may have closed its descriptors. It runs its parent's code.
    for child, parent in parents.items():
        own = running[child] - running.get(parent, set())
        with suppress(OSError):
            if own and _stays_without_tree(PROCESSES / child):
                yield from own


def _read_stat(process: Path) -> list[str]:
    """Return the fields of /proc/PID/stat, from the state on."""
    return (process / "stat").read_text(errors="replace").rpartition(")")[2].split()


def _stays_without_tree(process: Path) -> bool:
    """Return whether a process runs without a tree. Wait for a new one, which may be about to lock a tree."""
    started = int(_read_stat(process)[19]) / os.sysconf("SC_CLK_TCK")
    while not _holds_tree(process) and _read_stat(process)[0] != "Z":
        if time.clock_gettime(time.CLOCK_BOOTTIME) - started > LONGEST_START_S:
            return True
        time.sleep(0.1)
    return False


def _holds_tree(process: Path) -> bool:
    with suppress(PermissionError):
        for descriptor in (process / "fd").iterdir():
            with suppress(FileNotFoundError):
                if os.readlink(descriptor).endswith(f"/{ENTRIES}"):
                    return True
    return False
