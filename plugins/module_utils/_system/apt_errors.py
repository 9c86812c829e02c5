# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classify apt failures: a lock held by another process, outdated package lists, or a held package. No I/O."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

# The lock errors of apt, python3-apt (which does not name the holder) and dpkg.
_LOCK_PATTERNS = (
    r"Could not get lock \S+ It is held by process \d+ \([^)]*\)",
    r"Could not get lock [^\s,]+",
    r"Failed to lock (?:directory )?/[^\s,:]+",
    r"dpkg[^\n]* lock was locked by another process[^\n]*",
)
# The errors for an unknown package, an unknown dependency, and a package that the server no longer has.
_OUTDATED_PATTERN = r"No package matching .* is available|held broken packages|Unable to fetch some archives"
HOLD_ADVICE = (
    "A required package is on hold. Find it with `apt-mark showhold`, release it with `sudo apt-mark unhold NAME`, "
    "then run this again."
)


def _join_output(result: Mapping[str, Any]) -> str:
    return "\n".join(str(result.get(key) or "") for key in ("stderr", "module_stderr", "msg"))


def needs_cache_update(result: Mapping[str, Any]) -> bool:
    """Return whether updating the package lists may fix the failure."""
    return re.search(_OUTDATED_PATTERN, _join_output(result)) is not None


def is_on_hold(result: Mapping[str, Any]) -> bool:
    """Return whether apt failed because one of the packages is on hold."""
    return "Held packages were changed" in _join_output(result)


def find_lock_message(result: Mapping[str, Any]) -> str:
    """Return the message that names the lock and, if known, its holder. Empty for any other failure."""
    for pattern in _LOCK_PATTERNS:
        found = re.search(pattern, _join_output(result))
        if found:
            return found[0].rstrip(".")
    return ""
