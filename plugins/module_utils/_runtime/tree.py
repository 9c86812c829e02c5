# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare one version of the runtime with its files on this host, and write what differs."""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Collection, Mapping
from contextlib import suppress
from pathlib import Path

from .._system.safe_paths import DIRECTORY_MODE, Access, replace_file, set_directory_access
from .._system.text_file import MODE
from .layout import CURRENT, ENTRIES, checksum, read_current, read_entries

# Programs that run as root write it, and Python checks it against the source.
BYTECODE = "__pycache__"


def _access(mode: int) -> Access:
    return Access(os.geteuid(), os.getegid(), mode)


class Tree:
    """What is on disk: the regular files, and the paths of a wrong type, owner or mode."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.files: dict[str, bytes] = {}
        self.irregular: list[str] = []
        with suppress(FileNotFoundError):
            self._read(str(path), ".")

    def _read(self, path: str, name: str) -> None:
        status = os.lstat(path)
        mode = {stat.S_IFDIR: DIRECTORY_MODE, stat.S_IFREG: MODE}.get(stat.S_IFMT(status.st_mode))
        if mode is None or Access.from_status(status) != _access(mode):
            self.irregular.append(name)
        if mode == MODE:
            with open(path, "rb") as handle:
                self.files[name] = handle.read()
        elif mode == DIRECTORY_MODE:
            for child in set(os.listdir(path)) - {BYTECODE}:
                self._read(f"{path}/{child}", f"{name}/{child}".removeprefix("./"))

    def is_intact(self) -> bool:
        """Return whether the files are those after which the tree is named."""
        return not self.irregular and checksum(self.files) == self.path.name

    def compare(self, wanted: Mapping[str, bytes]) -> list[str]:
        """Return the paths that differ."""
        return sorted(
            {*self.irregular, *(one for one in {*wanted, *self.files} if wanted.get(one) != self.files.get(one))}
        )

    def write(self, wanted: Mapping[str, bytes]) -> None:
        """Correct what differs, file by file, because processes may be using the tree."""
        differing = self.compare(wanted)
        for name in differing:
            path = self.path / name
            if path.is_dir() and not path.is_symlink():
                if name in wanted:
                    shutil.rmtree(path)
                else:
                    set_directory_access(str(path), _access(DIRECTORY_MODE))
            elif name not in wanted:
                with suppress(FileNotFoundError):
                    path.unlink()
        # A new directory would inherit the group and the setgid bit that /usr/local has on some hosts.
        for directory in sorted({parent for name in wanted.keys() & differing for parent in Path(name).parents}):
            set_directory_access(str(self.path / directory), _access(DIRECTORY_MODE))
        # Launchers ignore a tree until it has its entries.
        for name in sorted(wanted.keys() & differing, key=ENTRIES.__eq__):
            replace_file(str(self.path / name), wanted[name], _access(MODE))


def provides(root: Path, entries: Collection[str]) -> bool:
    """Return whether the current tree is intact and has the entries."""
    tree = root / (read_current(root) or CURRENT)
    return read_entries(tree).issuperset(entries) and Tree(tree).is_intact()
