# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that libvirt keeps for the VMs of a node."""

from __future__ import annotations

import os
import re
from pathlib import Path

# A domain has a status file and a PID file until libvirt has logged its end.
STATUS_DIRECTORY = Path("/run/libvirt/qemu")
SWTPM_DIRECTORY = Path("/var/lib/libvirt/swtpm")
NVRAM_DIRECTORY = Path("/var/lib/libvirt/qemu/nvram")
TPM_FILE = "tpm2-00.permall"
_FILE = re.compile(r"one-(\d+)\.(?:xml|pid|log)")


def list_vms(directory: Path) -> dict[int, Path]:
    """Return a file of each VM in one of libvirt's directories."""
    try:
        names = os.listdir(directory)
    except FileNotFoundError:
        return {}
    return {int(match[1]): directory / match[0] for match in map(_FILE.fullmatch, names) if match}
