# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the state of each virtual TPM to its VM's directory, from which OpenNebula restores it at every start.

OpenNebula 7.4.0 saves that state only before a graceful shutdown or a backup (vmm/kvm/vtpm_setup).
"""

from __future__ import annotations

import os
import re
from pathlib import Path

from ...journal import WARNING, log
from .domains import STATUS_DIRECTORY
from .files import write_durably

SWTPM_DIRECTORY = Path("/var/lib/libvirt/swtpm")
STATE_FILE = "tpm2-00.permall"
_UUID = re.compile(r"<uuid>([0-9a-f-]+)</uuid>")
_DIRECTORY = re.compile(r"<one:system_datastore>(?:<!\[CDATA\[)?(/[^<\]]+)")


class TpmCopier:
    """Keep the copies current."""

    def __init__(self) -> None:
        # The modification time of the last state that was copied, by domain UUID.
        self._copied: dict[str, int] = {}
        self._errors: set[str] = set()

    def update(self) -> None:
        """Copy the states that have changed."""
        errors = set()
        copied = {}
        for source in SWTPM_DIRECTORY.glob(f"*/tpm2/{STATE_FILE}"):
            uuid = source.parents[1].name
            try:
                modified = source.stat().st_mtime_ns
                if self._copied.get(uuid) == modified or _copy(source, uuid, modified):
                    copied[uuid] = modified
            except OSError as error:
                errors.add(f"Cannot copy the TPM state of the domain {uuid}: {error}")
        for message in errors - self._errors:
            log(message, WARNING)
        self._copied, self._errors = copied, errors


def _copy(source: Path, uuid: str, modified: int) -> bool:
    """Copy one state. Return False if libvirt has no such domain of OpenNebula."""
    for status in STATUS_DIRECTORY.glob("one-*.xml"):
        text = status.read_text(encoding="utf-8", errors="replace")
        if uuid in _UUID.findall(text) and (directory := _DIRECTORY.search(text)):
            target = Path(directory[1], "tpm", STATE_FILE)
            # A stale copy of a VM, on a node that was blocklisted, must not overwrite the state of the current one.
            if not target.exists() or target.stat().st_mtime_ns < modified:
                target.parent.mkdir(exist_ok=True)
                write_durably(target, source.read_bytes())
                os.utime(target, ns=(modified, modified))
            return True
    return False
