# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The credential files of oneadmin that must be identical on all front-ends."""

from __future__ import annotations

import os
import stat

# .ssh is excluded: each host has its own key pair, and the private key never leaves the host (role oneadmin_ssh).
DIRECTORIES = (".one",)


def list_shared_files(home: str) -> list[str]:
    """List the regular files to share, relative to oneadmin's home directory."""
    found = []
    for directory in DIRECTORIES:
        path = os.path.join(home, directory)
        for name in sorted(os.listdir(path)) if os.path.isdir(path) else []:
            # Editors and one-deploy leave backup copies, which differ between the hosts.
            if not name.endswith("~") and stat.S_ISREG(os.lstat(os.path.join(path, name)).st_mode):
                found.append(f"{directory}/{name}")
    return found
