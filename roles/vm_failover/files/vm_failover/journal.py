# SPDX-License-Identifier: Apache-2.0
"""Lines for systemd's journal."""

from __future__ import annotations

import sys

ERROR, WARNING, NOTICE = 3, 4, 5


def say(sentence: str, level: int = NOTICE) -> None:
    """Write one, with its priority."""
    print(f"<{level}>{sentence}", file=sys.stderr, flush=True)
