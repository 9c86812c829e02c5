# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Small, atomically written files through which programs on one host exchange state."""

from __future__ import annotations

import os

from ...module_utils._system.atomic_file import write_atomically


def write(path: str, text: str) -> None:
    """Write a file atomically."""
    write_atomically(path, f"{text}\n".encode())


def remove(path: str) -> None:
    """Remove a file if it exists."""
    try:
        os.unlink(path)
    except FileNotFoundError:
        return


def target(path: str) -> str:
    """Return the target of a symlink, which may be dangling, or an empty string if there is no link."""
    try:
        return os.readlink(path)
    except OSError:
        return ""


def read(path: str) -> str | None:
    """Return the stripped contents of a file, or None if it does not exist."""
    try:
        with open(path, encoding="utf-8") as handle:
            return handle.read().strip()
    except FileNotFoundError:
        return None
