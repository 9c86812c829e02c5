# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove the stopped domains that libvirt should have forgotten (docs/upstream.md, stale_domains).

OpenNebula's domains are transient, and end with their QEMU. One that stays listed can be neither destroyed nor
undefined, so the VM could not be powered off or restarted until libvirtd restarts.
"""

from __future__ import annotations

import re

from ...lib import process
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

    def __init__(self) -> None:
        self._version = -1
        self._suspects: set[str] = set()
        self._defined: set[str] = set()

    def update(self) -> None:
        """Remove the domains that two updates in a row have found. A domain is also inactive as it starts."""
        version = STATUS_DIRECTORY.stat().st_mtime_ns if STATUS_DIRECTORY.exists() else -1
        if version != self._version or self._suspects:
            found = set(re.findall(r"(?m)^one-\d+$", virsh("list", "--inactive", "--transient", "--name")))
            stale, self._suspects, self._version = found & self._suspects, found, version
            for name in sorted(stale):
                log(f"Removing the stopped domain {name}, which libvirt still lists.", WARNING)
                virsh("define", "/dev/stdin", stdin=virsh("dumpxml", name))
                self._defined.add(name)
        # If the VM has started meanwhile, this only makes it transient again.
        for name in sorted(self._defined):
            if name in virsh("list", "--all", "--persistent", "--name").split():
                virsh("undefine", name, *_KEEP_FILES)
            self._defined.remove(name)
