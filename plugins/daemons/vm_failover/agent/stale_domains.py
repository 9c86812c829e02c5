# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove the stopped domains that libvirt should have forgotten (docs/upstream.md, stale_domains).

OpenNebula's domains are transient, and end with their QEMU. One that stays listed can be neither destroyed nor
undefined, so the VM could not be powered off or restarted until libvirtd restarts. Defining it makes it removable.
libvirt starts no VM under the name of such a domain, and one that it is starting is active (9.0 and 11.3).
"""

from __future__ import annotations

import re
from pathlib import Path

from ...lib import process
from ...lib.files import write_durably
from ...lib.journal import WARNING, log
from ...lib.libvirt import STATUS_DIRECTORY
from .disks import VIRSH

INTERVAL_S = 15.0
_KEEP_FILES = ("--keep-nvram", "--keep-tpm", "--snapshots-metadata", "--checkpoints-metadata")


def virsh(*arguments: str, stdin: str = "") -> str:
    """Return the output of a virsh command."""
    return process.run(*VIRSH, *arguments, stdin=stdin).stdout


class StaleDomains:
    """Asks libvirt only after a VM has started or ended."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._version = -1
        self._suspects: set[str] = set()

    def update(self) -> None:
        """Remove the domains that two updates in a row have found, and finish the interrupted removals."""
        stale, errors = set[str](), []
        version = STATUS_DIRECTORY.stat().st_mtime_ns if STATUS_DIRECTORY.exists() else -1
        if version != self._version or self._suspects:
            found = set(re.findall(r"(?m)^one-\d+$", virsh("list", "--inactive", "--transient", "--name")))
            stale, self._suspects, self._version = found & self._suspects, found, version
        for name in sorted(stale | {path.stem for path in self._directory.glob("one-*.stale")}):
            try:
                self._remove(name, name in stale)
            except OSError as error:
                errors.append(f"Cannot remove the stopped domain {name}: {error}")
        if errors:
            raise OSError(errors[0])

    def _remove(self, name: str, is_transient: bool) -> None:
        # A definition outlasts a reboot, and would keep the VM from ever being powered off on this node.
        marker = self._directory / f"{name}.stale"
        # Only an active domain has an ID. Defining it would delete the metadata of its snapshots.
        if is_transient and not re.match(r"<domain [^>]*\bid=", definition := virsh("dumpxml", name)):
            write_durably(marker, b"")
            virsh("define", "/dev/stdin", stdin=definition)
        # If the VM has started meanwhile, this only makes it transient again.
        if marker.exists() and name in virsh("list", "--all", "--persistent", "--name").split():
            virsh("undefine", name, *_KEEP_FILES)
            log(f"Removed the stopped domain {name}, which libvirt still listed.", WARNING)
        marker.unlink(missing_ok=True)
