# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Update marked blocks in a file whose other lines belong to a package or to the operator."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from typing import Any

from .safe_paths import Access
from .text_file import Changes, TextFile, read_or_empty, replace_block, reporting_errors, update_file


def set_blocks(text: str, blocks: Mapping[str, str], author: str, prepend: bool = False) -> str:
    """Return the text with the named blocks between their marker comments. An empty block is removed."""
    for name, block in blocks.items():
        begin, end = (f"# {mark} {name}, written by {author}" for mark in ("BEGIN", "END"))
        replaced = replace_block(text, begin, end, block)
        is_new = replaced.count(begin) > text.count(begin)
        text = replace_block("", begin, end, block) + text if prepend and is_new else replaced
    return text


def edit_file(module: Any, path: str, mode: int, edit: Callable[[str], str], changes: Changes) -> None:
    """Edit or create a file of root. A symbolic link is followed, so only root may own the file's directory."""
    path = os.path.realpath(path)
    with reporting_errors(module, path):
        wanted = TextFile(edit(read_or_empty(path)), Access(os.geteuid(), os.getegid(), mode))
        update_file(module, path, wanted, changes)
