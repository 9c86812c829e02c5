# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the files that libvirt keeps for every VM that has ever run on this node.

systemd-tmpfiles would also delete the log of a VM that has run for long, from which the agent learns why it ends.
"""

from __future__ import annotations

import hashlib
import re
import time
from collections.abc import Iterator
from pathlib import Path

from ...lib.libvirt import NVRAM_DIRECTORY, STATUS_DIRECTORY
from .domains import LOG_DIRECTORY

INTERVAL_S = 86400.0
KEEP_S = 90 * 86400


def delete_old() -> None:
    """Delete old logs, and old UEFI variable stores that have a copy in their VM's directory."""
    for log in _find_unused(LOG_DIRECTORY, r"(one-\d+)\.log(?:\.\d+(?:\.gz)?)?"):
        log.unlink()
    # The checksum of the last copy. The hook restore-uefi-variables rewrites it at every start.
    for checksum in _find_unused(NVRAM_DIRECTORY, r"\.(one-\d+)_VARS\.\w+\.sha256"):
        store = checksum.with_name(checksum.stem.lstrip("."))
        if not store.exists() or hashlib.sha256(store.read_bytes()).hexdigest().encode() == checksum.read_bytes():
            store.unlink(missing_ok=True)
            checksum.unlink()


def _find_unused(directory: Path, pattern: str) -> Iterator[Path]:
    """Yield the old files of domains that do not run. The pattern's group is the domain."""
    for path in directory.glob("*"):
        match = re.fullmatch(pattern, path.name)
        is_stopped = match and not (STATUS_DIRECTORY / f"{match[1]}.xml").exists()
        if is_stopped and time.time() - path.stat().st_mtime > KEEP_S:
            yield path
