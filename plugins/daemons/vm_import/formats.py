# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a disk file's header with its declared format. The content can refuse a format, but never selects one."""

from __future__ import annotations

from pathlib import PurePosixPath

from .model import FORMATS, InputError


def from_name(name: str) -> str:
    """Return the format that a file's extension declares, or an empty string."""
    return FORMATS.get(PurePosixPath(name.lower().removesuffix(".gz")).suffix, "")


def select(name: str, declared: str, requested: str, content: str) -> str:
    """Return a file's format. `requested` is the operator's, for a file that is not what the source declares."""
    if content in (declared, requested):
        return content
    # A guest can write any header to its raw disk.
    if declared == requested == "raw":
        return "raw"
    if content not in FORMATS.values():
        raise InputError(f"{name} is compressed with {content}. Decompress it")
    doubt = "If it is a raw disk whose guest wrote that header, use raw" if declared == "raw" else "Or copy it again"
    raise InputError(
        f"{name} should be {declared}, but looks like {content}. If it is, set import_vm_format: "
        f"`-e import_vm_format={content}`. {doubt}"
    )
