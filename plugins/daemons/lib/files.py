# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write files that other processes read at any time, or that must survive a power loss."""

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
