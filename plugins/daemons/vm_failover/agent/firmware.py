# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the firmware state that libvirt keeps on the node to each VM's directory, so that it follows the VM.

OpenNebula 7.4.0 restores a TPM's state from there at every start, but saves it only before a graceful shutdown or a
backup (vmm/kvm/vtpm_setup). With FIRMWARE=UEFI it leaves the variable store to libvirt; the hook of the role kvm_node
restores that.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

from ...journal import WARNING, log
from .domains import STATUS_DIRECTORY
from .files import write_durably

SWTPM_DIRECTORY = Path("/var/lib/libvirt/swtpm")
NVRAM_DIRECTORY = Path("/var/lib/libvirt/qemu/nvram")
TPM_FILE = "tpm2-00.permall"
_UUID = re.compile(r"<uuid>([0-9a-f-]+)</uuid>")
_DIRECTORY = re.compile(r"<one:system_datastore>(?:<!\[CDATA\[)?(/[^<\]]+)")


class FirmwareCopier:
    """Keep the copies of TPM state and UEFI variables current."""

    def __init__(self) -> None:
        # The modification time of each source when it was last copied.
        self._copied: dict[Path, int] = {}
        self._errors: set[str] = set()

    def update(self) -> None:
        """Copy the files that have changed."""
        errors = set()
        copied = {}
        for source in (*SWTPM_DIRECTORY.glob(f"*/tpm2/{TPM_FILE}"), *NVRAM_DIRECTORY.glob("one-*_VARS.*")):
            try:
                modified, previous = source.stat().st_mtime_ns, self._copied.get(source)
                if previous == modified or _copy(source, modified, previous):
                    copied[source] = modified
            except OSError as error:
                errors.add(f"Cannot copy {source} to its VM's directory: {error}")
        for message in errors - self._errors:
            log(message, WARNING)
        self._copied, self._errors = copied, errors


def _find_target(source: Path) -> Path | None:
    """Return the path of a file's copy, or None if its VM does not run here."""
    is_tpm = source.name == TPM_FILE
    # libvirt leaves the variable stores of stopped domains behind, so these are looked up by name.
    domain = "one-*" if is_tpm else source.name.partition("_")[0]
    for status in STATUS_DIRECTORY.glob(f"{domain}.xml"):
        text = status.read_text(encoding="utf-8", errors="replace")
        if (not is_tpm or source.parents[1].name in _UUID.findall(text)) and (directory := _DIRECTORY.search(text)):
            return Path(directory[1], "tpm" if is_tpm else "nvram", source.name)
    return None


def _copy(source: Path, modified: int, previous: int | None) -> bool:
    """Copy one file. Return False if its VM does not run here."""
    target = _find_target(source)
    # A stale copy of a VM, on a node that was blocklisted, must not overwrite the state of the current one.
    # This agent's own copy is always replaced, because the clock may have been set back since.
    if target and (not target.exists() or (stored := target.stat().st_mtime_ns) < modified or stored == previous):
        target.parent.mkdir(exist_ok=True)
        write_durably(target, source.read_bytes())
        os.utime(target, ns=(modified, modified))
    return target is not None
