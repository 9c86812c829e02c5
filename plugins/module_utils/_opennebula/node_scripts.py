# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory of the drivers on the cloud's nodes, for programs on any host."""

from __future__ import annotations

from .series import FIRST_NODE_SCRIPTS

# The module patches writes the series' value here, after it has patched the host. nebula_bin/ssh also names this file.
RECORD = "/usr/local/lib/nebula-ha/patches/node-scripts"
# Stands for the directory in the files of the role patches.
PLACEHOLDER = "@NODE_SCRIPTS@"


def read_node_scripts(root: str = "") -> str:
    """Return the directory. Call it for each use, because a change of series restarts no program for it."""
    try:
        with open(root + RECORD, encoding="utf-8") as file:
            return file.read().strip() or FIRST_NODE_SCRIPTS
    except FileNotFoundError:
        return FIRST_NODE_SCRIPTS
