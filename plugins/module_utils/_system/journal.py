# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn a unit's journal or log file into an excerpt that an error message can carry."""

from __future__ import annotations

import os
import re

LINES = 20
WIDTH = 240
HIDDEN = "********"
TAIL_BYTES = 16384
# A crashing service may print its settings. The end of a secret is unknown, so the rest of the line goes with it.
SETTING = re.compile(r"(?i)((?:passw(?:or)?d|secret|token|auth(?:orization)?|[_-]key)[\"']?\s*(?:=>?|>|:(?!:))\s*)\S.*")
# In a URL, or in the user:password form of OpenNebula's built-in accounts.
CREDENTIALS = re.compile(r"(://[^\s/:@]+:(?=\S*@)|\b(?:one|server)admin:)\S.*")
# Ruby and Node.js print the error first: a long backtrace would push it out of the excerpt.
STACK_FRAME = re.compile(r"\s+(from|at) \S")


def redact(line: str) -> str:
    """Hide what looks like a password, token or key."""
    return CREDENTIALS.sub(rf"\1{HIDDEN}", SETTING.sub(rf"\1{HIDDEN}", line))


def read_tail(path: str, size: int = TAIL_BYTES) -> str:
    """Return the last whole lines of a log file, or an empty string if it cannot be read."""
    try:
        with open(path, "rb") as handle:
            start = handle.seek(max(0, os.path.getsize(path) - size))
            text = handle.read(size).decode("utf-8", "replace")
    except OSError:
        return ""
    # A partial first line could show a secret without the name that redact() recognizes it by.
    return text.partition("\n")[2] if start else text


def excerpt(journal: str) -> str:
    """Return the last distinct lines, indented, without stack frames and secrets."""
    lines = [redact(line)[:WIDTH] for line in journal.splitlines() if line.strip() and not STACK_FRAME.match(line)]
    newest_first = list(dict.fromkeys(reversed(lines)))[:LINES]
    return "\n".join(f"  {line}" for line in reversed(newest_first))
