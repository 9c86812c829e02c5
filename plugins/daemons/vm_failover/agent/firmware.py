# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the firmware state that libvirt keeps on the node to each VM's directory, so that it follows the VM.

OpenNebula 7.4.0 restores a TPM's state from there at every start, but saves it only before a graceful shutdown or a
backup (vmm/kvm/vtpm_setup). With FIRMWARE=UEFI it leaves the variable store to libvirt; the hook of the role kvm_node
restores that.
"""

from __future__ import annotations

import hashlib
import os
import re
import time
from collections.abc import Callable
from functools import cache
from pathlib import Path

from ...lib.files import write_durably
from ...lib.journal import WARNING, log
from ...lib.libvirt import NVRAM_DIRECTORY, STATUS_DIRECTORY, SWTPM_DIRECTORY, TPM_FILE, list_vms
from ..ceph import Ceph
from .checks import ceph_works

_UUID = re.compile(r"<uuid>([0-9a-f-]+)</uuid>")
_DIRECTORY = re.compile(r"<one:system_datastore>(?:<!\[CDATA\[)?(/[^<\]]+)")


class FirmwareCopier:
    """Keep the copies of TPM state and UEFI variables current."""

    def __init__(self, ceph: Ceph | None = None) -> None:
        self._ceph = ceph
        self._copied: dict[Path, int] = {}
        self._errors: set[str] = set()

    def update(self) -> None:
        """Copy the files that have changed."""
        errors = set()
        copied = {}
        may_be_fenced = cache(self._may_be_fenced)
        for source in (*SWTPM_DIRECTORY.glob(f"*/tpm2/{TPM_FILE}"), *_list_stores()):
            modified = self._copied.get(source)
            try:
                modified = _copy(source, modified, may_be_fenced)
            except OSError as error:
                errors.add(f"Cannot copy {source} to its VM's directory: {error}")
            if modified:
                copied[source] = modified
        for message in errors - self._errors:
            log(message, WARNING)
        self._copied, self._errors = copied, errors

    def _may_be_fenced(self) -> bool:
        return self._ceph is not None and ceph_works(self._ceph, if_blocklisted=False) is False


def _list_stores() -> list[Path]:
    """Return the variable stores of the running VMs. libvirt leaves those of all earlier VMs behind."""
    paths = (NVRAM_DIRECTORY / f"one-{vm}_VARS.{kind}" for vm in list_vms(STATUS_DIRECTORY) for kind in ("fd", "qcow2"))
    return [path for path in paths if path.exists()]


def _find_target(source: Path, may_be_fenced: Callable[[], bool]) -> Path | None:
    """Return the path of a file's copy, or None if its VM does not run here, or may have failed over."""
    is_tpm = source.name == TPM_FILE
    domain = "one-*" if is_tpm else source.name.partition("_")[0]
    for status in STATUS_DIRECTORY.glob(f"{domain}.xml"):
        text = status.read_text(encoding="utf-8", errors="replace")
        if (not is_tpm or source.parents[1].name in _UUID.findall(text)) and (directory := _DIRECTORY.search(text)):
            # The blocklist cuts a stale VM off from its RBD images, but not from other shared storage.
            is_stale = "protocol='rbd'" in text and may_be_fenced()
            return None if is_stale else Path(directory[1], "tpm" if is_tpm else "nvram", source.name)
    return None


def _is_newer(timestamp: int, other: int) -> bool:
    """Compare two modification times. A time in the future dates from before the clock was set back."""
    now = time.time_ns()
    return (timestamp <= now, timestamp) > (other <= now, other)


def _copy(source: Path, previous: int | None, may_be_fenced: Callable[[], bool]) -> int | None:
    """Copy a file if it has changed. Return the modification time of the last version that needs no further copy."""
    modified = source.stat().st_mtime_ns
    if modified == previous:
        return modified
    target = _find_target(source, may_be_fenced)
    if target is None:
        return previous
    # Another node, or a restore, has written a newer state.
    if target.exists() and (stored := target.stat().st_mtime_ns) != previous and not _is_newer(modified, stored):
        return modified
    content = source.read_bytes()
    target.parent.mkdir(exist_ok=True)
    write_durably(target, content)
    os.utime(target, ns=(modified, modified))
    if source.name != TPM_FILE:
        # By this checksum the hook knows whether another node has replaced the copy.
        write_durably(source.with_name(f".{source.name}.sha256"), hashlib.sha256(content).hexdigest().encode())
    return modified
