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
from typing import NamedTuple

from ...journal import WARNING, log
from .domains import STATUS_DIRECTORY
from .files import write_durably

SWTPM_DIRECTORY = Path("/var/lib/libvirt/swtpm")
NVRAM_DIRECTORY = Path("/var/lib/libvirt/qemu/nvram")
TPM_FILE = "tpm2-00.permall"
_SECOND_NS = 10**9
_UUID = re.compile(r"<uuid>([0-9a-f-]+)</uuid>")
_DIRECTORY = re.compile(r"<one:system_datastore>(?:<!\[CDATA\[)?(/[^<\]]+)")


class _Timestamps(NamedTuple):
    """The modification times of a file and of its copy, in nanoseconds."""

    source: int
    copy: int


class FirmwareCopier:
    """Keep the copies of TPM state and UEFI variables current."""

    def __init__(self) -> None:
        self._copied: dict[Path, _Timestamps] = {}
        self._errors: set[str] = set()

    def update(self) -> None:
        """Copy the files that have changed."""
        errors = set()
        copied = {}
        for source in (*SWTPM_DIRECTORY.glob(f"*/tpm2/{TPM_FILE}"), *NVRAM_DIRECTORY.glob("one-*_VARS.*")):
            timestamps = self._copied.get(source)
            try:
                timestamps = _copy(source, timestamps)
            except OSError as error:
                errors.add(f"Cannot copy {source} to its VM's directory: {error}")
            if timestamps:
                copied[source] = timestamps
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


def _copy(source: Path, previous: _Timestamps | None) -> _Timestamps | None:
    """Copy a file if it has changed. Return None if its VM does not run here."""
    modified = source.stat().st_mtime_ns
    if previous and previous.source == modified:
        return previous
    target = _find_target(source)
    if target is None:
        return None
    stamp = modified
    if target.exists() and (stored := target.stat().st_mtime_ns) >= modified:
        # A stale copy of a VM, on a node that was blocklisted, must not overwrite the state of the current one.
        if not previous or previous.copy != stored:
            return _Timestamps(modified, modified)
        # The clock was set back. The copy must stay newer than the variable stores left on the VM's former nodes.
        stamp = stored + _SECOND_NS
    target.parent.mkdir(exist_ok=True)
    write_durably(target, source.read_bytes())
    os.utime(target, ns=(stamp, stamp))
    return _Timestamps(modified, stamp)
