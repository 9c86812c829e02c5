# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Small files through which programs exchange state, or that must survive a power loss."""

from __future__ import annotations

import json
from pathlib import Path

from ...module_utils._system.atomic_file import Sync, write_atomically


def write_json(path: Path, document: object) -> None:
    """Replace a file atomically."""
    write_atomically(path, json.dumps(document).encode(), draft=path.with_suffix(".new"))


def write_durably(path: Path, content: bytes) -> None:
    """Replace a private file atomically, and return once it is on disk."""
    write_atomically(path, content, mode=0o600, sync=Sync.CONTENT_AND_NAME)


def write_text(path: str, text: str) -> None:
    """Replace a file atomically."""
    write_atomically(path, f"{text}\n".encode())


def read_text(path: str | Path) -> str | None:
    """Return the stripped contents of a file, or None if it does not exist."""
    try:
        with open(path, encoding="utf-8") as handle:
            return handle.read().strip()
    except FileNotFoundError:
        return None


def remove(path: str) -> None:
    """Remove a file if it exists."""
    Path(path).unlink(missing_ok=True)
