# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file in which the start guard tells the local agent what it is waiting for. Rewritten while it waits."""

from __future__ import annotations

import json
import os
import time

from ...module_utils._api.model import Awaited, StartDelay
from ..lib import files

# A file older than this was left by a guard that was killed.
SECONDS = 10.0


def write(path: str, held: StartDelay) -> None:
    """Record why the start guard is waiting."""
    files.write_text(path, json.dumps({"awaited": held.awaited.value, "sentence": held.sentence}))


def read(path: str) -> StartDelay | None:
    """Return why the start guard is waiting, or None if it is not."""
    try:
        if time.time() - os.stat(path).st_mtime > SECONDS:
            return None
        value = json.loads(files.read_text(path) or "")
        return StartDelay(Awaited(value["awaited"]), str(value["sentence"]))
    except (OSError, ValueError, KeyError, TypeError):
        # The guard has just started or exited.
        return None
