# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recover how a number is written in a YAML file, where 1200, 20:00 and 02260 are all the same integer."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

try:
    # ansible-core 2.19 has no public interface to a value's position.
    from ansible._internal._datatag._tags import Origin

    HAS_ORIGIN = True
except ImportError:
    HAS_ORIGIN = False


def restore_spelling(value: Any) -> Any:
    """Replace an integer, or those in a list, with its text in the file. One without a readable source is kept."""
    if isinstance(value, (list, tuple)):
        return [restore_spelling(item) for item in value]
    origin = Origin.get_tag(value) if HAS_ORIGIN and isinstance(value, int) else None
    if origin is None or not (origin.path and origin.line_num and origin.col_num):
        return value
    try:
        line = Path(origin.path).read_text(encoding="utf-8-sig").split("\n")[origin.line_num - 1]
    except (OSError, UnicodeError, IndexError):
        return value
    match = re.match(r"[0-9]+(:[0-9]+)*", line[origin.col_num - 1 :])
    # The position is of no use in an encrypted file, or for the result of an expression.
    return match[0] if match and yaml.safe_load(match[0]) == value else value
