# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what a host knows about the other hosts of its cloud."""

from __future__ import annotations

from pathlib import Path

# The role absence lists the hosts there that a run has left out.
MISSED = "etc/nebula-ha/outdated-hosts"
# The marker of the role common in /etc/hosts.
MARKER = "# {} machines of the cloud, written by nebula.ha.common"


def parse_members(hosts_file: str) -> dict[str, str]:
    """Return each host's address from the cloud's block in /etc/hosts."""
    block = hosts_file.partition(MARKER.format("BEGIN"))[2].partition(MARKER.format("END"))[0]
    rows = (line.partition("#")[0].split() for line in block.splitlines())
    return {row[1]: row[0] for row in rows if len(row) > 1}


def read_missed(root: str = "/") -> list[str]:
    """Return the hosts that have missed a run."""
    try:
        return Path(root, MISSED).read_text(encoding="utf-8", errors="replace").split()
    except FileNotFoundError:
        return []
